namespace Sampan.Linearizability;

/// <summary>The result of a check that searches for violations instead of an order.</summary>
internal enum ConsistencyResult
{
    /// <summary>No violation was found, but a limit was reached or the history shows too little.</summary>
    Unknown,

    /// <summary>No violation was found, and everything was checked.</summary>
    Holds,

    /// <summary>A violation was found and is proven.</summary>
    Violated,
}
