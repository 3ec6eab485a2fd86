using Sampan.Base;

namespace Sampan.Sessions;

/// <summary>What the group knows of one caller: the results that it may still ask for.</summary>
internal sealed class Session
{
    private readonly Dictionary<ulong, byte[]> _results = [];

    /// <summary>A session without commands.</summary>
    public Session(ulong id, long usedTicks)
    {
        Id = id;
        UsedTicks = usedTicks;
    }

    /// <summary>The index of the entry that opened it.</summary>
    public ulong Id { get; }

    /// <summary>The time stamp of its last entry.</summary>
    public long UsedTicks { get; set; }

    /// <summary>Its place in the order of use. Only one table can compare these numbers.</summary>
    public long Order { get; set; }

    /// <summary>Commands below this number are answered; their results are not stored.</summary>
    public ulong Unanswered { get; private set; } = 1;

    /// <summary>The stored results, by sequence number.</summary>
    public IEnumerable<(ulong Sequence, byte[] Result)> Results =>
        _results.OrderBy(pair => pair.Key).Select(pair => (pair.Key, pair.Value));

    /// <summary>Number of stored results.</summary>
    public int Count => _results.Count;

    /// <summary>Reads what <see cref="Write"/> has written.</summary>
    public static Session Read(ref ByteReader reader)
    {
        var session = new Session(reader.UInt64(), reader.Int64());
        session.Confirm(reader.UInt64());
        for (var left = reader.Count(); left > 0 && !reader.IsDamaged; left--)
        {
            if (!session._results.TryAdd(reader.UInt64(), reader.Raw(reader.Count()).ToArray()))
            {
                reader.Fail();
            }
        }

        return session;
    }

    /// <summary>
    /// Writes the ID (8), time stamp (8), lowest unanswered number (8), number of results (4), and each result:
    /// sequence number (8), length (4), bytes.
    /// </summary>
    public void Write(ByteWriter writer)
    {
        writer.UInt64(Id, (ulong)UsedTicks, Unanswered);
        writer.Int32(Count);
        foreach (var (sequence, result) in Results)
        {
            writer.UInt64(sequence);
            writer.Bytes(result);
        }
    }

    /// <summary>Whether the command was applied before. Its result is null if its caller had the answer.</summary>
    public bool WasApplied(ulong sequence, out byte[]? result) =>
        _results.TryGetValue(sequence, out result) || sequence < Unanswered;

    /// <summary>Stores the result of a command.</summary>
    public void Add(ulong sequence, byte[] result) => _results.Add(sequence, result);

    /// <summary>The caller has the answers of all commands below this number.</summary>
    public void Confirm(ulong unanswered)
    {
        if (unanswered <= Unanswered)
        {
            return;
        }

        // The numbers are dense, unless the caller sends nonsense.
        if (unanswered - Unanswered > (ulong)_results.Count)
        {
            foreach (var sequence in _results.Keys)
            {
                if (sequence < unanswered)
                {
                    _results.Remove(sequence);
                }
            }
        }
        else
        {
            for (var answered = Unanswered; answered < unanswered; answered++)
            {
                _results.Remove(answered);
            }
        }

        Unanswered = unanswered;
    }
}
