using System.Buffers.Binary;
using Sampan.Base;
using Sampan.Model;
using Sampan.Regions.Protocol;

namespace Sampan.Regions.Machine.State;

/// <summary>
/// The keys of a region in its storage, which it shares with other regions. All numbers are big-endian, so the storage
/// sorts by them.
/// </summary>
/// <remarks>
/// <code>
/// region (8), 0                           the state of the region, see RegionState
/// region (8), 1, session (8)              see StoredSession
/// region (8), 2, session (8), slot (2)    a command of the session (8) and its result
/// region (8), 3, source region (8)        outcome of the latest move from this region, see MoveOutcome
/// region (8), 4, key                      see StoredValue
/// region (8), 5, expiry time (8), key     no value, see KeyExpiry
/// region (8), 6, block (8)                see TransactionTable
/// </code>
/// The slot is the command's number modulo 1,024. The numbers in values are little-endian.
/// </remarks>
internal sealed class RegionKeys
{
    private const byte Sessions = 1;
    private const byte Results = 2;
    private const byte Outcomes = 3;
    private const byte Keys = 4;
    private const byte Expiries = 5;
    private const byte Blocks = 6;

    /// <summary>The size of the region's number, with which all keys begin.</summary>
    public const int RegionBytes = 8;

    /// <summary>The size of the region's number and the kind.</summary>
    public const int PrefixBytes = RegionBytes + 1;

    private readonly ulong _region;

    /// <summary>The keys of one region.</summary>
    public RegionKeys(GroupId region)
    {
        _region = region.Value;
        State = Prefixed(kind: 0, length: 0);
        All = KeyRange.Between(State, Prefixed(Blocks + 1, length: 0));
        AllButState = KeyRange.Between(Prefixed(Sessions, length: 0), All.End);
        AllSessions = KeyRange.Between(AllButState.Start, Prefixed(Results, length: 0));
    }

    /// <summary>The key of the state.</summary>
    public byte[] State { get; }

    /// <summary>Everything that belongs to the region.</summary>
    public KeyRange All { get; }

    /// <summary>The same without the state.</summary>
    public KeyRange AllButState { get; }

    /// <summary>All sessions.</summary>
    public KeyRange AllSessions { get; }

    /// <summary>All rows of unfinished writes.</summary>
    public KeyRange AllRows => KeyRange.Between(Prefixed(Blocks, length: 0), All.End);

    /// <summary>The key of a block of such rows.</summary>
    public byte[] Rows(ulong block) => Numbered(Blocks, block, more: 0);

    /// <summary>The key of a session.</summary>
    public byte[] Session(ulong session) => Numbered(Sessions, session, more: 0);

    /// <summary>Returns the session from its key.</summary>
    public static ulong SessionOf(ReadOnlySpan<byte> stored) =>
        BinaryPrimitives.ReadUInt64BigEndian(stored[PrefixBytes..]);

    /// <summary>The key for the result of a command. A later command of the session replaces it.</summary>
    public byte[] Result(ulong session, ulong sequence)
    {
        var key = Numbered(Results, session, more: 2);
        BinaryPrimitives.WriteUInt16BigEndian(key.AsSpan(PrefixBytes + 8), (ushort)(sequence % RegionLimits.OpenMax));
        return key;
    }

    /// <summary>The results of a session.</summary>
    public KeyRange ResultsOf(ulong session) => KeyRange.Prefix(Numbered(Results, session, more: 0));

    /// <summary>The key for the outcome of the latest move from a region.</summary>
    public byte[] Outcome(GroupId source) => Numbered(Outcomes, source.Value, more: 0);

    /// <summary>The key in the storage for a key of a client.</summary>
    public byte[] Key(ReadOnlySpan<byte> key)
    {
        var stored = Prefixed(Keys, key.Length);
        key.CopyTo(stored.AsSpan(PrefixBytes));
        return stored;
    }

    /// <summary>Whether a key in the storage is that of a client.</summary>
    public static bool IsOfClient(ReadOnlySpan<byte> stored) => stored[RegionBytes] == Keys;

    /// <summary>Returns a client's key from the key in the storage.</summary>
    public static ReadOnlyMemory<byte> KeyOf(ReadOnlyMemory<byte> stored) => stored[PrefixBytes..];

    /// <summary>The range in the storage for a range of a client's keys.</summary>
    public KeyRange Range(in KeyRange keys) =>
        KeyRange.Between(Key(keys.Start.Span), keys.IsUnbounded ? Prefixed(Keys + 1, length: 0) : Key(keys.End.Span));

    /// <summary>The entry of a client's key in the index of expiry times.</summary>
    public byte[] Expiry(long timeTicks, ReadOnlySpan<byte> key)
    {
        var stored = Numbered(Expiries, unchecked((ulong)timeTicks), key.Length);
        key.CopyTo(stored.AsSpan(PrefixBytes + 8));
        return stored;
    }

    /// <summary>Returns the time and the client's key of such an entry.</summary>
    public static (long TimeTicks, ReadOnlyMemory<byte> Key) ExpiryOf(ReadOnlyMemory<byte> stored) =>
        (BinaryPrimitives.ReadInt64BigEndian(stored.Span[PrefixBytes..]), stored[(PrefixBytes + 8)..]);

    /// <summary>Returns a key in the storage from its part after the region.</summary>
    public byte[] Owned(ReadOnlySpan<byte> rest) => [.. State.AsSpan(0, RegionBytes), .. rest];

    private byte[] Numbered(byte kind, ulong number, int more)
    {
        var key = Prefixed(kind, 8 + more);
        BinaryPrimitives.WriteUInt64BigEndian(key.AsSpan(PrefixBytes), number);
        return key;
    }

    private byte[] Prefixed(byte kind, int length)
    {
        var key = new byte[PrefixBytes + length];
        BinaryPrimitives.WriteUInt64BigEndian(key, _region);
        key[PrefixBytes - 1] = kind;
        return key;
    }
}
