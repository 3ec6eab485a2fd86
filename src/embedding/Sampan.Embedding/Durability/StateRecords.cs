using Sampan.Base;
using Sampan.Guarding;
using Sampan.Sessions;

namespace Sampan.Durability;

/// <summary>
/// Converts the position and the sessions of a group to the records that its state stores, and back
/// (docs/internals/durable-states.md). Only the thread that applies commands uses it.
/// </summary>
internal sealed class StateRecords(SessionTable sessions, ResultTotals results)
{
    private const byte Format = 1;
    private const long HeadKey = 0;

    // The keys of the records with IDs, by the end of their latest retention.
    private readonly PriorityQueue<long, long> _byEnd = new();
    private bool _isProven;

    /// <summary>The last applied index.</summary>
    public ulong Index { get; set; }

    /// <summary>The time of the entry at <see cref="Index"/>.</summary>
    public long TimeTicks { get; set; }

    /// <summary>Loads the records of a state, or throws an <see cref="InvalidDataException"/>.</summary>
    public void Load(IDurableState state)
    {
        _byEnd.Clear();
        DecodeHead(ReadHead(state));
        foreach (var (key, value) in state.ReadRecords().Where(record => record.Key != HeadKey))
        {
            var reader = new ByteReader(value);
            _byEnd.Enqueue(key, reader.Int64());
            sessions.Ids?.Read(ref reader, TimeTicks);
            if (!reader.IsComplete)
            {
                throw Damaged(key);
            }
        }
    }

    /// <summary>Commits a state, with the records that have changed since its last commit.</summary>
    public void Commit(IDurableState state)
    {
        var head = EncodeHead();
        List<(long Key, byte[]? Value)> records = [(HeadKey, head)];
        while (_byEnd.TryPeek(out var key, out var endTicks) && endTicks < TimeTicks)
        {
            _byEnd.Dequeue();
            records.Add((key, null));
        }

        if (sessions.Ids?.TakeAdded() is var (ids, latestTicks))
        {
            var writer = new ByteWriter(sizeof(long) + ids.Length);
            writer.Int64(latestTicks);
            writer.Raw(ids);
            records.Add(((long)Index, writer.Finish()));
            _byEnd.Enqueue((long)Index, latestTicks);
        }

        state.Commit(records);

        // A state that drops its records would apply all commands again after a restart, and nothing would notice.
        if (!_isProven && ReadHead(state)?.SequenceEqual(head) != true)
        {
            throw new InvalidOperationException(
                $"{state.GetType().Name}.ReadRecords does not return the records that Commit has just stored.");
        }

        _isProven = true;
    }

    private static byte[]? ReadHead(IDurableState state) =>
        state.ReadRecords().Where(record => record.Key == HeadKey).Select(record => record.Value).FirstOrDefault();

    private static InvalidDataException Damaged(long key) => new($"The record {key} of the state is damaged.");

    private byte[] EncodeHead()
    {
        var writer = new ByteWriter();
        writer.Byte(Format);
        writer.UInt64(Index);
        writer.Int64(TimeTicks);
        writer.Flag(sessions.Ids is not null);
        writer.Bytes(sessions.EncodeWithoutIds());
        writer.Bytes(results.Encode());
        writer.UInt32(Crc32C.Of(writer.Written));
        return writer.Finish();
    }

    private void DecodeHead(byte[]? head)
    {
        if (head is null)
        {
            Index = 0;
            TimeTicks = 0;
            sessions.Decode(new SessionTable().Encode());
            results.Decode([]);
            return;
        }

        var reader = new ByteReader(head);
        if (reader.Byte() is not Format and var format)
        {
            throw new InvalidDataException(
                $"The records of the state have format {format}; this version of Sampan reads format {Format}.");
        }

        Index = reader.UInt64();
        TimeTicks = reader.Int64();
        var hasIds = reader.Flag();
        var encodedSessions = reader.Bytes();
        var encodedResults = reader.Bytes();
        if (Crc32C.Of(head.AsSpan(0, head.Length - reader.Left)) != reader.UInt32() || !reader.IsComplete)
        {
            throw Damaged(HeadKey);
        }

        sessions.Decode(encodedSessions.Span);
        results.Decode(encodedResults.Span);
        if (hasIds)
        {
            sessions.EnsureIds();
        }
    }
}
