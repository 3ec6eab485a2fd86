namespace Sampan.Server.Members;

/// <summary>
/// What the data directory and the settings of a member say, and how the member therefore starts. Only other members
/// can know whether it has lost its disk or already runs, so the handshakes decide that (docs/internals/identity.md).
/// </summary>
internal readonly record struct StartFacts
{
    /// <summary>Whether the data directory contains a store.</summary>
    public bool HasStore { get; init; }

    /// <summary>Whether the directory has recorded the members, which it does when its cluster has a leader.</summary>
    public bool HasMembers { get; init; }

    /// <summary>Whether <c>initial-cluster-state</c> is <c>new</c>.</summary>
    public bool IsNew { get; init; }

    /// <summary>Whether the settings give the IDs that the directory has.</summary>
    public bool HasGivenIds { get; init; }

    /// <summary>Whether the store was the only founder of its cluster.</summary>
    public bool IsOnlyFounder { get; init; }

    /// <summary>Whether the member has peers, and has recorded another address for itself than the given one.</summary>
    public bool HasUnannouncedAddress { get; init; }

    /// <summary>Whether the given name differs from the recorded one.</summary>
    public bool IsRenamed { get; init; }

    /// <summary>Whether <c>initial-cluster</c> has the recorded address of another member.</summary>
    public bool ListsPeer { get; init; }

    /// <summary>Decides how the member starts.</summary>
    public StartPath Decide() => this switch
    {
        { HasStore: false, IsNew: true } => StartPath.AsGiven,
        { HasStore: false } => StartPath.Join,

        { HasMembers: false, HasGivenIds: true } => StartPath.AsGiven,
        { HasMembers: false, IsNew: true, IsOnlyFounder: false } => StartPath.OtherFounders,
        { HasUnannouncedAddress: false } => StartPath.Resume,

        // While the original is stopped, a copy would take its place. Only the settings can tell it from a move.
        { IsRenamed: true } => StartPath.RenamedCopy,
        { ListsPeer: false } => StartPath.LoneCopy,
        _ => StartPath.Resume,
    };
}
