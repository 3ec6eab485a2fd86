namespace Sampan.Grpc;

/// <summary>
/// Limits the bytes that calls use: one limit for all calls and one for each connection, so that one client cannot use
/// everything. A larger request than a limit is accepted if nothing else counts towards this limit. Thread-safe.
/// </summary>
internal sealed class ByteBudget
{
    // Guards all fields below; nothing else is locked inside it.
    private readonly Lock _gate = new();
    private readonly Dictionary<string, long> _byConnection = new(StringComparer.Ordinal);
    private readonly LinkedList<Waiter> _waiting = [];
    private long _held;

    /// <summary>The limit for all calls, in bytes.</summary>
    public required long TotalMax { get; init; }

    /// <summary>The limit for the calls of one connection.</summary>
    public required long ConnectionMax { get; init; }

    /// <summary>Reserves bytes. Returns null if a limit would be exceeded.</summary>
    public ByteLease? TryTake(string connection, long bytes)
    {
        lock (_gate)
        {
            return HasCapacity(connection, bytes) ? Take(connection, bytes) : null;
        }
    }

    /// <summary>Reserves bytes even if a limit is exceeded, because they already exist and must be sent.</summary>
    public ByteLease TakeAnyway(string connection, long bytes)
    {
        lock (_gate)
        {
            return Take(connection, bytes);
        }
    }

    /// <summary>Reserves bytes, and waits until the limits allow it.</summary>
    public async ValueTask<ByteLease> TakeAsync(string connection, long bytes, CancellationToken cancellation)
    {
        LinkedListNode<Waiter> node;

        lock (_gate)
        {
            if (HasCapacity(connection, bytes))
            {
                return Take(connection, bytes);
            }

            node = _waiting.AddLast(new Waiter(connection, bytes));
        }

        try
        {
            await node.Value.Granted.Task.WaitAsync(cancellation).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            GiveUp(node);
            throw;
        }

        return node.Value.Lease ?? throw new InvalidOperationException("bytes were reserved without a lease");
    }

    internal bool TryGrow(string connection, long bytes)
    {
        lock (_gate)
        {
            var hasCapacity = HasCapacity(connection, bytes);
            if (hasCapacity)
            {
                Add(connection, bytes);
            }

            return hasCapacity;
        }
    }

    internal void Return(string connection, long bytes)
    {
        lock (_gate)
        {
            _held -= bytes;
            var left = _byConnection[connection] - bytes;
            if (left == 0)
            {
                _byConnection.Remove(connection);
            }
            else
            {
                _byConnection[connection] = left;
            }

            for (var node = _waiting.First; node is not null;)
            {
                var next = node.Next;
                var waiter = node.Value;
                if (HasCapacity(waiter.Connection, waiter.Bytes))
                {
                    _waiting.Remove(node);
                    waiter.Lease = Take(waiter.Connection, waiter.Bytes);
                    waiter.Granted.SetResult();
                }

                node = next;
            }
        }
    }

    private bool HasCapacity(string connection, long bytes)
    {
        var ofConnection = _byConnection.GetValueOrDefault(connection);
        return (_held == 0 || bytes <= TotalMax - _held)
            && (ofConnection == 0 || bytes <= ConnectionMax - ofConnection);
    }

    private ByteLease Take(string connection, long bytes)
    {
        Add(connection, bytes);
        return new ByteLease(this, connection, bytes);
    }

    private void Add(string connection, long bytes)
    {
        _held += bytes;
        _byConnection[connection] = _byConnection.GetValueOrDefault(connection) + bytes;
    }

    private void GiveUp(LinkedListNode<Waiter> node)
    {
        // If the bytes were reserved in the meantime, the node is no longer in the list.
        lock (_gate)
        {
            if (node.List is not null)
            {
                _waiting.Remove(node);
                return;
            }
        }

        node.Value.Lease?.Dispose();
    }

    private sealed class Waiter(string connection, long bytes)
    {
        public string Connection { get; } = connection;

        public long Bytes { get; } = bytes;

        public ByteLease? Lease { get; set; }

        public TaskCompletionSource Granted { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
