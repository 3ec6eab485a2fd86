namespace Sampan.Linearizability.Transactions;

/// <summary>Kinds of anomalies, with the names of Adya (1999) and of Kingsbury and Alvaro (2020).</summary>
internal enum AnomalyKind
{
    /// <summary>A cycle of write dependencies only: the writes of transactions are interleaved.</summary>
    G0,

    /// <summary>A read of a value that a failed transaction wrote.</summary>
    G1a,

    /// <summary>A read of a value that its transaction later overwrote.</summary>
    G1b,

    /// <summary>A cycle of write and read dependencies: transactions see each other's writes.</summary>
    G1c,

    /// <summary>A cycle with exactly one anti-dependency, as in a lost update or a read skew.</summary>
    GSingle,

    /// <summary>A cycle with several anti-dependencies, none of them adjacent.</summary>
    GNonadjacent,

    /// <summary>A cycle with adjacent anti-dependencies, as in a write skew.</summary>
    G2,

    /// <summary>A transaction does not see its own writes, or two of its reads disagree.</summary>
    Internal,

    /// <summary>Two reads of a list where neither is a prefix of the other.</summary>
    IncompatibleOrder,

    /// <summary>A list contains an element twice.</summary>
    DuplicateElement,

    /// <summary>A read of a value that no transaction wrote.</summary>
    GarbageRead,
}
