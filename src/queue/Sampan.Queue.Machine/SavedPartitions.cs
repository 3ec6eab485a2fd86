using Sampan.Base;
using Sampan.Queue.Machine.Format;
using Sampan.Queue.Machine.State;

namespace Sampan.Queue.Machine;

/// <summary>Describes partitions for a backup, in the format of a region's state.</summary>
internal static class SavedPartitions
{
    /// <summary>The first byte of the query.</summary>
    public const byte QueryKind = 15;

    /// <summary>Asks for the partitions of these topics.</summary>
    public static byte[] Query(IReadOnlyList<long> topics)
    {
        var query = new byte[1 + (topics.Count * 8)];
        var writer = new FieldWriter(query);
        writer.Byte(QueryKind);
        foreach (var topic in topics)
        {
            writer.Int64(topic);
        }

        return query;
    }

    /// <summary>Answers the query. No command is applied during the call.</summary>
    public static byte[] Answer(QueueState state, ByteReader query)
    {
        var topics = new HashSet<long>();
        while (query.HasMore)
        {
            topics.Add(query.Int64());
        }

        return Encode(state.Sorted().Where(partition => topics.Contains(partition.Id.Topic))
            .Select(partition => partition.CopyTo(partition.Id, partition.Files, partition.Sources)));
    }

    /// <summary>Returns a state with these partitions, which the first command continues.</summary>
    /// <param name="partitions">The partitions.</param>
    /// <param name="startsRegion">Whether a region starts with it. A backup has the oldest format that fits.</param>
    /// <param name="skipped">For such a region, see <see cref="QueueState.SkippedByRestore"/>.</param>
    public static byte[] Encode(IEnumerable<Partition> partitions, bool startsRegion = false, long? skipped = null)
    {
        var state = new QueueState { IsRestored = true, HasFloors = startsRegion, SkippedByRestore = skipped };
        foreach (var partition in partitions)
        {
            state.Partitions[partition.Id] = partition;
            state.HasFloors |= partition.FloorOffset > 0;
        }

        state.Uploads.LastId = state.Files.Select(file => file.Upload).DefaultIfEmpty().Max();
        return QueueState.Join(state.Freeze().Parts);
    }

    /// <summary>Returns the partitions, ordered by ID; null if the bytes are damaged or have a later format.</summary>
    public static Partition[]? Decode(ReadOnlySpan<byte> bytes)
    {
        try
        {
            return QueueState.Decode(bytes)?.Sorted().ToArray();
        }
        catch (InvalidDataException)
        {
            return null;
        }
    }
}
