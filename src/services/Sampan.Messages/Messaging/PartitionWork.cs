using System.Runtime.ExceptionServices;
using Confluent.Kafka;
using Sampan.Transactional;

namespace Sampan.Messaging;

/// <summary>
/// The messages of one partition that are not done yet. Messages with the same key are delivered one after the other.
/// Those that wait behind a failed message are dropped when memory is needed, and are read again after the hold.
/// The consumer's thread calls the methods, and deliveries end on any thread.
/// </summary>
/// <param name="deliver">
/// Completes when a message is done, and calls its action if the message keeps its key waiting after a failure. It is
/// canceled if the message is abandoned.
/// </param>
internal sealed class PartitionWork(Func<ConsumeResult<byte[]?, byte[]?>, Action, CancellationToken, Task> deliver)
    : IDisposable
{
    // The budgets do not count keys that have no message in memory. With this limit, a record fits into an etcd key.
    private const int KeysMax = 30_000;

    // Guards all other fields, and signals the end of each delivery.
    private readonly object _gate = new();
    private readonly CancellationTokenSource _leaving = new();
    private readonly Dictionary<long, KeyQueue> _queues = [];
    private readonly PartitionMemory _memory = new();
    private readonly RereadPass _pass = new();
    private ConsumeResult<byte[]?, byte[]?>? _last;
    private Position _end;
    private int _running;
    private Exception? _failure;

    /// <summary>Whether no further message may be added.</summary>
    public bool IsFull
    {
        get
        {
            lock (_gate)
            {
                return _memory.Read.IsFull || HasTooManyKeys;
            }
        }
    }

    private bool HasTooManyKeys => _memory.HoldsTooMany || _queues.Count >= KeysMax;

    /// <summary>Returns how far the partition is.</summary>
    public State GetState()
    {
        lock (_gate)
        {
            return new State(
                _last is null ? null : FindDone(),
                _queues.Values.Any(queue => queue.IsBehind),
                _memory.Read.HasRoom && !HasTooManyKeys,
                _memory.HoldsTooMany,
                _memory.Read.Bytes + _memory.Reread.Bytes + _memory.Held.Bytes);
        }
    }

    /// <summary>Returns the record for the next owner, and the position that may be committed after it.</summary>
    /// <param name="committed">The offset that is committed now.</param>
    public (HoldRecord Record, Position Done) CreateRecord(long committed)
    {
        lock (_gate)
        {
            var last = _last ?? throw new InvalidOperationException("A partition without messages has no record.");
            var done = FindDone();
            var keys = _queues.Values
                .Select(queue => new HoldRecord.OpenKey(queue.Key, (queue.First ?? _end).Offset, queue.EndOffset));
            var record = new HoldRecord(committed, done.Offset, last.Offset.Value, HoldRecord.HashOf(last), [.. keys]);
            return (record, done);
        }
    }

    /// <summary>Continues where the previous owner has stopped, instead of adding a first message.</summary>
    /// <param name="record">The record of that owner.</param>
    /// <param name="last">The message with which the record ends.</param>
    /// <param name="committed">The position of the group.</param>
    public void Continue(HoldRecord record, ConsumeResult<byte[]?, byte[]?> last, Position committed)
    {
        lock (_gate)
        {
            SetLast(last);
            foreach (var (key, firstOffset, endOffset) in record.Keys)
            {
                var first = firstOffset == committed.Offset ? committed : new Position(firstOffset, Epoch: null);
                _queues[key] = new KeyQueue(key, _memory) { Unread = first, EndOffset = endOffset };
            }
        }
    }

    /// <summary>Adds the next message of the consumer.</summary>
    public void Add(ConsumeResult<byte[]?, byte[]?> received)
    {
        var key = HoldRecord.KeyOf(received);
        KeyQueue? queue;
        lock (_gate)
        {
            if (received.Offset.Value < _end.Offset)
            {
                Rewind(Position.Of(received.TopicPartitionOffset));
            }

            SetLast(received);
            if (!_queues.TryGetValue(key, out queue))
            {
                _queues[key] = queue = new KeyQueue(key, _memory);
            }

            // While earlier messages of the key are not in memory, this one is dropped too.
            queue.EndOffset = _end.Offset;
            if (queue.Unread is not null || !queue.Append(received, _memory.Read))
            {
                return;
            }

            _running++;
        }

        _ = RunAsync(queue, received);
    }

    /// <summary>Drops the messages that wait behind failed ones, if other messages need their memory.</summary>
    public void MakeRoom()
    {
        lock (_gate)
        {
            if (_memory.Read.HasRoom && _memory.Reread.HasRoom)
            {
                return;
            }

            foreach (var queue in _queues.Values.Where(queue => queue.IsHeld))
            {
                if (queue.MaybeDropWaiting())
                {
                    _pass.Leave(queue);
                }
            }
        }
    }

    /// <summary>Returns the offset from which <see cref="AddReread"/> needs messages; null if it needs none.</summary>
    public long? PlanReread()
    {
        lock (_gate)
        {
            SettlePass();
            if (_pass.Cursor is not null || (_memory.Reread.HasRoom && !_memory.HoldsTooMany))
            {
                _pass.Plan(_queues.Values);
            }

            return _pass.Cursor?.Offset;
        }
    }

    /// <summary>Takes the next result of the second reader. Returns false if the pass has ended.</summary>
    public bool AddReread(ConsumeResult<byte[]?, byte[]?> received)
    {
        var position = Position.Of(received.TopicPartitionOffset);
        KeyQueue? queue;
        lock (_gate)
        {
            if (!CanReread(position))
            {
                SettlePass();
                _pass.End();
                return false;
            }

            if (received.IsPartitionEOF || position.Offset < _pass.Cursor?.Offset)
            {
                return true;
            }

            queue = _queues.GetValueOrDefault(HoldRecord.KeyOf(received));
            if (!_pass.Pass(position, queue) || queue?.Append(received, _memory.Reread) != true)
            {
                return true;
            }

            _running++;
        }

        _ = RunAsync(queue, received);
        return true;
    }

    /// <summary>Throws the exception of a delivery that has neither completed nor been canceled.</summary>
    public void ThrowIfFailed()
    {
        lock (_gate)
        {
            if (_failure is not null)
            {
                ExceptionDispatchInfo.Throw(_failure);
            }
        }
    }

    /// <summary>Gives up the messages whose calls have not begun.</summary>
    public void Leave() => _leaving.Cancel();

    /// <summary>Waits until each message is done or abandoned.</summary>
    public void Drain()
    {
        lock (_gate)
        {
            while (_running > 0)
            {
                Monitor.Wait(_gate);
            }
        }
    }

    /// <summary>The same with a time limit. Returns whether no delivery is running.</summary>
    public bool Drain(TimeSpan limit, TimeProvider time)
    {
        var begin = time.GetTimestamp();
        lock (_gate)
        {
            while (_running > 0 && limit - time.GetElapsedTime(begin) is { Ticks: > 0 } left)
            {
                Monitor.Wait(_gate, left);
            }

            return _running == 0;
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _leaving.Dispose();

    private Position FindDone() => _queues.Values.MinBy(queue => (queue.First ?? _end).Offset)?.First ?? _end;

    private void SetLast(ConsumeResult<byte[]?, byte[]?> received)
    {
        _last = received;
        _end = new Position(received.Offset.Value + 1, received.LeaderEpoch);
    }

    // After a restore, or in a topic that was created again, the offsets from this position on have other messages.
    private void Rewind(Position position)
    {
        _pass.End();
        foreach (var queue in _queues.Values)
        {
            queue.Rewind(position);
        }
    }

    // The reader has found no message between the cursor and this position. Those from the end on are the consumer's.
    private bool CanReread(Position position)
    {
        if (position.Offset >= _end.Offset)
        {
            _pass.SkipTo(_end);
            return false;
        }

        _pass.SkipTo(position);
        return _pass.Cursor is not null && !_memory.Reread.IsFull && !_memory.HoldsTooMany;
    }

    private void SettlePass()
    {
        foreach (var queue in _pass.Settle())
        {
            queue.DelayedUntil = _end.Offset;
            ForgetIfDone(queue);
        }
    }

    private void ForgetIfDone(KeyQueue queue)
    {
        if (queue.First is null)
        {
            _queues.Remove(queue.Key);
        }
    }

    private async Task RunAsync(KeyQueue queue, ConsumeResult<byte[]?, byte[]?> first)
    {
        Action hold = () => Hold(queue);
        for (var next = first; next is not null;)
        {
            var failure = await Failures.OfAsync(deliver(next, hold, _leaving.Token)).ConfigureAwait(false);
            next = EndDelivery(queue, failure);
        }
    }

    private void Hold(KeyQueue queue)
    {
        lock (_gate)
        {
            queue.Hold();
        }
    }

    // Returns the next message of the key. An abandoned message stays the current one, so its key cannot continue.
    private ConsumeResult<byte[]?, byte[]?>? EndDelivery(KeyQueue queue, Exception? failure)
    {
        lock (_gate)
        {
            if (failure is null)
            {
                if (queue.IsHeld)
                {
                    queue.DelayedUntil = _end.Offset;
                }

                queue.Complete();
                if (queue.Current is { } next)
                {
                    return next;
                }

                ForgetIfDone(queue);
            }
            else if (failure is not OperationCanceledException)
            {
                _failure ??= failure;
            }

            _running--;
            Monitor.PulseAll(_gate);
            return null;
        }
    }

    /// <summary>How far a partition is.</summary>
    /// <param name="Done">The position before which all messages are done; null before the first message.</param>
    /// <param name="IsBehind">Whether a key is held, or has not caught up after a hold.</param>
    /// <param name="HasRoom">Whether a paused partition may continue.</param>
    /// <param name="HoldsTooMany">Whether so many keys are held that the other keys must wait too.</param>
    /// <param name="Bytes">The size of all messages in memory.</param>
    internal readonly record struct State(Position? Done, bool IsBehind, bool HasRoom, bool HoldsTooMany, long Bytes);
}
