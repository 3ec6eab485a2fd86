using Sampan.Base;
using Sampan.Guarding;
using Sampan.Sessions;

namespace Sampan.Durability;

/// <summary>
/// Converts the position, the sessions and the IDs of a group to the records that one opened state stores, and back
/// (docs/internals/embedding.md). Only the thread that applies commands uses it.
/// </summary>
internal sealed class StateRecords : ISessionStorage
{
    // Format 1 lets the previous release run, so a group keeps it until one of these sizes is reached.
    private const long ExpandIdBytes = KeptId.BytesMax / 4;
    private const int ExpandSessionBytes = 512 * 1024;

    private readonly IDurableState _state;
    private readonly SessionTable _sessions;
    private readonly ResultTotals _results;
    private readonly StoredIds _ids;

    // The records that the next commit deletes, and the order of the last session that is stored as it is.
    private readonly List<long> _ended = [];
    private long _storedOrder;
    private int _sessionBytes;
    private bool _isProven;

    /// <summary>Loads the records of a state, or throws an <see cref="InvalidDataException"/>.</summary>
    public StateRecords(IDurableState state, SessionTable sessions, ResultTotals results)
    {
        _state = state;
        _sessions = sessions;
        _results = results;
        var head = ReadHead(state);
        Index = head.Index;
        TimeTicks = head.TimeTicks;
        _ids = new StoredIds(state) { Quota = head.Sessions is null ? null : new IdQuota() };
        results.Decode(head.Results.Span);
        sessions.Storage = this;
        var positive = LoadIds();
        if (head.Sessions is { } encoded)
        {
            sessions.Decode(encoded);
            positive.ForEach(MoveIds);
        }
        else
        {
            sessions.Restore(positive.Select(DecodeSession));
            _storedOrder = sessions.LatestFirst.FirstOrDefault()?.Order ?? 0;
        }
    }

    /// <summary>The index of the last commit.</summary>
    public ulong Index { get; private set; }

    /// <summary>The time of that entry.</summary>
    public long TimeTicks { get; private set; }

    /// <inheritdoc/>
    public ICommandIds Ids => _ids;

    /// <inheritdoc cref="StoredIds.MemoryBytes"/>
    public long MemoryBytes => _ids.MemoryBytes;

    /// <summary>Whether the group has outgrown format 1.</summary>
    public bool NeedsExpansion =>
        _ids.Quota is { } quota && (quota.Bytes >= ExpandIdBytes || _sessionBytes >= ExpandSessionBytes);

    private bool IsExpanded => _ids.Quota is null;

    /// <summary>Reads the record 0 of a state, or throws an <see cref="InvalidDataException"/>.</summary>
    public static RecordHead ReadHead(IDurableState state) => RecordHead.Decode(state is IIndexedState indexed
        ? indexed.ReadRecord(RecordHead.Key)
        : state.ReadRecords().Where(one => one.Key == RecordHead.Key).Select(one => one.Value).FirstOrDefault());

    /// <summary>Describes a record that cannot be read.</summary>
    public static InvalidDataException Damaged(long key) => new($"The record {key} of the state is damaged.");

    /// <inheritdoc/>
    public void OnEnded(ulong session)
    {
        if (IsExpanded)
        {
            _ended.Add((long)session);
        }
    }

    /// <inheritdoc/>
    public void Expand() => _ids.Quota = null;

    /// <summary>
    /// Commits the state, with the records that have changed. After a failure, this object is useless.
    /// </summary>
    public void Commit(ulong index, long timeTicks)
    {
        var changes = new SortedDictionary<long, byte[]?>();
        _ended.ForEach(key => changes[key] = null);
        _ended.Clear();
        _ids.TakeChanges(changes, timeTicks);
        var sessions = IsExpanded ? null : _sessions.Encode();
        _sessionBytes = sessions?.Length ?? 0;
        if (IsExpanded)
        {
            TakeSessions(changes);
        }

        changes[RecordHead.Key] = new RecordHead(index, timeTicks, sessions, _results.Encode()).Encode();
        _state.Commit([.. changes.Select(change => (change.Key, change.Value))]);
        Index = index;
        TimeTicks = timeTicks;
    }

    /// <summary>
    /// Throws if the first commit has dropped its records. Such a state would apply all commands again after a restart,
    /// and nothing would notice.
    /// </summary>
    public void RequireStored()
    {
        if (!_isProven && ReadHead(_state).Index != Index)
        {
            throw new InvalidOperationException(
                $"{_state.GetType().Name}.ReadRecords does not return the records that Commit has just stored.");
        }

        _isProven = true;
    }

    private static Session DecodeSession((long Key, byte[] Value) record)
    {
        var reader = new ByteReader(record.Value);
        var order = reader.Int64();
        var session = Session.Read(ref reader);
        session.Order = order;
        return reader.IsComplete && session.Id == (ulong)record.Key ? session : throw Damaged(record.Key);
    }

    private void TakeSessions(SortedDictionary<long, byte[]?> changes)
    {
        foreach (var session in _sessions.LatestFirst.TakeWhile(session => session.Order > _storedOrder))
        {
            var writer = new ByteWriter();
            writer.Int64(session.Order);
            session.Write(writer);
            changes[(long)session.Id] = writer.Finish();
        }

        _storedOrder = _sessions.LatestFirst.FirstOrDefault()?.Order ?? _storedOrder;
    }

    // Returns the records with positive keys.
    private List<(long Key, byte[] Value)> LoadIds()
    {
        var positive = new List<(long Key, byte[] Value)>();
        foreach (var (key, value) in _state.ReadRecords())
        {
            if (key < RecordHead.Key)
            {
                _ids.Load(key, value);
            }
            else if (key > RecordHead.Key)
            {
                positive.Add((key, value));
            }
        }

        return positive;
    }

    // Release 0.4 has stored IDs under positive keys, which sessions need. The next commit moves them.
    private void MoveIds((long Key, byte[] Value) record)
    {
        StoredIds.Decode(record.Key, record.Value).FindAll(kept => kept.EndTicks >= TimeTicks).ForEach(_ids.Add);
        _ended.Add(record.Key);
    }
}
