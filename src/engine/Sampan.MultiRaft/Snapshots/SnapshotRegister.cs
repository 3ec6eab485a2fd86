using Sampan.Model;

namespace Sampan.MultiRaft.Snapshots;

/// <summary>
/// Tracks which complete snapshots of each group are in use; the others can be deleted (I-31). The last two recorded
/// ones are kept, so that a damaged newest one costs a longer replay, but not the store (E3). Others are in use if
/// their marker is being written, if they were received and the core has not decided about them, or if they were
/// accepted and are not installed yet.
/// </summary>
internal sealed class SnapshotRegister
{
    private const int KeptMax = 2;

    private readonly Dictionary<GroupId, GroupSnapshots> _groups = [];

    /// <summary>Whether a snapshot is complete here and in use.</summary>
    public bool IsHere(GroupId group, LogId last) => _groups.TryGetValue(group, out var there) && there.Needs(last);

    /// <summary>Whether a snapshot is one of the last two recorded ones, and has no other use.</summary>
    public bool IsOnlyKept(GroupId group, LogId last) =>
        _groups.TryGetValue(group, out var there) && there.Kept.Contains(last) && !there.IsInProgress(last);

    /// <summary>Number of accepted snapshots that are not installed yet.</summary>
    public int CountAccepted(GroupId group) => _groups.TryGetValue(group, out var there) ? there.Accepted.Count : 0;

    /// <summary>Adds a recovered, recorded snapshot.</summary>
    public void Found(GroupId group, LogId last) => Keep(Of(group), last);

    /// <summary>Adds a complete local snapshot whose marker will be written.</summary>
    public void Written(GroupId group, LogId last) => Of(group).Written.Add(last);

    /// <summary>The marker of a local snapshot is durable. Returns the snapshots that are no longer in use.</summary>
    public IReadOnlyList<LogId> Marked(GroupId group, LogId last)
    {
        var there = Of(group);
        there.Written.Remove(last);
        return Unneeded(there, Keep(there, last));
    }

    /// <summary>A local snapshot is not recorded after all. Returns whether it is no longer in use.</summary>
    public bool Overtaken(GroupId group, LogId last)
    {
        var there = Of(group);
        return there.Written.Remove(last) && !there.Needs(last);
    }

    /// <summary>Adds a received snapshot that the core must decide about.</summary>
    public void Received(GroupId group, LogId last) => Of(group).Received.Add(last);

    /// <summary>The core accepted a received snapshot.</summary>
    public void Accepted(GroupId group, LogId last)
    {
        var there = Of(group);
        there.Received.Remove(last);
        there.Accepted.Add(last);
    }

    /// <summary>An accepted snapshot does not replace the log, which therefore keeps the previous marker too.</summary>
    public void KeptLog(GroupId group, LogId last) => Of(group).BesideLog.Add(last);

    /// <summary>The core refused a received snapshot. Returns whether it is no longer in use.</summary>
    public bool Refused(GroupId group, LogId last)
    {
        var there = Of(group);
        return there.Received.Remove(last) && !there.Needs(last);
    }

    /// <summary>
    /// An accepted snapshot is installed. Its marker replaced all older ones, unless the log was kept. Returns the
    /// snapshots that are no longer in use.
    /// </summary>
    public IReadOnlyList<LogId> Installed(GroupId group, LogId last)
    {
        var there = Of(group);
        there.Accepted.Remove(last);
        var older = there.BesideLog.Remove(last) ? [] : there.Kept.FindAll(kept => kept.Index < last.Index);
        there.Kept.RemoveAll(older.Contains);
        older.AddRange(Keep(there, last));
        return Unneeded(there, older);
    }

    /// <summary>A group was deleted.</summary>
    public void Forget(GroupId group) => _groups.Remove(group);

    private GroupSnapshots Of(GroupId group)
    {
        if (!_groups.TryGetValue(group, out var there))
        {
            there = new GroupSnapshots();
            _groups.Add(group, there);
        }

        return there;
    }

    // Returns the snapshots that it replaces.
    private static List<LogId> Keep(GroupSnapshots there, LogId last)
    {
        // The order is that of the markers in the log, in which a received snapshot can follow a newer one.
        there.Kept.Remove(last);
        there.Kept.Add(last);
        var superseded = there.Kept.GetRange(0, Math.Max(0, there.Kept.Count - KeptMax));
        there.Kept.RemoveRange(0, superseded.Count);
        return superseded;
    }

    private static List<LogId> Unneeded(GroupSnapshots there, List<LogId> candidates) =>
        candidates.FindAll(candidate => !there.Needs(candidate));

    /// <summary>A snapshot can be in a list several times, once per use.</summary>
    private sealed class GroupSnapshots
    {
        public List<LogId> Kept { get; } = [];

        public List<LogId> Written { get; } = [];

        public List<LogId> Received { get; } = [];

        public List<LogId> Accepted { get; } = [];

        public List<LogId> BesideLog { get; } = [];

        public bool Needs(LogId last) => Kept.Contains(last) || IsInProgress(last);

        public bool IsInProgress(LogId last) =>
            Written.Contains(last) || Received.Contains(last) || Accepted.Contains(last);
    }
}
