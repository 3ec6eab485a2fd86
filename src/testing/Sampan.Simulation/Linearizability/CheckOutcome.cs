namespace Sampan.Linearizability;

/// <summary>The result of a check.</summary>
internal enum CheckOutcome
{
    /// <summary>
    /// A limit was reached before there was a result. Tests should count this as a failure of their design.
    /// </summary>
    Unknown,

    /// <summary>An order of the operations explains all answers and respects real time.</summary>
    Linearizable,

    /// <summary>No such order exists.</summary>
    NotLinearizable,
}
