using Sampan.Records;

namespace Sampan.Running;

/// <summary>
/// The rows for which the signal of a transaction and the timeout of its wait compete, in the application's databases.
/// The methods throw what those throw. Any thread.
/// </summary>
internal interface ISagaWaits
{
    /// <summary>Refuses later signals for the current step. Returns a signal that has committed before.</summary>
    Task<SagaSignal?> TimeOutAsync(SagaEntry saga, CancellationToken stop);

    /// <summary>Refuses later signals for steps that a saga will not reach, because it is undone.</summary>
    Task CloseAsync(SagaEntry saga, IReadOnlyList<string> steps, CancellationToken stop);

    /// <summary>Forgets the decisions about an undone saga, which a new one is about to replace.</summary>
    Task ReopenAsync(string id, SagaRecord start, CancellationToken stop);
}
