using System.Buffers.Binary;
using Sampan.Json;
using Sampan.Regions.Machine.Format;
using Sampan.Regions.Machine.State;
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

    // The session that was stored last. The next command often belongs to it, and then needs no read.
    private (ulong Session, StoredSession State)? _last;

    /// <summary>The sessions of one region.</summary>
    public RegionSessions(RegionKeys keys, PendingChanges pending) => (_keys, _pending) = (keys, pending);

    /// <summary>Opens a session by the entry at an index.</summary>
    public void Open(RegionState state, ulong index, long timeTicks)
    {
        RemoveEnded(state, timeTicks);
        Store(index, new StoredSession(timeTicks, Unanswered: 1, Highest: 0, Large: 0));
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

        session = Confirm(position, session) with { UsedTicks = timeTicks };
        var sequence = position.Sequence;
        var isOpen = sequence >= session.Unanswered;

        // Otherwise the command would replace a result that the caller can still ask for.
        var isNear = sequence - session.Unanswered < RegionLimits.OpenMax;
        Store(
            position.Session,
            isOpen && isNear ? session with { Highest = Math.Max(session.Highest, sequence) } : session);
        if (!isOpen || !isNear)
        {
            return isOpen
                ? new RegionResult { Status = RegionStatus.TooManyOpen }.Encode()
                : [(byte)ResultKind.Forgotten];
        }

        // Most commands are higher than all before, so the storage need not search for their result.
        return sequence <= session.Highest
            && _pending.TryRead(_keys.Result(position.Session, sequence), out var stored)
            && IsOf(stored, sequence) ? stored[8..].ToArray() : null;
    }

    /// <summary>Stores the result of a command.</summary>
    public void End(in SessionPosition position, ReadOnlySpan<byte> result)
    {
        var stored = new byte[8 + result.Length];
        BinaryPrimitives.WriteUInt64LittleEndian(stored, position.Sequence);
        result.CopyTo(stored.AsSpan(8));
        _pending.Put(_keys.Result(position.Session, position.Sequence), stored);
        if (result.Length > LargeBytes && Find(position.Session) is { } session)
        {
            Store(position.Session, session with { Large = Math.Max(session.Large, position.Sequence) });
        }
    }

    /// <summary>A snapshot has replaced the sessions in the storage.</summary>
    public void Replaced() => _last = null;

    /// <summary>Whether a stored result belongs to a command, and not to an earlier one in the same slot.</summary>
    public static bool IsOf(ReadOnlyMemory<byte> stored, ulong sequence) =>
        BinaryPrimitives.ReadUInt64LittleEndian(stored.Span) == sequence;

    private static bool HasEnded(in StoredSession session, long timeTicks) =>
        timeTicks - session.UsedTicks > SessionTable.Lifetime.Ticks;

    private StoredSession? Find(ulong session) =>
        _last is { } last && last.Session == session ? last.State
        : _pending.TryRead(_keys.Session(session), out var stored) ? StoredSession.Decode(stored)
        : null;

    private void Store(ulong session, in StoredSession state)
    {
        _pending.Put(_keys.Session(session), state.Encode());
        _last = (session, state);
    }

    // The caller has the answers of all commands below a number. Later results replace small ones, but large ones would
    // need much space until then.
    private StoredSession Confirm(in SessionPosition position, in StoredSession session)
    {
        var unanswered = Math.Max(session.Unanswered, position.Unanswered);
        var end = Math.Min(unanswered, session.Large + 1);
        for (var answered = session.Unanswered; answered < end; answered++)
        {
            _pending.Delete(_keys.Result(position.Session, answered));
        }

        return session with { Unanswered = unanswered };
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
        Base.KeyRange.Between(_keys.Session(first), _keys.AllSessions.End), CheckedByOpening);

    private void Remove(RegionState state, byte[] key)
    {
        _pending.Find(_keys.ResultsOf(RegionKeys.SessionOf(key)), RegionLimits.OpenMax).ForEach(_pending.Delete);
        _pending.Delete(key);
        _last = null;
        state.Sessions--;
    }
}
