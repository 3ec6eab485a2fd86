namespace Sampan.Linearizability.Models;

/// <summary>
/// Registers with read, write and compare-and-swap. Each key is a partition. If a workload writes each value once, the
/// check is fast.
/// </summary>
/// <typeparam name="TValue">The type of values; a nullable type for registers that start as nil.</typeparam>
internal sealed class RegisterModel<TValue> : IModel<TValue?, RegisterInput<TValue>, RegisterOutput<TValue>>
{
    private static readonly EqualityComparer<TValue?> _values = EqualityComparer<TValue?>.Default;

    /// <summary>Creates registers with this initial value.</summary>
    public RegisterModel(TValue? initialValue = default) => InitialState = initialValue;

    /// <inheritdoc/>
    public TValue? InitialState { get; }

    /// <inheritdoc/>
    public string? PartitionOf(RegisterInput<TValue> input) => input.Key;

    /// <inheritdoc/>
    public bool IsReadOnly(in Operation<RegisterInput<TValue>, RegisterOutput<TValue>> operation) =>
        operation.Input.Action == RegisterAction.Read || IsRefusedSwap(operation);

    /// <inheritdoc/>
    public bool TryStep(
        TValue? state,
        in Operation<RegisterInput<TValue>, RegisterOutput<TValue>> operation,
        out TValue? next)
    {
        next = state;
        switch (operation.Input.Action)
        {
            case RegisterAction.Read:
                return !operation.IsAnswered || _values.Equals(state, operation.Output.Value);
            case RegisterAction.Write:
                next = operation.Input.Value;
                return true;
            default:
                var isEqual = _values.Equals(state, operation.Input.Expected);
                next = isEqual ? operation.Input.Value : state;
                return operation.IsAnswered ? isEqual == operation.Output.IsSwapped : isEqual;
        }
    }

    /// <summary>
    /// Drops unanswered writes if no answer depends on their value, or treats them as equal. If an answer shows the
    /// value of an unanswered write and no other operation wrote it, the write must have taken effect before that
    /// answer.
    /// </summary>
    /// <remarks>
    /// Suppose that no answer needs the value of a write. Then no answered read and no successful swap can be placed
    /// between it and the next write, because they would need its value. So the write can be dropped. A refused swap
    /// can be placed there, and may need the value to differ from the expected one. If there are refused swaps, these
    /// writes are kept. They are interchangeable, except if a refused swap expects the value. Dropping a swap removes a
    /// dependency on its expected value, so the loop repeats.
    /// </remarks>
    public void Settle(UnansweredOperations<RegisterInput<TValue>, RegisterOutput<TValue>> partition)
    {
        ArgumentNullException.ThrowIfNull(partition);
        var uses = new RegisterValueUses<TValue>(partition.Operations, InitialState);
        for (var wasDropped = !uses.HasRefusedSwap; wasDropped;)
        {
            wasDropped = false;
            for (var i = 0; i < partition.Operations.Count; i++)
            {
                var operation = partition.Operations[i];
                if (!operation.IsAnswered && !uses.IsDropped(i) && !uses.IsNeeded(operation.Input.Value))
                {
                    uses.Drop(i);
                    partition.Drop(i);
                    wasDropped = true;
                }
            }
        }

        RegisterInput<TValue>? other = null;
        for (var i = 0; i < partition.Operations.Count; i++)
        {
            var operation = partition.Operations[i];
            if (operation.IsAnswered || uses.IsDropped(i))
            {
                continue;
            }

            if (!uses.IsNeeded(operation.Input.Value) && !uses.IsNamed(operation.Input.Value))
            {
                other ??= operation.Input;
                partition.Replace(i, operation.Input with { Value = other.Value.Value });
            }
            else if (uses.TryGetWitness(operation.Input.Value, out var position))
            {
                partition.CompleteBy(i, position);
            }
        }
    }

    /// <inheritdoc/>
    public string Describe(in Operation<RegisterInput<TValue>, RegisterOutput<TValue>> operation)
    {
        var answer = operation.Input.Action switch
        {
            _ when !operation.IsAnswered => "?",
            RegisterAction.Read => operation.Output.Value?.ToString() ?? "nil",
            RegisterAction.Write => "ok",
            _ => operation.Output.IsSwapped ? "swapped" : "refused",
        };
        return $"{operation.Input} -> {answer}";
    }

    private static bool IsRefusedSwap(in Operation<RegisterInput<TValue>, RegisterOutput<TValue>> operation) =>
        operation.Input.Action == RegisterAction.CompareAndSwap && operation.IsAnswered
        && !operation.Output.IsSwapped;
}
