using System.Buffers.Binary;
using Sampan.Base;
using Sampan.Json;
using Sampan.Regions.Machine.State;
using Sampan.Regions.Protocol;
using Sampan.Sessions;

namespace Sampan.Regions.Machine.Writes;

/// <summary>
/// The sessions of a region, in its storage. With them, a write takes effect once, however often it arrives. An empty
/// region keeps them too: otherwise a write could take effect again when the keys return.
/// </summary>
/// <remarks>
/// A session ends an hour after its last command, by the time stamps of the log, or when there are too many. Its ID is
/// the index of the entry that opened it, so it never exists again. The storage keeps an ended session until a later
/// opening finds it: each opening checks a few sessions.
/// </remarks>
internal sealed class RegionSessions
{
    private const int CheckedByOpening = 4;
    private const int LargeBytes = 1024;

    private readonly RegionKeys _keys;
    private readonly PendingChanges _pending;

    // The session that was used last, and whether it must be stored. The next command often belongs to it.
    private (ulong Id, StoredSession Session)? _last;
    private bool _isChanged;

    /// <summary>The sessions of one region.</summary>
    public RegionSessions(RegionKeys keys, PendingChanges pending) => (_keys, _pending) = (keys, pending);

    /// <summary>Opens a session by the entry at an index.</summary>
    public void Open(RegionState state, ulong index, long timeTicks)
    {
        Store();
        RemoveEnded(state, timeTicks);
        _pending.Put(_keys.Session(index), new StoredSession { UsedTicks = timeTicks }.Encode());
        state.Sessions++;
    }

    /// <summary>
    /// Returns the result of a command that must not be executed now; null if it must. Then the caller stores the
    /// result by <see cref="End"/>.
    /// </summary>
    public byte[]? Begin(in SessionPosition position, long timeTicks)
    {
        if (Find(position.Session) is not { } session || HasEnded(session, timeTicks))
        {
            return [(byte)ResultKind.UnknownSession];
        }

        Confirm(position, session);
        (session.UsedTicks, _isChanged) = (timeTicks, true);
        var sequence = position.Sequence;
        if (sequence < session.Unanswered)
        {
            return [(byte)ResultKind.Forgotten];
        }

        // The command would replace a result that the caller can still ask for.
        if (sequence - session.Unanswered >= RegionLimits.OpenMax)
        {
            return new RegionResult { Status = RegionStatus.TooManyOpen }.Encode();
        }

        // Most commands are higher than all before, so the storage need not search for their result.
        if (sequence > session.Highest)
        {
            session.Highest = sequence;
            return null;
        }

        return session.FindResult(sequence)
            ?? (_pending.TryRead(_keys.Result(position.Session, sequence), out var stored) && IsOf(stored, sequence)
                ? stored[8..].ToArray()
                : null);
    }

    /// <summary>Stores the result of the command that has begun.</summary>
    public void End(in SessionPosition position, RegionResult result)
    {
        Invariant.Holds(_last is not null && _isChanged);
        var session = _last.Value.Session;
        if (!result.IsRevision || !session.TryAdd(position.Sequence, result.Revision))
        {
            byte[] stored = [.. stackalloc byte[8], .. result.Encode()];
            BinaryPrimitives.WriteUInt64LittleEndian(stored, position.Sequence);
            _pending.Put(_keys.Result(position.Session, position.Sequence), stored);
            session.Large = Math.Max(session.Large, stored.Length - 8 > LargeBytes ? position.Sequence : 0);
        }
    }

    /// <summary>Adds the last session to the pending changes. The caller does this before it writes them.</summary>
    public void Store()
    {
        if (_isChanged && _last is { } last)
        {
            _pending.Put(_keys.Session(last.Id), last.Session.Encode());
        }

        _isChanged = false;
    }

    /// <summary>A snapshot has replaced the sessions in the storage.</summary>
    public void Replaced() => _last = null;

    /// <summary>Whether a stored result belongs to a command, and not to an earlier one in the same slot.</summary>
    public static bool IsOf(ReadOnlyMemory<byte> stored, ulong sequence) =>
        BinaryPrimitives.ReadUInt64LittleEndian(stored.Span) == sequence;

    private static bool HasEnded(StoredSession session, long timeTicks) =>
        timeTicks - session.UsedTicks > SessionTable.Lifetime.Ticks;

    private StoredSession? Find(ulong id)
    {
        if (_last?.Id != id)
        {
            Store();
            _last = _pending.TryRead(_keys.Session(id), out var stored) ? (id, StoredSession.Decode(stored)) : null;
        }

        return _last?.Session;
    }

    // The caller has the answers of all commands below a number. Later results replace small ones, but large ones would
    // need much space until then.
    private void Confirm(in SessionPosition position, StoredSession session)
    {
        var end = Math.Min(position.Unanswered, session.Large + 1);
        for (var answered = session.Unanswered; answered < end; answered++)
        {
            _pending.Delete(_keys.Result(position.Session, answered));
        }

        session.Confirm(position.Unanswered);
    }

    // If there are too many, the longest unused one of those that are checked ends early.
    private void RemoveEnded(RegionState state, long timeTicks)
    {
        var found = FindFrom(state.NextChecked);
        if (found.Count == 0)
        {
            found = FindFrom(first: 0);
        }

        (byte[] Key, long UsedTicks)? oldest = null;
        foreach (var key in found)
        {
            state.NextChecked = RegionKeys.SessionOf(key) + 1;
            if (Find(RegionKeys.SessionOf(key)) is not { } session)
            {
                continue;
            }

            if (HasEnded(session, timeTicks))
            {
                Remove(state, key);
            }
            else if (oldest is not { } other || session.UsedTicks < other.UsedTicks)
            {
                oldest = (key, session.UsedTicks);
            }
        }

        if (found.Count < CheckedByOpening)
        {
            state.NextChecked = 0;
        }

        if (state.Sessions >= RegionLimits.SessionsMax && oldest is { } unused)
        {
            Remove(state, unused.Key);
        }
    }

    private List<byte[]> FindFrom(ulong first) => _pending.Find(
        KeyRange.Between(_keys.Session(first), _keys.AllSessions.End), CheckedByOpening);

    private void Remove(RegionState state, byte[] key)
    {
        _pending.Find(_keys.ResultsOf(RegionKeys.SessionOf(key)), RegionLimits.OpenMax).ForEach(_pending.Delete);
        _pending.Delete(key);
        _last = null;
        state.Sessions--;
    }
}
