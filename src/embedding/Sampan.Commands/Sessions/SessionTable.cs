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
    private long _lastOrder;

    /// <summary>An empty table.</summary>
    public SessionTable()
        : this(Lifetime)
    {
    }

    /// <summary>An empty table whose sessions end earlier. All replicas of a group have the same lifetime.</summary>
    public SessionTable(TimeSpan lifetime) => _lifetime = lifetime;

    /// <summary>Number of sessions.</summary>
    public int Count => _byId.Count;

    /// <summary>The IDs of callers in memory; null until the first command with one.</summary>
    public CommandIdTable? Ids { get; private set; }

    /// <summary>The storage of a state on disk, which keeps the IDs instead.</summary>
    public ISessionStorage? Storage { get; set; }

    /// <summary>The sessions, from the last used one to the first.</summary>
    public IEnumerable<Session> LatestFirst
    {
        get
        {
            for (var node = _byUse.Last; node is not null; node = node.Previous)
            {
                yield return node.Value;
            }
        }
    }

    /// <summary>Returns the IDs, for a command that has one.</summary>
    public ICommandIds EnsureIds() => Storage?.Ids ?? (Ids ??= new());

    /// <summary>Opens a session by the entry at an index.</summary>
    public void Open(ulong index, long timeTicks)
    {
        EndOld(timeTicks);
        if (_byId.Count == SessionsMax)
        {
            RemoveOldest();
        }

        Append(new Session(index, timeTicks) { Order = _lastOrder + 1 });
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
        node.Value.Order = ++_lastOrder;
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
    /// Encodes all sessions: format (1) = 1, then each <see cref="Session"/>, by last use. Format 2 has the
    /// <see cref="Ids"/> before the sessions.
    /// </summary>
    public byte[] Encode()
    {
        var writer = new ByteWriter();
        writer.Byte(Ids is null ? Format : FormatWithIds);
        Ids?.Write(writer);
        foreach (var session in _byUse)
        {
            session.Write(writer);
        }

        return writer.Finish();
    }

    /// <summary>Replaces all sessions. Throws an <see cref="InvalidDataException"/> for other bytes.</summary>
    public void Decode(ReadOnlySpan<byte> bytes)
    {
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

        var sessions = new List<Session>();
        while (reader.HasMore)
        {
            sessions.Add(Session.Read(ref reader));
            sessions[^1].Order = sessions.Count;
        }

        Restore(reader.IsDamaged
            ? throw new InvalidDataException("The sessions of the snapshot are truncated.")
            : sessions);
    }

    /// <summary>Replaces all sessions with stored ones.</summary>
    public void Restore(IEnumerable<Session> sessions)
    {
        _byId.Clear();
        _byUse.Clear();
        _lastOrder = 0;
        foreach (var session in sessions.OrderBy(session => session.Order))
        {
            Append(session);
        }
    }

    private void Append(Session session)
    {
        _byId.Add(session.Id, _byUse.AddLast(session));
        _lastOrder = session.Order;
    }

    private void EndOld(long timeTicks)
    {
        (Storage?.Ids ?? Ids)?.EndOld(timeTicks);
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
            Storage?.OnEnded(oldest.Value.Id);
        }
    }
}
