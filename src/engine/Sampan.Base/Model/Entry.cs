using Sampan.Base;

namespace Sampan.Model;

/// <summary>
/// An entry of a group's log. Immutable, so threads can share it. The payload is a slice of a garbage-collected chunk
/// that is never reused. Code that keeps a payload for long must copy it, because the slice keeps the whole chunk in
/// memory.
/// </summary>
public sealed class Entry
{
    /// <summary>Creates an entry. <paramref name="index"/> and <paramref name="term"/> must be at least 1.</summary>
    public Entry(EntryKind kind, ulong term, ulong index, long timeTicks, ReadOnlyMemory<byte> payload)
    {
        Invariant.Holds(term > 0);
        Invariant.Holds(index > 0);
        Kind = kind;
        Term = term;
        Index = index;
        TimeTicks = timeTicks;
        Payload = payload;
    }

    /// <summary>The kind of the payload.</summary>
    public EntryKind Kind { get; }

    /// <summary>The term of the leader that proposed the entry.</summary>
    public ulong Term { get; }

    /// <summary>The position in the log.</summary>
    public ulong Index { get; }

    /// <summary>
    /// The leader's wall clock at the time of the proposal, in units of 100 ns since 0001-01-01 UTC. It never decreases
    /// along a log, and is the deterministic clock of state machines.
    /// </summary>
    public long TimeTicks { get; }

    /// <summary>The command, or the encoded configuration.</summary>
    public ReadOnlyMemory<byte> Payload { get; }

    /// <summary>Term and index.</summary>
    public LogId Id => new(Term, Index);

    /// <summary>The size that counts in every byte limit: the payload and a fixed cost for the header.</summary>
    public int SizeBytes => Payload.Length + HeaderBytes;

    /// <summary>The fixed cost of an entry in byte limits.</summary>
    public const int HeaderBytes = 32;

    /// <inheritdoc/>
    public override string ToString() => $"{Term}/{Index} {Kind} ({Payload.Length} B)";
}
