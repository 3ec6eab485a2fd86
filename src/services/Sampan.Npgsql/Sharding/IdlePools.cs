namespace Sampan.Sharding;

/// <summary>
/// The pools of one server that have connections, none of them in use. The lock of <see cref="ShardPools"/> guards it.
/// </summary>
internal sealed class IdlePools
{
    private readonly LinkedList<ShardPool> _oldestFirst = new();

    // Invariant: the sum of the sizes of these pools.
    private int _connections;

    /// <summary>How many connections these pools keep, unless the map sets a limit.</summary>
    public int DefaultLimit { get; private set; } = int.MaxValue;

    /// <summary>
    /// Limits these pools to a quarter of the server's connections, and to less if another quarter would not stay free.
    /// So the idle pools of many instances do not fill the server together.
    /// </summary>
    public void Observe(DatabaseFacts facts)
    {
        // The connection that has asked is about to become idle.
        var (quarter, others) = (facts.ConnectionsMax / 4, facts.Connections - _connections - 1);
        DefaultLimit = Math.Clamp(facts.ConnectionsMax - quarter - others, 0, quarter);
    }

    /// <summary>Adds a pool whose last request has ended.</summary>
    public void Add(ShardPool pool)
    {
        _oldestFirst.AddLast(pool.Node);
        _connections += pool.Size;
    }

    /// <summary>Removes a pool, if it is here.</summary>
    public void Remove(ShardPool pool)
    {
        if (pool.Node.List is not null)
        {
            _oldestFirst.Remove(pool.Node);
            _connections -= pool.Size;
        }
    }

    /// <summary>
    /// Removes the oldest pools until the others are within the limit. Returns those that the caller must empty, or
    /// null if there are none.
    /// </summary>
    public List<ShardPool>? Trim(int connectionsMax, ShardPool? kept)
    {
        List<ShardPool>? removed = null;
        while (_connections > connectionsMax && _oldestFirst.First?.Value is { } oldest && oldest != kept)
        {
            Remove(oldest);
            oldest.Size = 0;
            (removed ??= []).Add(oldest);
        }

        return removed;
    }
}
