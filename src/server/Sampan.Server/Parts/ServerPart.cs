using Microsoft.AspNetCore.Http;
using Sampan.Composition;
using Sampan.Grpc;
using Sampan.Regions.Backups;
using Sampan.Server.Endpoints;
using Sampan.Server.Health;

namespace Sampan.Server.Parts;

/// <summary>
/// Something that a member serves, such as the message queue. The server calls these methods in their order, and
/// disposes the part after its jobs have ended, also if the start has failed.
/// </summary>
internal abstract class ServerPart
{
    /// <summary>The groups of the part.</summary>
    public IReadOnlyList<HostedGroup> Groups { get; init; } = [];

    /// <summary>Takes its addresses and checks its files, or throws a <see cref="ServerFailedException"/>.</summary>
    public virtual void Listen(ClientPortTls? tls)
    {
        // Most parts use the client port.
    }

    /// <summary>Builds its services for the client port, after the store has started.</summary>
    public virtual IEnumerable<GrpcServiceDefinition> BuildServices() => [];

    /// <summary>Answers its plain HTTP requests on the client port, and passes the others on.</summary>
    public virtual RequestDelegate Before(RequestDelegate next) => next;

    /// <summary>Starts its listeners, after the client port.</summary>
    public virtual Task StartAsync(CancellationToken cancellation) => Task.CompletedTask;

    /// <summary>Declares its background jobs, after its start.</summary>
    public virtual IEnumerable<StoreJob> DeclareJobs() => [];

    /// <summary>Returns its problems on this member. Any thread calls it, and it must not use the disk.</summary>
    public virtual IEnumerable<Problem> FindProblems() => [];

    /// <summary>Writes its metrics. Any thread calls it.</summary>
    public virtual Task WriteMetricsAsync(MetricsText text, CancellationToken cancellation) => Task.CompletedTask;

    /// <summary>
    /// Returns its record of a backup, while the writes of all regions wait. The backup itself reads the regions.
    /// </summary>
    public virtual Task<FrozenPart?> FreezeAsync(CancellationToken cancellation) => Task.FromResult<FrozenPart?>(null);

    /// <summary>
    /// Adds its groups to a new cluster, before the parts on which it builds. This is the only call for such a member.
    /// </summary>
    public virtual void Restore(RestorePlan plan)
    {
        // Most parts keep their data in etcd keys, which are restored together with the members.
    }

    /// <summary>Ends what needs the client port, which closes next.</summary>
    public virtual Task StopAsync() => Task.CompletedTask;
}
