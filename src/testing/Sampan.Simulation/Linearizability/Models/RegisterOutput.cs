namespace Sampan.Linearizability.Models;

/// <summary>The answer of a register.</summary>
/// <typeparam name="TValue">The type of values.</typeparam>
internal readonly record struct RegisterOutput<TValue>
{
    /// <summary>The value that was read.</summary>
    public TValue? Value { get; init; }

    /// <summary>
    /// Whether the swap succeeded. A refused swap did take effect, as a read that found another value. So it is an
    /// answer, not <see cref="OperationOutcome.Failed"/>.
    /// </summary>
    public bool IsSwapped { get; init; }
}
