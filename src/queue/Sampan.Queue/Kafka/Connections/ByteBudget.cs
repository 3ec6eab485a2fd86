using Sampan.Base;

namespace Sampan.Queue.Kafka.Connections;

/// <summary>Limits the memory of many callers, which wait in the order in which they came. Any thread.</summary>
internal sealed class ByteBudget(long limitBytes)
{
    // Guards the fields below. No other lock is taken while it is held.
    private readonly Lock _gate = new();
    private readonly LinkedList<(long Bytes, TaskCompletionSource Granted)> _waiting = [];
    private long _takenBytes;

    /// <summary>The arrays for callers that have taken megabytes.</summary>
    public LargeArrays Arrays { get; } = new();

    /// <summary>Whether a caller waits.</summary>
    public bool HasWaiters
    {
        get
        {
            lock (_gate)
            {
                return _waiting.Count > 0;
            }
        }
    }

    /// <summary>
    /// What a caller should take at most if it can choose. Such callers together leave half of the limit free, however
    /// long they keep their bytes.
    /// </summary>
    public long ShareBytes
    {
        get
        {
            lock (_gate)
            {
                return Math.Max(0, (limitBytes / 2) - _takenBytes) / 2;
            }
        }
    }

    /// <summary>Waits until the bytes fit. More than the limit fits when nothing else is taken.</summary>
    public async ValueTask TakeAsync(long bytes, CancellationToken cancellation)
    {
        LinkedListNode<(long Bytes, TaskCompletionSource Granted)> waiter;
        lock (_gate)
        {
            if (_waiting.Count == 0 && Fits(bytes))
            {
                _takenBytes += bytes;
                return;
            }

            waiter = _waiting.AddLast((bytes, new(TaskCreationOptions.RunContinuationsAsynchronously)));
        }

        try
        {
            await waiter.Value.Granted.Task.WaitAsync(cancellation).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            bool wasGranted;
            lock (_gate)
            {
                wasGranted = waiter.List is null;
                waiter.List?.Remove(waiter);
            }

            Return(wasGranted ? bytes : 0);
            throw;
        }
    }

    /// <summary>Returns bytes that were taken.</summary>
    public void Return(long bytes)
    {
        lock (_gate)
        {
            _takenBytes -= bytes;
            Invariant.Holds(_takenBytes >= 0);
            while (_waiting.First is { } next && Fits(next.Value.Bytes))
            {
                _waiting.RemoveFirst();
                _takenBytes += next.Value.Bytes;
                next.Value.Granted.SetResult();
            }
        }
    }

    private bool Fits(long bytes) => _takenBytes == 0 || _takenBytes + bytes <= limitBytes;
}
