using System.Data;
using Sampan.Inbox;

namespace Sampan.Transactional;

/// <summary>The code of one handler call, step or request.</summary>
/// <param name="call">What the inbox records; null for a request, which has no duplicates.</param>
/// <param name="isolation">The level that the application has stated for this code, if any.</param>
/// <param name="code">Constructs the classes of the application, and calls them. It runs once for each attempt.</param>
internal sealed class UnitOfWork(
    InboxCall? call, IsolationLevel isolation, Func<AttemptScope, CancellationToken, Task<WorkResult>> code)
{
    /// <summary>What the inbox records; null for a request.</summary>
    public InboxCall? Call => call;

    /// <summary>Names the code. Its calls wait in one line, so that their conflicts do not delay other code.</summary>
    public required string Name { get; init; }

    /// <summary>The stated level, or <see cref="IsolationLevel.Unspecified"/>.</summary>
    public IsolationLevel Isolation => isolation;

    /// <summary>The services of the request or the job that has begun the work; null in a handler or a saga.</summary>
    public IServiceProvider? Caller { get; init; }

    /// <summary>The key-value store; null for that of <c>AddTransactions</c>.</summary>
    public KeyValueStore? Store { get; init; }

    /// <summary>The beginning of the inbox's keys; null for that of <c>AddTransactions</c>.</summary>
    public string? InboxPrefix { get; init; }

    /// <summary>
    /// Gets the inbox before it is used, and throws if other code has used it for the call. Null if the call has no
    /// other code.
    /// </summary>
    public Action<InboxPlace>? Claim { get; init; }

    /// <summary>Runs the code once.</summary>
    public Task<WorkResult> RunAsync(AttemptScope scope, CancellationToken stop) => code(scope, stop);
}
