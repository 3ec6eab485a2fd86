using Microsoft.Extensions.Logging;
using Quartz.Extensibility;
using Sampan.Claims;
using Sampan.Connections;
using Sampan.JobStorage;

namespace Sampan.Jobs;

/// <summary>What a store needs of its scheduler.</summary>
internal sealed record SchedulerServices
{
    /// <summary>The name of the scheduler. All instances with this name share its jobs.</summary>
    public required string Name { get; init; }

    /// <summary>The start of the scheduler.</summary>
    public required SchedulerStart Start { get; init; }

    /// <summary>Claims the name of the scheduler for the user of the application.</summary>
    public required NameClaims Claims { get; init; }

    /// <summary>Wakes the scheduler and notifies its listeners.</summary>
    public required ISchedulerSignaler Signaler { get; init; }

    /// <summary>The clock by which triggers fire.</summary>
    public required TimeProvider Time { get; init; }

    /// <summary>Quartz's format.</summary>
    public required QuartzJson Json { get; init; }

    /// <summary>Interrupts the running job with an ID. Returns false if it does not run.</summary>
    public required Func<string, ValueTask<bool>> Interrupt { get; init; }

    /// <summary>When this instance may work; null: always.</summary>
    public required InstanceLifetime? Lifetime { get; init; }

    /// <summary>The log.</summary>
    public required ILogger Logger { get; init; }

    /// <summary>The name of the application; null if it has no host.</summary>
    public required string? Application { get; init; }

    /// <summary>The tenant of the calling code.</summary>
    public required CurrentTenant Tenants { get; init; }

    /// <summary>The threads that run jobs.</summary>
    public required IThreadPool Threads { get; init; }
}
