using Sampan.Base;
using Sampan.Regions.Protocol;

namespace Sampan.Regions.Machine.State;

/// <summary>
/// A session. It includes the results of open commands that consist only of a revision, such as those of puts: with a
/// record of its own for each, a put would cost the storage twice as much.
/// </summary>
internal sealed class StoredSession
{
    // Each batch stores the whole session again.
    private const int RunsMax = 32;

    // Commands with consecutive numbers that got consecutive revisions.
    private readonly List<(ulong Command, ulong Revision, ulong Count)> _runs = [];

    /// <summary>The time of its last command.</summary>
    public long UsedTicks { get; set; }

    /// <summary>Commands below this number are answered, and their results are not needed.</summary>
    public ulong Unanswered { get; private set; } = 1;

    /// <summary>The highest command that was executed.</summary>
    public ulong Highest { get; set; }

    /// <summary>The highest command with a large result, which is deleted when it is answered.</summary>
    public ulong Large { get; set; }

    /// <summary>Forgets the commands below a number.</summary>
    public void Confirm(ulong unanswered)
    {
        if (unanswered > Unanswered)
        {
            Unanswered = unanswered;
            _runs.RemoveAll(run => run.Command + (run.Count - 1) < unanswered);
        }
    }

    /// <summary>Adds the revision of a command. Returns false if the session would become too large.</summary>
    public bool TryAdd(ulong command, ulong revision)
    {
        if (_runs is [.., var last] && last.Command + last.Count == command && last.Revision + last.Count == revision)
        {
            _runs[^1] = last with { Count = last.Count + 1 };
            return true;
        }

        var hasSpace = _runs.Count < RunsMax;
        if (hasSpace)
        {
            _runs.Add((command, revision, 1));
        }

        return hasSpace;
    }

    /// <summary>Returns the result of an open command whose revision was added; otherwise null.</summary>
    public byte[]? FindResult(ulong command) =>
        _runs.Find(run => command - run.Command < run.Count) is { Count: > 0 } found
            ? RegionResult.OfRevision(found.Revision + (command - found.Command)).Encode()
            : null;

    /// <summary>Encodes the four properties, then first command, first revision and length of each run.</summary>
    public byte[] Encode()
    {
        var writer = new ByteWriter();
        writer.UInt64((ulong)UsedTicks, Unanswered, Highest, Large);
        foreach (var (command, revision, count) in _runs)
        {
            writer.UInt64(command, revision, count);
        }

        return writer.ToArray();
    }

    /// <summary>Decodes what <see cref="Encode"/> returned.</summary>
    public static StoredSession Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        var session = new StoredSession
        {
            UsedTicks = (long)reader.UInt64(),
            Unanswered = reader.UInt64(),
            Highest = reader.UInt64(),
            Large = reader.UInt64(),
        };
        while (!reader.IsComplete && !reader.IsDamaged)
        {
            session._runs.Add((reader.UInt64(), reader.UInt64(), reader.UInt64()));
        }

        return session;
    }
}
