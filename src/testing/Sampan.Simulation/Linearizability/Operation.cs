namespace Sampan.Linearizability;

/// <summary>
/// One operation of a <see cref="History{TInput, TOutput}"/>: client, request, interval and answer. Positions count the
/// events of the history, invocations and returns together. Two operations are concurrent if and only if their
/// intervals overlap. Positions are not a time.
/// </summary>
/// <typeparam name="TInput">The type of requests.</typeparam>
/// <typeparam name="TOutput">The type of answers.</typeparam>
internal readonly record struct Operation<TInput, TOutput>
{
    /// <summary>Its position among the invocations of the history.</summary>
    public required OperationId Id { get; init; }

    /// <summary>
    /// The client. A process of a workload runs one operation at a time, but the checkers do not depend on it.
    /// </summary>
    public required int Process { get; init; }

    /// <summary>The request.</summary>
    public required TInput Input { get; init; }

    /// <summary>The answer; the default value if <see cref="IsAnswered"/> is false.</summary>
    public TOutput? Output { get; init; }

    /// <summary>What is known about its end.</summary>
    public OperationOutcome Outcome { get; init; }

    /// <summary>The position of its invocation.</summary>
    public required long InvokePosition { get; init; }

    /// <summary>The position of its answer or failure; <see cref="long.MaxValue"/> if there is none.</summary>
    public long ReturnPosition { get; init; } = long.MaxValue;

    /// <summary>Creates an unanswered operation.</summary>
    public Operation()
    {
    }

    /// <summary>Whether <see cref="Output"/> is an answer, which the model must reproduce.</summary>
    public bool IsAnswered => Outcome == OperationOutcome.Completed;
}
