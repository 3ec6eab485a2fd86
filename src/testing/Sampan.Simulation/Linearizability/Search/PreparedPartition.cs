using Sampan.Base;

namespace Sampan.Linearizability.Search;

/// <summary>
/// One partition, prepared for the search: the operations that an order must contain, with the keys of their events,
/// and the optional ones. Optional operations are grouped into classes of equal inputs and are placed in the order of
/// their invocations. This is sufficient: if an order uses a later one of a class but not an earlier one, it stays
/// legal if the two are swapped.
/// <para>
/// The key of an event is twice its position plus one. So there is a free key directly before each return, for the
/// deadlines of operations that must have taken effect by then.
/// </para>
/// </summary>
internal sealed class PreparedPartition<TInput, TOutput>
    where TInput : notnull
{
    private PreparedPartition(List<Operation<TInput, TOutput>> required, List<long> returnKeys, int optionalCount)
    {
        Required = [.. required];
        ReturnKeys = [.. returnKeys];
        Optional = new Operation<TInput, TOutput>[optionalCount];
        CallKeys = Array.ConvertAll(Required, operation => KeyOf(operation.InvokePosition));
        IsReadOnly = new bool[Required.Length];
        ClassStarts = [0];
    }

    /// <summary>Operations that every order contains, sorted by invocation.</summary>
    public Operation<TInput, TOutput>[] Required { get; }

    /// <summary>The keys of their calls.</summary>
    public long[] CallKeys { get; }

    /// <summary>
    /// The keys of their returns: odd for a return of the history, even for a deadline that the model set.
    /// </summary>
    public long[] ReturnKeys { get; }

    /// <summary>Whether each of them changes no state.</summary>
    public bool[] IsReadOnly { get; }

    /// <summary>Operations that an order may contain, sorted by class.</summary>
    public Operation<TInput, TOutput>[] Optional { get; }

    /// <summary>The start of each class in <see cref="Optional"/>, and the end of the last one.</summary>
    public int[] ClassStarts { get; private set; }

    public int ClassCount => ClassStarts.Length - 1;

    public int Count => Required.Length + Optional.Length;

    public static long KeyOf(long position) => (position * 2) + 1;

    /// <summary>
    /// Asks the model which unanswered operations can be dropped or must have taken effect, and sorts the rest.
    /// </summary>
    /// <param name="model">The model.</param>
    /// <param name="operations">The partition's operations by invocation, without failed ones.</param>
    public static PreparedPartition<TInput, TOutput> Build<TState>(
        IModel<TState, TInput, TOutput> model,
        IEnumerable<Operation<TInput, TOutput>> operations)
    {
        var asked = new UnansweredOperations<TInput, TOutput>(
            [.. operations.Where(operation => operation.IsAnswered || !model.IsReadOnly(operation))]);
        model.Settle(asked);
        var required = new List<Operation<TInput, TOutput>>();
        var returnKeys = new List<long>();
        var classes = new List<List<Operation<TInput, TOutput>>>();
        var classOf = new Dictionary<TInput, List<Operation<TInput, TOutput>>>();
        for (var i = 0; i < asked.Operations.Count; i++)
        {
            var operation = asked.Operations[i];
            var completeBy = asked.CompleteByPositions[i];
            if (operation.IsAnswered)
            {
                Invariant.Holds(operation.InvokePosition < operation.ReturnPosition);
                required.Add(operation);
                returnKeys.Add(KeyOf(operation.ReturnPosition));
            }
            else if (completeBy < long.MaxValue && completeBy > operation.InvokePosition)
            {
                required.Add(operation);
                returnKeys.Add(completeBy * 2);
            }
            else if (!asked.IsDropped[i])
            {
                if (!classOf.TryGetValue(operation.Input, out var equal))
                {
                    classOf[operation.Input] = equal = [];
                    classes.Add(equal);
                }

                equal.Add(operation);
            }
        }

        var prepared = new PreparedPartition<TInput, TOutput>(required, returnKeys, classes.Sum(equal => equal.Count));
        prepared.Fill(model, classes);
        return prepared;
    }

    private void Fill<TState>(
        IModel<TState, TInput, TOutput> model,
        List<List<Operation<TInput, TOutput>>> classes)
    {
        for (var i = 0; i < Required.Length; i++)
        {
            IsReadOnly[i] = Required[i].IsAnswered && model.IsReadOnly(Required[i]);
        }

        ClassStarts = new int[classes.Count + 1];
        var count = 0;
        for (var c = 0; c < classes.Count; c++)
        {
            ClassStarts[c] = count;
            classes[c].CopyTo(Optional, count);
            count += classes[c].Count;
        }

        ClassStarts[classes.Count] = count;
        Invariant.Holds(count == Optional.Length);
    }
}
