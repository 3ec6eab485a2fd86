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
    /// <summary>The size of the open messages of a full partition. Below it, a busy key delays no other.</summary>
    public const int BytesMax = 8 << 20;

    // About what the objects and tasks of a waiting message need.
    private const int OverheadBytes = 1024;

    // Guards all other fields, and signals the end of each delivery.
    private readonly object _gate = new();
    private readonly CancellationTokenSource _leaving = new();
    private readonly LinkedList<Position> _open = [];
    private readonly Dictionary<string, Task<bool>> _lastOfKey = new(StringComparer.Ordinal);
    private long _bytes;
    private Position? _end;
    private int _running;

    /// <summary>The position before which all messages are done; null before the first message.</summary>
    public Position? Done
    {
        get
        {
            lock (_gate)
            {
                return _open.First?.Value ?? _end;
            }
        }
    }

    /// <summary>The memory that the open messages need.</summary>
    public long OpenBytes
    {
        get
        {
            lock (_gate)
            {
                return _bytes;
            }
        }
    }

    /// <summary>Begins the delivery of the next message.</summary>
    public void Add(ConsumeResult<byte[]?, byte[]?> received)
    {
        var key = received.Message.Key is { } bytes ? Convert.ToBase64String(bytes) : null;
        var done = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        LinkedListNode<Position> entry;
        Task<bool>? previous = null;
        lock (_gate)
        {
            entry = _open.AddLast(Position.Of(received.TopicPartitionOffset));
            _end = entry.Value with { Offset = entry.Value.Offset + 1 };
            _bytes += SizeOf(received);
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
                    _bytes -= SizeOf(received);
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

    private static long SizeOf(ConsumeResult<byte[]?, byte[]?> received) => OverheadBytes
        + MessageHeaders.SizeOf(received.Message)
        + (received.Message.Headers?.Sum(header => header.Key.Length + (header.GetValueBytes()?.Length ?? 0)) ?? 0);
}
