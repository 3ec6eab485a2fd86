namespace Sampan.Transactional;

/// <summary>One run of transactional code in the key-value store. Any thread.</summary>
internal sealed class KeyAttempt(KeyTransaction keys, KeyOrders orders) : RunningTransaction
{
    // Guards the fields below, and keeps the code from ending while it adds something.
    private readonly Lock _gate = new();
    private readonly List<Action> _afterCommit = [];
    private readonly List<Bytes> _orderKeys = [];
    private readonly Dictionary<(string Topic, string Id, string? Type), byte[]?> _values = [];

    /// <summary>The transaction.</summary>
    public KeyTransaction Keys => keys;

    /// <summary>Whether the transaction is in the store where <see cref="KeyOrders"/> looks for orders.</summary>
    public required bool AcceptsOrders { get; init; }

    /// <inheritdoc/>
    public override Task<bool> TryAddAsync(SagaOrder order) => TryRunAsync(() =>
    {
        if (!AcceptsOrders)
        {
            throw new InvalidOperationException(
                $"Only the store of AddTransactions can start or signal the saga {order.Name}, but this transaction "
                + "is in the store of WithStore. Send a message whose handler does it.");
        }

        if (orders.Record is { } record)
        {
            _afterCommit.Add(() => record(order));
            return;
        }

        _orderKeys.Add(orders.Write(keys, order));
    });

    /// <summary>Like <see cref="TryAddAsync(SagaOrder)"/>, for an operation that sends a message.</summary>
    public Task<bool> TryAddAsync(KeyWrite message) => TryRunAsync(() => keys.Write(message));

    /// <summary>Like <see cref="TryAddAsync(SagaOrder)"/>, for a call that follows the commit.</summary>
    public Task<bool> TryAddAsync(Action afterCommit) => TryRunAsync(() => _afterCommit.Add(afterCommit));

    /// <summary>Notes the value of a message with an ID. Returns false if the ID already has another value.</summary>
    public bool TryClaimId((string Topic, string Id, string? Type) message, byte[]? value)
    {
        lock (_gate)
        {
            return _values.TryAdd(message, value) || _values[message].AsSpan().SequenceEqual(value);
        }
    }

    /// <summary>Accepts nothing further.</summary>
    public void Seal()
    {
        lock (_gate)
        {
            Close();
        }
    }

    /// <summary>Notes the outcome, and begins what follows a commit.</summary>
    public void Finish(bool hasCommitted)
    {
        Seal();
        if (hasCommitted)
        {
            _afterCommit.ForEach(call => call());
            orders.Begin(_orderKeys);
        }

        End(hasCommitted);
    }

    private async Task<bool> TryRunAsync(Action add)
    {
        lock (_gate)
        {
            if (IsOpen)
            {
                add();
                return true;
            }
        }

        await RequireCommitAsync().ConfigureAwait(false);
        return false;
    }
}
