using System.Diagnostics;
using Sampan.Connections;
using Sampan.Persistence;

namespace Sampan.Running;

/// <summary>What all sagas of a process share.</summary>
/// <param name="Root">The beginning of the application's keys.</param>
/// <param name="Storage">The key-value store.</param>
/// <param name="Cluster">The etcd keys.</param>
/// <param name="Time">The clock of the process.</param>
internal sealed record SagaEnvironment(string Root, ISagaStorage Storage, ISagaCluster Cluster, TimeProvider Time)
{
    /// <summary>How long a claim lasts unless its owner renews it.</summary>
    public TimeSpan ClaimTime { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>Gets the wrong records; null if nothing does.</summary>
    public RecordWarnings? Warnings { get; init; }

    /// <summary>The source of the spans of steps; null if they have none.</summary>
    public ActivitySource? Activities { get; init; }

    /// <summary>The metrics; null if there are none.</summary>
    public SagaMetrics? Metrics { get; init; }

    /// <summary>What a caller does instead of waiting for a change. A test with virtual time moves its clock.</summary>
    public Func<CancellationToken, Task>? SkipTimeAsync { get; init; }

    /// <summary>Returns the environment of an application with a cluster.</summary>
    public static SagaEnvironment Of(EtcdConnection cluster, ISagaStorage storage) =>
        new(cluster.Root, storage, new ConnectedCluster(cluster), cluster.Time)
        {
            ClaimTime = cluster.Options.SessionTtl,
            Warnings = cluster.Warnings,
            Activities = cluster.Activities,
            Metrics = new SagaMetrics(cluster.Meter),
        };
}
