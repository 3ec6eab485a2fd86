using Sampan.Base;

namespace Sampan.Queue.Kafka.Connections;

/// <summary>Limits the memory of many callers, which wait in the order in which they came. Any thread.</summary>
internal sealed class ByteBudget(long limitBytes)
{
    // Guards the fields below. No other lock is taken while it is held.
    private readonly Lock _gate = new();
    private readonly LinkedList<Waiter> _waiting = [];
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
    public ValueTask TakeAsync(long bytes, CancellationToken cancellation) => GrowAsync(0, bytes, cancellation);

    /// <summary>Waits until more bytes fit, for a caller that keeps those that it has.</summary>
    /// <remarks>
    /// A caller that has bytes goes before new ones, and gets more if all others together are within the limit:
    /// 1. The total never exceeds the limit by more than the bytes of one caller.
    /// 2. The caller that got bytes last can always get more. So callers do not wait for each other forever.
    /// </remarks>
    public async ValueTask GrowAsync(long heldBytes, long bytes, CancellationToken cancellation)
    {
        LinkedListNode<Waiter> waiter;
        lock (_gate)
        {
            if ((_waiting.Count == 0 || heldBytes > 0) && Fits(heldBytes, bytes))
            {
                _takenBytes += bytes;
                return;
            }

            var added = new Waiter(heldBytes, bytes, new(TaskCreationOptions.RunContinuationsAsynchronously));
            waiter = heldBytes > 0 ? _waiting.AddFirst(added) : _waiting.AddLast(added);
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
            for (var next = _waiting.First; next is { Value: var waiter } node;)
            {
                next = node.Next;
                if (Fits(waiter.HeldBytes, waiter.Bytes))
                {
                    _waiting.Remove(node);
                    _takenBytes += waiter.Bytes;
                    waiter.Granted.SetResult();
                }
                else if (waiter.HeldBytes == 0)
                {
                    return;
                }
            }
        }
    }

    private bool Fits(long heldBytes, long bytes) =>
        heldBytes > 0 ? _takenBytes - heldBytes <= limitBytes : _takenBytes == 0 || _takenBytes + bytes <= limitBytes;

    private readonly record struct Waiter(long HeldBytes, long Bytes, TaskCompletionSource Granted);
}
