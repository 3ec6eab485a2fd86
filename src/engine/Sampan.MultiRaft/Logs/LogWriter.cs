using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Groups;

namespace Sampan.MultiRaft.Logs;

/// <summary>
/// Writes the log: one batch of all groups, one write, one sync. The next batch forms during a sync, so group commit
/// needs no timer.
/// </summary>
/// <remarks>
/// Safety relies on this order: 1. Tasks of a group arrive in order of their numbers, because one group worker enqueues
/// them. 2. A batch keeps this order (<see cref="BatchSelection"/>). 3. <see cref="ILogStorage.Append"/> returns when
/// the batch is durable, or throws and stops the store. 4. Only then are the messages of the batch's tasks sent and
/// their numbers reported.
/// </remarks>
internal sealed class LogWriter : IWorker
{
    private readonly ILogStorage _storage;
    private readonly ITransport _transport;
    private readonly MonotonicClock _clock;
    private readonly long _queueBytesMax;
    private readonly TimeSpan _idleTick;

    private readonly Mailbox<LogItem> _mailbox = new();
    private readonly BatchSelection _selection = new();
    private readonly List<LogItem> _batch = [];
    private readonly List<PersistTask> _tasks = [];
    private readonly List<StoreRecord> _records = [];
    private readonly List<StoreRecord> _refused = [];

    // Rises before and after each round, so it is odd during a round. Only the writer changes it.
    private volatile int _progress;
    private Instant _idleAt = Instant.Never;

    // When to retry a batch that did not fit on the disk. Everything behind it waits.
    private Instant _retryAt = Instant.Zero;

    /// <summary>Creates a writer.</summary>
    public LogWriter(StoreOptions options, ILogStorage storage, ITransport transport, MonotonicClock clock)
    {
        _storage = storage;
        _transport = transport;
        _clock = clock;
        _queueBytesMax = options.LogQueueBytesMax;
        _idleTick = options.HeartbeatInterval;
    }

    /// <inheritdoc/>
    public string Name => "log-writer";

    /// <summary>Bytes of tasks that may still be enqueued; none if 0 or less.</summary>
    public long BudgetBytes => Math.Min(_queueBytesMax - _mailbox.Cost, _storage.BatchBytesMax / 2);

    /// <summary>The used part of the queue's limit. Any thread.</summary>
    public double Usage => (double)_mailbox.Cost / _queueBytesMax;

    /// <summary>
    /// Whether the disk is full. Entries must not be enqueued then, so that terms, votes and markers still fit. Any
    /// thread.
    /// </summary>
    public bool MustSaveSpace => _storage.MustSpareRoom;

    /// <summary>Identifies the round that runs now; 0 if none does. Any thread.</summary>
    public int OpenRound => _progress is var progress && progress % 2 != 0 ? progress : 0;

    /// <summary>Sets the worker handle, before the start.</summary>
    public void Bind(IWorkerHandle handle) => _mailbox.Bind(handle);

    /// <summary>Enqueues a write of a replica, and the target stores of its messages.</summary>
    public void Enqueue(ReplicaHost host, PersistTask task, IReadOnlyList<StoreId> targets) =>
        Post(new LogItem(host, task, targets, _storage.Cost(task)));

    /// <summary>
    /// Enqueues a record, and the component that waits for it; null for none. Any worker may call it.
    /// </summary>
    public void Enqueue(StoreRecord record, IRecordWaiter? waiter) =>
        Post(new LogItem(record, waiter, _storage.Cost(record)));

    /// <inheritdoc/>
    public Instant RunOnce()
    {
        _progress = unchecked(_progress + 1);
        var due = WriteBatch();
        _progress = unchecked(_progress + 1);
        return due;
    }

    private Instant WriteBatch()
    {
        if (_batch.Count == 0)
        {
            _mailbox.TakeSome(_batch, _selection.Begin(_clock.Now, _storage.BatchBytesMax));
        }
        else if (_clock.Now < _retryAt)
        {
            return _retryAt;
        }

        if (_batch.Count == 0)
        {
            return MarkIdle();
        }

        Sort();
        if (!TryAppend())
        {
            _retryAt = _clock.Now.After(_idleTick);
            return _retryAt;
        }

        foreach (var item in _batch)
        {
            Finish(item);
        }

        _transport.Flush();
        _batch.Clear();
        _idleAt = _clock.Now.After(_idleTick);
        return _mailbox.IsEmpty ? _idleAt : Instant.Zero;
    }

    /// <summary>
    /// Returns false if the disk is full: nothing was written, no message is sent, and the batch is retried.
    /// </summary>
    private bool TryAppend()
    {
        if (_tasks.Count + _records.Count == 0)
        {
            return true;
        }

        try
        {
            _storage.Append(
                System.Runtime.InteropServices.CollectionsMarshal.AsSpan(_tasks),
                System.Runtime.InteropServices.CollectionsMarshal.AsSpan(_records));
            return true;
        }
        catch (StorageFullException)
        {
            return false;
        }
    }

    private void Sort()
    {
        _tasks.Clear();
        _records.Clear();
        _refused.Clear();
        var budgetBytes = long.MinValue;
        foreach (var item in _batch)
        {
            if (item.Task is { NeedsWrite: true })
            {
                _tasks.Add(item.Task);
            }
            else if (item.Record is { Kind: StoreRecordKind.BootstrapMark or StoreRecordKind.ReplicaCreated })
            {
                // Read once per batch, because the log visits all of its groups to compute it.
                budgetBytes = budgetBytes == long.MinValue ? _storage.StateRoomBytes : budgetBytes;
                budgetBytes -= _storage.StateCost(item.Record);
                (budgetBytes >= 0 ? _records : _refused).Add(item.Record);
            }
            else if (item.Record is not null)
            {
                _records.Add(item.Record);
            }
        }
    }

    private void Post(LogItem item) => _mailbox.Post(item, item.Cost);

    private void Finish(LogItem item)
    {
        if (item.Record is not null)
        {
            if (_refused.Exists(refused => ReferenceEquals(refused, item.Record)))
            {
                item.Waiter?.RecordRefused(
                    item.Record,
                    $"the log has no capacity for group {item.Record.Group}: the data of all groups that every "
                    + "segment repeats has reached its limit. Use larger segments for more groups (GroupsMax of an "
                    + "embedded store)");
            }
            else
            {
                item.Waiter?.RecordDurable(item.Record);
            }

            return;
        }

        Invariant.Holds(item.Task is not null && item.Host is not null && item.Targets is not null);
        Invariant.Holds(item.Targets.Count == item.Task.AfterPersist.Count);
        for (var i = 0; i < item.Targets.Count; i++)
        {
            if (item.Targets[i].Value > 0)
            {
                _transport.Enqueue(item.Targets[i], StoreMessage.Of(item.Task.AfterPersist[i]));
            }
        }

        item.Host.Mailbox.Complete(
            item.Host.Slot, item.Task.Number, static (slot, number) => slot.Persisted(number));
    }

    /// <summary>
    /// After an idle interval, writes a marker that the last batch is synced, so that damage to it is distinguished
    /// from a torn write.
    /// </summary>
    private Instant MarkIdle()
    {
        if (_idleAt == Instant.Never)
        {
            return Instant.Never;
        }

        if (_clock.Now < _idleAt)
        {
            return _idleAt;
        }

        _idleAt = Instant.Never;
        _storage.MarkIdle();
        return Instant.Never;
    }
}
