namespace Sampan.Linearizability;

/// <summary>
/// The sequential specification of an object, against which a history is checked. A model is a pure function of its
/// arguments and keeps no state between calls. Its states are immutable.
/// </summary>
/// <typeparam name="TState">
/// The type of states, compared by <see cref="StateComparer"/>. Null may be a state.
/// </typeparam>
/// <typeparam name="TInput">The type of requests.</typeparam>
/// <typeparam name="TOutput">The type of answers.</typeparam>
internal interface IModel<TState, TInput, TOutput>
    where TInput : notnull
{
    /// <summary>The state of each partition before the first operation.</summary>
    TState InitialState { get; }

    /// <summary>Equality and hash of states. Equal states must allow the same operations from then on.</summary>
    IEqualityComparer<TState> StateComparer => EqualityComparer<TState>.Default;

    /// <summary>
    /// Executes an operation. Returns false if it is impossible in this state with its output. If
    /// <see cref="Operation{TInput, TOutput}.IsAnswered"/> is false, any output is possible. The model may then return
    /// false if the operation would change nothing, because it is optional.
    /// </summary>
    bool TryStep(TState state, in Operation<TInput, TOutput> operation, out TState next);

    /// <summary>
    /// Whether the operation, with its output, changes no state in which it is possible. The search then places it as
    /// soon as possible, without alternatives, and ignores it if it was not answered. False is always correct.
    /// </summary>
    bool IsReadOnly(in Operation<TInput, TOutput> operation) => false;

    /// <summary>
    /// The independent part of the object that the operation accesses; null for the whole object. If the parts are
    /// independent, a history is linearizable if and only if the history of each part is (Herlihy and Wing 1990,
    /// theorem 1; Horn and Kroening 2015, P-compositionality).
    /// </summary>
    string? PartitionOf(TInput input) => null;

    /// <summary>
    /// Called once per partition before the search. The model can state what it knows about unanswered operations. The
    /// default states nothing, which is always correct.
    /// </summary>
    void Settle(UnansweredOperations<TInput, TOutput> partition)
    {
    }

    /// <summary>The approximate size of a state. It counts towards the memory limit of a check.</summary>
    int SizeBytesOf(TState state) => 16;

    /// <summary>Describes a state in reports.</summary>
    string DescribeState(TState state) => state?.ToString() ?? "nil";

    /// <summary>Describes an operation in reports, without its process and positions.</summary>
    string Describe(in Operation<TInput, TOutput> operation) =>
        operation.IsAnswered ? $"{operation.Input} -> {operation.Output}" : $"{operation.Input} -> ?";
}
