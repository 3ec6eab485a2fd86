using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Storage.Backups;

namespace Sampan.Storage.Recovery;

/// <summary>A group that begins with a given state.</summary>
internal sealed class FirstGroup
{
    /// <summary>
    /// Returns a group that continues from a backup. Term and index are raised by a number that is larger than the
    /// former cluster can have reached after the backup. So neither tokens of leaders nor the positions by which
    /// clients are recognized are used twice.
    /// </summary>
    public static FirstGroup From(BackupFile backup, Configuration members, uint raisedBy) =>
        From(backup, members, (ulong)raisedBy);

    /// <summary>The same with a larger number.</summary>
    public static FirstGroup From(BackupFile backup, Configuration members, ulong raisedBy) =>
        From(backup, members, new LogId(raisedBy, raisedBy), restoredTicks: null);

    /// <summary>The same with separate numbers for term and index, and with <see cref="RestoredTicks"/>.</summary>
    public static FirstGroup From(BackupFile backup, Configuration members, LogId raise, long? restoredTicks) => new()
    {
        Group = backup.Group,
        Members = members,
        State = backup,
        Last = new LogId(backup.Meta.Last.Term + raise.Term, backup.Meta.Last.Index + raise.Index),
        TimeTicks = backup.Meta.TimeTicks,
        RestoredTicks = restoredTicks,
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

    /// <summary>
    /// The time of the restore, if the terms of leaders continue at it. The members need not agree on it, because it is
    /// in no log entry: each looks as if it had seen elections without a winner.
    /// </summary>
    public long? RestoredTicks { get; init; }

    /// <summary>The current term of this member.</summary>
    internal ulong Term => RestoredTicks is { } now ? ClockNumbers.TermAbove(Last.Term, now) : Last.Term;

    /// <summary>The description of the state.</summary>
    internal SnapshotMeta Meta => new(Last, new ConfigurationEntry(0, Members), TimeTicks);
}
