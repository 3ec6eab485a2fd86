namespace Sampan.Linearizability.Transactions;

/// <summary>Consistency levels of transactions. Each level includes the previous ones.</summary>
internal enum ConsistencyLevel
{
    /// <summary>Writes of transactions are not interleaved (no G0).</summary>
    ReadUncommitted,

    /// <summary>In addition, transactions read only final values of committed transactions (no G1).</summary>
    ReadCommitted,

    /// <summary>
    /// In addition, there is no cycle whose anti-dependencies are all non-adjacent (no G-single, no G-nonadjacent).
    /// </summary>
    SnapshotIsolation,

    /// <summary>In addition, one order of all transactions exists (no G2).</summary>
    Serializable,

    /// <summary>In addition, this order respects the order of each process.</summary>
    StrongSessionSerializable,

    /// <summary>In addition, this order respects real time.</summary>
    StrictSerializable,
}
