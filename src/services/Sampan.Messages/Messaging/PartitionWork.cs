using Confluent.Kafka;

namespace Sampan.Messaging;

/// <summary>
/// The messages of one partition that are not done yet. Messages with the same key are delivered one after the other.
/// The consumer's thread calls the methods, and deliveries end on any thread.
/// </summary>
/// <param name="deliver">Completes when a message is done. It is canceled if the message is abandoned.</param>
internal sealed class PartitionWork(Func<ConsumeResult<byte[]?, byte[]?>, CancellationToken, Task> deliver)
    : IDisposable
{
    /// <summary>With this many open messages, the partition is full.</summary>
    public const int MessagesMax = 512;

    private const int BytesMax = 8 << 20;

    // Guards all other fields, and signals the end of each delivery.
    private readonly object _gate = new();
    private readonly CancellationTokenSource _leaving = new();
    private readonly LinkedList<long> _open = [];
    private readonly Dictionary<string, Task<bool>> _lastOfKey = new(StringComparer.Ordinal);
    private long _bytes;
    private long? _endOffset;
    private int _running;

    /// <summary>The offset below which all messages are done; null before the first message.</summary>
    public long? DoneOffset
    {
        get
        {
            lock (_gate)
            {
                return _open.First?.Value ?? _endOffset;
            }
        }
    }

    /// <summary>Begins the delivery of the next message.</summary>
    public void Add(ConsumeResult<byte[]?, byte[]?> received)
    {
        var key = received.Message.Key is { } bytes ? Convert.ToBase64String(bytes) : null;
        var done = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        LinkedListNode<long> entry;
        Task<bool>? previous = null;
        lock (_gate)
        {
            entry = _open.AddLast(received.Offset.Value);
            _endOffset = entry.Value + 1;
            _bytes += MessageHeaders.SizeOf(received.Message);
            _running++;
            if (key is not null)
            {
                previous = _lastOfKey.GetValueOrDefault(key);
                _lastOfKey[key] = done.Task;
            }
        }

        _ = RunAsync();

        async Task RunAsync()
        {
            // If a message is abandoned, the later messages of its key are abandoned too.
            var isDone = (previous is null || await previous.ConfigureAwait(false))
                && await Failures.OfAsync(deliver(received, _leaving.Token)).ConfigureAwait(false) is null;
            lock (_gate)
            {
                if (isDone)
                {
                    _open.Remove(entry);
                    _bytes -= MessageHeaders.SizeOf(received.Message);
                    if (key is not null && _lastOfKey[key] == done.Task)
                    {
                        _lastOfKey.Remove(key);
                    }
                }

                _running--;
                Monitor.PulseAll(_gate);
            }

            done.SetResult(isDone);
        }
    }

    /// <summary>Returns whether the partition can take a message. If it is full, this waits for one delivery.</summary>
    public bool HasSpace(TimeSpan wait)
    {
        lock (_gate)
        {
            return !IsFull() || (wait > TimeSpan.Zero && Monitor.Wait(_gate, wait) && !IsFull());
        }

        bool IsFull() => _open.Count >= MessagesMax || _bytes >= BytesMax;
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

    /// <inheritdoc/>
    public void Dispose() => _leaving.Dispose();
}
