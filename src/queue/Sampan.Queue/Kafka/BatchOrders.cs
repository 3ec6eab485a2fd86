namespace Sampan.Queue.Kafka;

/// <summary>Limits the entries of the <see cref="BatchOrder"/>s of all connections together. Any thread.</summary>
internal sealed class BatchOrders(long entriesMax)
{
    private readonly Dictionary<BatchOrder, string> _hosts = [];
    private long _count;
    private long _addedSinceCleanup;

    /// <summary>Guards the fields of this object and of all its orders.</summary>
    public Lock Gate { get; } = new();

    /// <summary>The limit.</summary>
    public long EntriesMax => entriesMax;

    /// <summary>Creates the order of a connection from this IP address.</summary>
    public BatchOrder Open(string host, TimeProvider time)
    {
        var order = new BatchOrder(time, this);
        lock (Gate)
        {
            _hosts.Add(order, host);
        }

        return order;
    }

    /// <summary>Removes the entries of a connection, which cannot send further batches.</summary>
    public void Close(BatchOrder order)
    {
        lock (Gate)
        {
            _hosts.Remove(order);
            _count -= order.Count;
            order.Close();
        }
    }

    /// <summary>Returns the number of entries, and the IP address of the connection with most.</summary>
    public (long Count, string? Host) GetUse()
    {
        lock (Gate)
        {
            return (_count, _count == 0 ? null : _hosts.MaxBy(pair => pair.Key.Count).Value);
        }
    }

    /// <summary>Counts a change of an order, and makes room. The caller holds <see cref="Gate"/>.</summary>
    public void Add(int count)
    {
        _count += count;
        _addedSinceCleanup += Math.Max(0, count);
        if (_count <= entriesMax / 2 || _addedSinceCleanup < entriesMax / 8)
        {
            return;
        }

        _addedSinceCleanup = 0;
        foreach (var order in _hosts.Keys)
        {
            _count -= order.RemoveStored();
        }

        // The rest of the limit is for the entries until the next cleanup.
        foreach (var order in _hosts.Keys.OrderByDescending(order => order.Count).ToArray()
            .TakeWhile(_ => _count > entriesMax - (entriesMax / 8)))
        {
            Close(order);
        }
    }
}
