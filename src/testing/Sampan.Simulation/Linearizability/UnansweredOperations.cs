using Sampan.Base;

namespace Sampan.Linearizability;

/// <summary>
/// The operations of one partition. Before the search, the model uses this to state what follows for the unanswered
/// ones. Each unanswered operation doubles the search in the worst case, so a correct rule saves much time.
/// </summary>
/// <typeparam name="TInput">The type of requests.</typeparam>
/// <typeparam name="TOutput">The type of answers.</typeparam>
internal sealed class UnansweredOperations<TInput, TOutput>
    where TInput : notnull
{
    private readonly Operation<TInput, TOutput>[] _operations;

    internal UnansweredOperations(Operation<TInput, TOutput>[] operations)
    {
        _operations = operations;
        IsDropped = new bool[operations.Length];
        CompleteByPositions = new long[operations.Length];
        Array.Fill(CompleteByPositions, long.MaxValue);
    }

    /// <summary>
    /// Answered and unanswered operations in the order of their invocations, without failed ones and unanswered reads.
    /// </summary>
    public IReadOnlyList<Operation<TInput, TOutput>> Operations => _operations;

    internal bool[] IsDropped { get; }

    internal long[] CompleteByPositions { get; }

    /// <summary>
    /// Ignores an unanswered operation. This is correct if every legal order stays legal without it, so if no answer
    /// and no other kept unanswered operation depends on it.
    /// </summary>
    public void Drop(int index)
    {
        Invariant.Holds(!_operations[index].IsAnswered);
        IsDropped[index] = true;
    }

    /// <summary>
    /// Replaces the input of an unanswered operation. Operations with equal inputs are searched as one. This is correct
    /// if the two inputs are interchangeable in every legal order.
    /// </summary>
    public void Replace(int index, TInput input)
    {
        Invariant.Holds(!_operations[index].IsAnswered);
        _operations[index] = _operations[index] with { Input = input };
    }

    /// <summary>
    /// States that an unanswered operation took effect before the event at <paramref name="position"/>, the return of
    /// an operation that saw its effect. This is correct if no other operation can have had this effect.
    /// </summary>
    public void CompleteBy(int index, long position)
    {
        Invariant.Holds(!_operations[index].IsAnswered);
        CompleteByPositions[index] = Math.Min(CompleteByPositions[index], position);
    }
}
