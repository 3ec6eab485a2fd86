using Microsoft.Extensions.Logging;
using Sampan.Records;

namespace Sampan.Running;

/// <summary>What all sagas with one name share in a process.</summary>
/// <param name="Keys">The keys.</param>
/// <param name="Cluster">The requests to the cluster.</param>
/// <param name="Calls">The code of the steps.</param>
/// <param name="TimeLimit">How long a saga tries to execute its steps.</param>
/// <param name="KeepResults">How long results are kept.</param>
/// <param name="Time">The clock.</param>
/// <param name="Logger">The log.</param>
/// <param name="Metrics">The metrics; null if there are none.</param>
internal sealed record SagaContext(
    SagaKeys Keys,
    ISagaCluster Cluster,
    ISagaCalls Calls,
    TimeSpan TimeLimit,
    TimeSpan KeepResults,
    TimeProvider Time,
    ILogger Logger,
    SagaMetrics? Metrics = null)
{
    /// <summary>How long one call can take, unless the program or the saga has another limit.</summary>
    public static TimeSpan DefaultCallLimit { get; } = TimeSpan.FromSeconds(30);

    /// <summary>How long results are kept if the caller has chosen the ID; null if as long as the others.</summary>
    public TimeSpan? KeepChosenIds { get; init; }

    /// <summary>How waiting sagas continue. The simulator has one thread, which runs them too.</summary>
    public TaskCreationOptions Continuations { get; init; } = TaskCreationOptions.RunContinuationsAsynchronously;

    /// <summary>Returns what callers see of a record.</summary>
    public SagaResult ResultOf(string id, SagaRecord record) =>
        new(record.Id ?? id, record.ShownState, record.Reason ?? record.Error)
        {
            WaitingFor = record.WaitingFor,
            Results = SagaResults.Of(record.Results, Calls.Json),
        };

    /// <summary>Returns what callers see of an ended saga.</summary>
    public SagaResult ResultOf(string id, EndedSaga ended) =>
        new(ended.Id ?? id, ended.State, ended.Reason) { Results = SagaResults.Of(ended.Results, Calls.Json) };
}
