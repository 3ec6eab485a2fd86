using Sampan.Model;

namespace Sampan.Storage.Recovery;

/// <summary>One replica of a <see cref="Survivor"/>.</summary>
internal sealed record SurvivingReplica
{
    /// <summary>The group.</summary>
    public required GroupId Group { get; init; }

    /// <summary>The replica, with the store and the incarnation of the survivor.</summary>
    public required Member Self { get; init; }

    /// <summary>The last entry of its log.</summary>
    public required LogId Last { get; init; }

    /// <summary>The highest term that it knows.</summary>
    public required ulong Term { get; init; }

    /// <summary>Whether the group could continue from it.</summary>
    public required bool IsUsable { get; init; }

    /// <summary>Its newest configuration, committed or not.</summary>
    public required Configuration Members { get; init; }

    /// <summary>Orders logs as an election does.</summary>
    public (ulong Term, ulong Index) Position => (Last.Term, Last.Index);
}
