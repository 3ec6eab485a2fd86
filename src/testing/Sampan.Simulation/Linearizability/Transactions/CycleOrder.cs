namespace Sampan.Linearizability.Transactions;

/// <summary>The order that a cycle depends on, in addition to what transactions read and wrote.</summary>
internal enum CycleOrder
{
    /// <summary>No other order.</summary>
    Data,

    /// <summary>The order in which a process ran its transactions.</summary>
    Process,

    /// <summary>Real time: one transaction returned before another one was invoked.</summary>
    RealTime,
}
