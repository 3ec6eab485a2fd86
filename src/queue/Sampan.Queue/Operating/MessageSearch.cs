using System.Text;
using Sampan.Queue.Catalog;
using Sampan.Queue.Machine;
using Sampan.Queue.Machine.Records;
using Sampan.Queue.Records;

namespace Sampan.Queue.Operating;

/// <summary>Finds the messages of a topic that meet all given conditions. Only the time has an index.</summary>
internal sealed class MessageSearch(RegionAccess regions, Topic topic)
{
    // Enough for the text that is shown.
    private const int KeptBytesMax = 8192;

    /// <summary>The topic.</summary>
    public Topic Topic => topic;

    /// <summary>The key, in UTF-8.</summary>
    public string? Key { get; init; }

    /// <inheritdoc cref="FoundMessage.Id"/>
    public string? Id { get; init; }

    /// <summary>The earliest timestamp.</summary>
    public DateTimeOffset? Since { get; init; }

    /// <summary>Whether results have their whole keys and values.</summary>
    public bool KeepsAllBytes { get; init; }

    /// <summary>Whether it has no condition.</summary>
    public bool FindsAll => (Key, Id, Since) is (null, null, null);

    /// <summary>Returns the first offset of a partition that is worth reading, from this one on.</summary>
    public async Task<long> FindStartAsync(PartitionStatus status, long offset)
    {
        var rest = status with { StartOffset = Math.Max(offset, status.StartOffset) };
        return Since is { } time
            ? await regions.FindOffsetAsync(topic, status.Partition.Number, rest, time).ConfigureAwait(false)
            : rest.StartOffset;
    }

    /// <summary>Searches the next batches, from an offset below the end. Returns where to continue.</summary>
    public async Task<(long Next, List<FoundMessage> Found)> ReadAsync(PartitionStatus status, long offset, int limit)
    {
        var (number, key) = (status.Partition.Number, Key is null ? null : Encoding.UTF8.GetBytes(Key));
        var (next, batches) = await regions.ReadBatchesAsync(topic, number, offset).ConfigureAwait(false);
        var found = new List<FoundMessage>();
        foreach (var batch in BatchParser.Split(batches))
        {
            try
            {
                found.AddRange(BatchParser.Read(batch, Decompression.For(topic.BatchBytesMax))
                    .Where(message => message.Offset >= offset && message.Offset < status.EndOffset
                        && (key is null || message.Key?.Span.SequenceEqual(key) == true))
                    .Select(message => new FoundMessage(topic.Name, number, message))
                    .Where(one => (Since is null || one.Time >= Since)
                        && (Id is null || string.Equals(one.Id, Id, StringComparison.Ordinal)))
                    .Take(limit - found.Count)
                    .Select(one => KeepsAllBytes ? one : one with { Message = Shorten(one.Message) }));
            }
            catch (InvalidDataException damage)
            {
                var last = new BatchMessage { Offset = BatchParser.EndOffset(batch.Span) - 1, Timestamp = -1 };
                found.Add(new(topic.Name, number, last, damage.Message));
            }

            if (found.Count >= limit)
            {
                return (found[^1].Message.Offset + 1, found);
            }
        }

        return (next, found);
    }

    /// <summary>Returns the first result that can be read in a partition from an offset on, or null.</summary>
    public async Task<FoundMessage?> FindFirstAsync(PartitionStatus status, long offset)
    {
        for (offset = await FindStartAsync(status, offset).ConfigureAwait(false); offset < status.EndOffset;)
        {
            (offset, var found) = await ReadAsync(status, offset, limit: 1).ConfigureAwait(false);
            if (found is [{ Damage: null } first])
            {
                return first;
            }
        }

        return null;
    }

    /// <summary>Returns the message at an offset, if it has this ID; otherwise null.</summary>
    public async Task<FoundMessage?> FindAtAsync(PartitionStatus status, long offset, string id)
    {
        if (offset < status.StartOffset || offset >= status.EndOffset)
        {
            return null;
        }

        var only = status with { EndOffset = offset + 1 };
        var (_, found) = await ReadAsync(only, offset, limit: 1).ConfigureAwait(false);
        return found is [{ Damage: null } one] && string.Equals(one.Id, id, StringComparison.Ordinal) ? one : null;
    }

    // A result would otherwise keep its whole batch in memory, which can have many megabytes.
    private static BatchMessage Shorten(BatchMessage message)
    {
        return message with
        {
            Key = Cut(message.Key),
            Value = Cut(message.Value),
            HeaderBytes = message.HeaderBytes.ToArray(),
        };

        static ReadOnlyMemory<byte>? Cut(ReadOnlyMemory<byte>? bytes) => bytes is { } all
            ? all[..Math.Min(all.Length, KeptBytesMax)].ToArray()
            : bytes;
    }
}
