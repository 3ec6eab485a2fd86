using System.Collections;
using System.Runtime.InteropServices;
using Sampan.Base;

namespace Sampan.Linearizability;

/// <summary>
/// The operations of all clients in one total order: the order of the calls of <see cref="Invoke"/>,
/// <see cref="Complete"/> and <see cref="Fail"/> is the order of the events. A recorder with several threads must order
/// the events first. It may record an invocation too early or a return too late, which only permits more orders, but
/// never the opposite. Not thread-safe. The history has no limit of its own, so the caller must limit the workload.
/// </summary>
/// <typeparam name="TInput">
/// The type of requests. Unanswered operations with equal inputs are interchangeable.
/// </typeparam>
/// <typeparam name="TOutput">The type of answers.</typeparam>
internal sealed class History<TInput, TOutput> : IReadOnlyList<Operation<TInput, TOutput>>
    where TInput : notnull
{
    private readonly List<Operation<TInput, TOutput>> _operations = [];
    private long _position;

    /// <summary>The number of invoked operations.</summary>
    public int Count => _operations.Count;

    /// <summary>The operations in the order of their invocations. Valid until the next recorded event.</summary>
    public ReadOnlySpan<Operation<TInput, TOutput>> Operations => CollectionsMarshal.AsSpan(_operations);

    /// <inheritdoc/>
    public Operation<TInput, TOutput> this[int index] => _operations[index];

    /// <summary>The operation with this ID.</summary>
    public Operation<TInput, TOutput> this[OperationId id] => _operations[id.Index];

    /// <summary>
    /// Records an invocation. Until <see cref="Complete"/> or <see cref="Fail"/> is called for the returned ID, the
    /// operation is unanswered: it may have taken effect or not.
    /// </summary>
    public OperationId Invoke(int process, TInput input)
    {
        var id = new OperationId(_operations.Count);
        _operations.Add(new Operation<TInput, TOutput>
        {
            Id = id,
            Process = process,
            Input = input,
            InvokePosition = _position++,
        });
        return id;
    }

    /// <summary>Records the answer of an operation, at most once. The operation took effect.</summary>
    public void Complete(OperationId id, TOutput output) => End(id, OperationOutcome.Completed, output);

    /// <summary>Records that an operation ended without effect, at most once. Do not call this in doubt.</summary>
    public void Fail(OperationId id) => End(id, OperationOutcome.Failed, default);

    /// <inheritdoc/>
    public IEnumerator<Operation<TInput, TOutput>> GetEnumerator() => _operations.GetEnumerator();

    /// <inheritdoc/>
    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    private void End(OperationId id, OperationOutcome outcome, TOutput? output)
    {
        ref var operation = ref CollectionsMarshal.AsSpan(_operations)[id.Index];
        Invariant.Holds(operation.Outcome == OperationOutcome.Unknown);
        Invariant.Holds(operation.InvokePosition < _position);
        operation = operation with { Outcome = outcome, Output = output, ReturnPosition = _position++ };
    }
}
