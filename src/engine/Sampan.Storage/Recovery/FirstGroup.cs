using System.ComponentModel;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Storage.Backups;

namespace Sampan.Storage.Recovery;

/// <summary>A group that begins with a given state.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class FirstGroup
{
    /// <summary>
    /// Returns a group that continues from a backup. Term and index are raised by a number that is larger than the
    /// former cluster can have reached after the backup. So neither tokens of leaders nor the positions by which
    /// clients are recognized are used twice.
    /// </summary>
    public static FirstGroup From(BackupFile backup, Configuration members, uint raisedBy) =>
        From(backup, members, (ulong)raisedBy);

    /// <summary>The same with a larger number.</summary>
    public static FirstGroup From(BackupFile backup, Configuration members, ulong raisedBy) => new()
    {
        Group = backup.Group,
        Members = members,
        State = backup,
        Last = new LogId(backup.Meta.Last.Term + raisedBy, backup.Meta.Last.Index + raisedBy),
        TimeTicks = backup.Meta.TimeTicks,
    };

    /// <summary>The group.</summary>
    public required GroupId Group { get; init; }

    /// <summary>Its initial members.</summary>
    public required Configuration Members { get; init; }

    /// <summary>The state.</summary>
    public required ISnapshotWriter State { get; init; }

    /// <summary>
    /// The position of the state in the new log. After a restore it is above every position of the former log that a
    /// client may know.
    /// </summary>
    public LogId Last { get; init; } = new(1, 1);

    /// <summary>The time of the last entry. Later ones are never earlier.</summary>
    public long TimeTicks { get; init; }

    /// <summary>The description of the state.</summary>
    internal SnapshotMeta Meta => new(Last, new ConfigurationEntry(0, Members), TimeTicks);
}
