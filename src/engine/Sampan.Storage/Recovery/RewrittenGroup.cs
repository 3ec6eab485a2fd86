using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Storage.Recovery;

/// <summary>
/// Replaces the log of a recovered group by a snapshot with a changed state.
/// </summary>
internal sealed class RewrittenGroup(RecoveredGroup group, ILogStorage log, ISnapshotStorage snapshots)
{
    private const long ReadBytesMax = 4 << 20;

    /// <summary>Writes the snapshot, unless the state stays. It has no effect before the log has its marker.</summary>
    public bool TryWrite(StateRewrite rewrite, SnapshotMeta meta)
    {
        var latest = snapshots.Recover(group.Group, group.Snapshots, []).LastOrDefault(
            found => found.Last.Index >= group.Base.Index && found.Last.Index <= group.LastIndex);
        using var source = latest is null ? null : snapshots.Open(group.Group, latest.Last);
        using var state = rewrite(source, ReadCommands(afterIndex: latest?.Last.Index ?? 0));
        if (state is null)
        {
            return false;
        }

        using var sink = snapshots.Create(group.Group, meta);
        while (state.WriteNext(sink))
        {
            // Writes all parts.
        }

        sink.Commit();
        return true;
    }

    private IEnumerable<Command> ReadCommands(ulong afterIndex)
    {
        for (var next = afterIndex + 1; next <= group.LastIndex;)
        {
            var entries = new List<Entry>();
            next += (ulong)log.Read(group.Group, new IndexRange(next, group.LastIndex + 1), ReadBytesMax, entries);
            Invariant.Holds(entries.Count > 0);
            foreach (var entry in entries.Where(entry => entry.Kind == EntryKind.Command))
            {
                yield return new Command(entry.Id, entry.TimeTicks, CommandEnvelope.CommandOf(entry.Payload));
            }
        }
    }
}
