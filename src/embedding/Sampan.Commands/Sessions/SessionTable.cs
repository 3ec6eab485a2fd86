using System.Buffers;
using System.Buffers.Binary;
using Sampan.Base;

namespace Sampan.Sessions;

/// <summary>
/// The sessions of a group. With it, a command takes effect once, however often it arrives. It is a part of the
/// replicated state: all replicas change it by the same entries, and snapshots contain it.
/// </summary>
/// <remarks>
/// A session ends an hour after its last entry, by the time stamps of the log, or when too many newer ones exist. Its
/// caller then gets an error, and never a second application: no late request opens an ended session again, because the
/// ID of a session is the index of the entry that opened it.
/// </remarks>
internal sealed class SessionTable
{
    /// <summary>The largest number of sessions.</summary>
    public const int SessionsMax = 65_536;

    /// <summary>How long a session lasts without entries.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromHours(1);

    private const byte Format = 1;
    private const byte FormatWithIds = 2;

    // Invariant: both contain the same sessions. The list is in the order of their last entries.
    private readonly Dictionary<ulong, LinkedListNode<Session>> _byId = [];
    private readonly LinkedList<Session> _byUse = [];
    private readonly TimeSpan _lifetime;

    /// <summary>An empty table.</summary>
    public SessionTable()
        : this(Lifetime)
    {
    }

    /// <summary>An empty table whose sessions end earlier. All replicas of a group have the same lifetime.</summary>
    public SessionTable(TimeSpan lifetime) => _lifetime = lifetime;

    /// <summary>Number of sessions.</summary>
    public int Count => _byId.Count;

    /// <summary>The IDs of callers; null until the first command with one.</summary>
    public CommandIdTable? Ids { get; private set; }

    /// <summary>Returns the IDs, for a command that has one.</summary>
    public CommandIdTable EnsureIds() => Ids ??= new() { TracksAdded = TracksAddedIds };

    /// <summary>See <see cref="CommandIdTable.TracksAdded"/>.</summary>
    public bool TracksAddedIds { get; init; }

    /// <summary>Opens a session by the entry at an index.</summary>
    public void Open(ulong index, long timeTicks)
    {
        EndOld(timeTicks);
        if (_byId.Count == SessionsMax)
        {
            RemoveOldest();
        }

        _byId.Add(index, _byUse.AddLast(new Session(index, timeTicks)));
    }

    /// <summary>Finds the session of a command that arrives now; null if it has ended.</summary>
    public Session? Use(ulong id, long timeTicks)
    {
        EndOld(timeTicks);
        if (!_byId.TryGetValue(id, out var node))
        {
            return null;
        }

        node.Value.UsedTicks = timeTicks;
        if (node != _byUse.Last)
        {
            _byUse.Remove(node);
            _byUse.AddLast(node);
        }

        return node.Value;
    }

    /// <summary>Finds a session without using it; null if it has ended.</summary>
    public Session? Find(ulong id) => _byId.GetValueOrDefault(id)?.Value;

    /// <summary>
    /// Encodes all sessions: format (1) = 1, then for each, by last use: ID (8), time stamp (8), lowest unanswered
    /// number (8), number of results (4), and each result: sequence number (8), length (4), bytes.
    /// Format 2 has the <see cref="Ids"/> before the sessions.
    /// </summary>
    public byte[] Encode() => Encode(Ids);

    /// <summary>Encodes the sessions in format 1, for a state that stores its IDs separately.</summary>
    public byte[] EncodeWithoutIds() => Encode(ids: null);

    private byte[] Encode(CommandIdTable? ids)
    {
        var buffer = new ArrayBufferWriter<byte>();
        buffer.GetSpan(1)[0] = ids is null ? Format : FormatWithIds;
        buffer.Advance(1);
        buffer.Write<byte>(ids?.Encode());
        foreach (var session in _byUse)
        {
            Write(buffer, session.Id);
            Write(buffer, (ulong)session.UsedTicks);
            Write(buffer, session.Unanswered);
            Write(buffer, session.Count);
            foreach (var (sequence, result) in session.Results)
            {
                Write(buffer, sequence);
                Write(buffer, result.Length);
                buffer.Write(result);
            }
        }

        return buffer.WrittenSpan.ToArray();
    }

    /// <summary>Replaces all sessions. Throws an <see cref="InvalidDataException"/> for other bytes.</summary>
    public void Decode(ReadOnlySpan<byte> bytes)
    {
        _byId.Clear();
        _byUse.Clear();
        if (bytes is not [Format or FormatWithIds, ..])
        {
            throw new InvalidDataException(
                $"The sessions of the snapshot have format {(bytes.Length == 0 ? 0 : bytes[0])}; this version reads "
                + $"formats {Format} and {FormatWithIds}.");
        }

        var reader = ByteReader.OfSpan(bytes[1..]);
        Ids = bytes[0] == FormatWithIds ? CommandIdTable.Decode(ref reader) : null;
        if (reader.IsDamaged)
        {
            throw new InvalidDataException("The command IDs of the snapshot are damaged.");
        }

        var rest = bytes[^reader.Left..];
        while (rest.Length > 0)
        {
            var session = new Session(ReadUInt64(ref rest), (long)ReadUInt64(ref rest));
            session.Confirm(ReadUInt64(ref rest));
            for (var left = ReadInt32(ref rest); left > 0; left--)
            {
                session.Add(ReadUInt64(ref rest), Take(ref rest, ReadInt32(ref rest)).ToArray());
            }

            _byId.Add(session.Id, _byUse.AddLast(session));
        }
    }

    private void EndOld(long timeTicks)
    {
        Ids?.EndOld(timeTicks);
        while (_byUse.First is { } oldest && timeTicks - oldest.Value.UsedTicks > _lifetime.Ticks)
        {
            RemoveOldest();
        }
    }

    private void RemoveOldest()
    {
        if (_byUse.First is { } oldest)
        {
            _byId.Remove(oldest.Value.Id);
            _byUse.RemoveFirst();
        }
    }

    private static void Write(ArrayBufferWriter<byte> buffer, ulong value)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(buffer.GetSpan(8), value);
        buffer.Advance(8);
    }

    private static void Write(ArrayBufferWriter<byte> buffer, int value)
    {
        BinaryPrimitives.WriteInt32LittleEndian(buffer.GetSpan(4), value);
        buffer.Advance(4);
    }

    private static ulong ReadUInt64(ref ReadOnlySpan<byte> rest) =>
        BinaryPrimitives.ReadUInt64LittleEndian(Take(ref rest, 8));

    private static int ReadInt32(ref ReadOnlySpan<byte> rest) =>
        BinaryPrimitives.ReadInt32LittleEndian(Take(ref rest, 4));

    private static ReadOnlySpan<byte> Take(ref ReadOnlySpan<byte> rest, int length)
    {
        if (length < 0 || length > rest.Length)
        {
            throw new InvalidDataException("The sessions of the snapshot are truncated.");
        }

        var taken = rest[..length];
        rest = rest[length..];
        return taken;
    }
}
