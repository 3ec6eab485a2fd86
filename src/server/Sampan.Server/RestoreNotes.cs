using Sampan.Etcd.Machine.Backup;

namespace Sampan.Server;

/// <summary>Tells an administrator what a restore reverts, where the new cluster cannot notice that itself.</summary>
internal static class RestoreNotes
{
    private const string MapPrefix = "/config/shards-";

    /// <summary>Says where offsets continue, and what that costs.</summary>
    public static string OfOffsets(long? skipped) => skipped switch
    {
        null => "Offsets jump to the time in microseconds. Applications that divide offsets into ranges, such as Spark "
            + "and Trino, then never reach new messages, and tools show a huge lag.",
        0 => "Partitions continue at their ends, so new messages get the offsets of lost ones. Clients with leader "
            + "epochs notice that. Restart other consumers and reset the offsets that are stored elsewhere, or set "
            + "kafka-skip-offsets above the number of lost messages.",
        _ => FormattableString.Invariant(
            $"Each partition skips {skipped} offsets. Tools that subtract offsets count them as messages."),
    };

    /// <summary>Says what a snapshot of the etcd keys lacks.</summary>
    public static IEnumerable<string> OfSnapshot(RestoredState state)
    {
        yield return "The key-value store and the message queue begin empty: a snapshot contains neither.";
        if (state.FindKeys("/moved").Any(key => key.Split('/') is ["", .., "sagas", _, "moved"]))
        {
            yield return "All sagas and their IDs are lost, because they are in the key-value store. A file of "
                + "`sampan backup` has them.";
        }
    }

    /// <summary>Returns one line for each subject.</summary>
    public static IEnumerable<string> Of(RestoredState state, long raisedBy)
    {
        if (raisedBy != MemberRestore.ToClock)
        {
            yield return "With --bump-revision, revisions and fencing tokens can repeat those of the old cluster. "
                + "Without it, they continue at the time.";
        }

        if (state.IsAuthEnabled)
        {
            yield return "Users, passwords and roles are those of the backup. Repeat their later changes.";
        }

        var maps = state.FindKeys(MapPrefix).Select(key => key.Split(MapPrefix)[^1].Split('/')[0]);
        foreach (var map in maps.Distinct(StringComparer.Ordinal))
        {
            yield return $"The shard map {map} lacks later tenants, suspensions and moves. "
                + $"After the start, run `sampan shards reconcile {map}`.";
        }
    }
}
