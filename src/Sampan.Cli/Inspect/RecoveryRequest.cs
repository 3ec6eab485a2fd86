using Sampan.Storage.Recovery;

namespace Sampan.Cli.Inspect;

/// <summary>The arguments of <c>sampan recover</c>.</summary>
/// <param name="Path">The data directory.</param>
internal sealed record RecoveryRequest(string Path)
{
    /// <summary>The descriptions of all survivors; none if this member is the only one.</summary>
    public Survivor[] Survivors { get; init; } = [];

    /// <summary>The groups to recover; none for all.</summary>
    public ulong[] Groups { get; init; } = [];

    /// <summary>Whether the directory may be changed.</summary>
    public bool IsConfirmed { get; init; }

    /// <summary>Whether a damaged catalog of the queue is replaced with an empty one.</summary>
    public bool DiscardsQueue { get; init; }
}
