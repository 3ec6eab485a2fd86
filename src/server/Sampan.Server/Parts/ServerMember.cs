using Microsoft.Extensions.Logging;
using Sampan.Composition;
using Sampan.Discovery.Server;
using Sampan.Etcd;
using Sampan.Etcd.Machine.Watches;
using Sampan.GroupAccess;
using Sampan.Grpc;
using Sampan.Io;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Queue.Hosting;
using Sampan.Server.Alarms;
using Sampan.Server.Damage;
using Sampan.Server.Discovery;
using Sampan.Server.Endpoints;
using Sampan.Server.Health;
using Sampan.Server.KeyValues;
using Sampan.Server.Logging;
using Sampan.Server.Members;
using Sampan.Server.Options;
using Sampan.Server.Queue;
using Sampan.Server.Stores;

namespace Sampan.Server.Parts;

/// <summary>
/// Composes a member: its store, its parts, and what the parts share. To add a part, add it to <see cref="Parts"/>.
/// </summary>
internal sealed class ServerMember
{
    /// <summary>Creates everything, and opens nothing.</summary>
    public ServerMember(
        ServerOptions options,
        IFileSystem files,
        TimeProvider time,
        ILoggerFactory logs,
        IReadOnlyList<HostedGroup> moreGroups)
    {
        (Options, Time, Logs, Text) = (options, time, new GuardedLogs(logs), new OperatorText(options.Members));
        Logger = Logs.CreateLogger("sampan");
        var services = Memory.Fit(EtcdHosting.ServiceOptionsOf(options)) with
        {
            IsConnected = member => Host?.Transport?.IsConnected(new StoreId(member)) == true,
        };
        var registry = new StoreRegistry(() => Host?.Groups, time);
        KeyValues = new KeyValueGroups(this);
        Queue = new QueueGroups(this, services, files);
        Alarms = new AlarmHosting(this, services.RequestTimeout);
        HostedGroup[] others = [.. moreGroups, .. KeyValues.Groups, .. Queue.Groups];
        var observers = new RevisionObservers(registry, Alarms.Changes, new RestoreTime(Queue.Store.Skips));
        Etcd = new EtcdHosting(this, services, others, observers);
        Groups = [.. Etcd.Groups, .. others];

        var settings = StoreSettings.Of(options, time);
        Host = new StoreHost(
            settings,
            Declare(Groups),
            new StoreEvents(new Log(Logger, settings.Watch, Text, time)),
            new StoreEnvironment
            {
                Files = new TimedFileSystem(files, Syncs.Add, time) { OnFullSync = DataSyncs.Add },
                Time = time,
                Fit = wanted => wanted with { Store = Memory.Fit(wanted.Store) },
            })
        {
            EnsureGroupAsync = DemandAsync,
        };
        Cluster = new HealthHosting(Host, () => KeyValues.Store.Replicas.State, Text.NameOf);
        Parts =
        [
            Etcd, KeyValues, Queue, Alarms, new StoreDiscovery(this, registry), new UpgradeHosting(this),
            new DamageHosting(this, files),
            .. options.ConsulEndpoint is { } consul ? [new StoreConsul(options, consul, time, Logs)] : (ServerPart[])[],
        ];
    }

    /// <summary>All parts.</summary>
    public IReadOnlyList<ServerPart> Parts { get; }

    /// <summary>All groups, beginning with that of the etcd keys.</summary>
    public IReadOnlyList<HostedGroup> Groups { get; }

    /// <summary>The etcd keys. Their group also has the members and the users.</summary>
    public EtcdHosting Etcd { get; }

    /// <summary>The key-value store, which also places the regions of the queue.</summary>
    public KeyValueGroups KeyValues { get; }

    /// <summary>The message queue.</summary>
    public QueueGroups Queue { get; }

    /// <summary>The alarms.</summary>
    public AlarmHosting Alarms { get; }

    /// <summary>The store.</summary>
    public StoreHost Host { get; }

    /// <summary>The replicas of the store, after it was opened.</summary>
    public IGroupDirectory Directory => Host.Groups
        ?? throw new RaftException(RaftErrorCode.Stopped, RequestOutcome.NotApplied, "the store has not started");

    /// <summary>The health of the cluster.</summary>
    public HealthHosting Cluster { get; }

    /// <summary>The settings.</summary>
    public ServerOptions Options { get; }

    /// <summary>The clock.</summary>
    public TimeProvider Time { get; }

    /// <summary>Creates loggers.</summary>
    public ILoggerFactory Logs { get; }

    /// <summary>The main log.</summary>
    public ILogger Logger { get; }

    /// <summary>Replaces the IDs of members with their names.</summary>
    public OperatorText Text { get; }

    /// <summary>The shares of the memory.</summary>
    public MemoryBudget Memory { get; } = MemoryBudget.OfProcess();

    /// <summary>The durations of the log's syncs.</summary>
    public DurationHistogram Syncs { get; } = DurationHistogram.ForSyncs();

    /// <summary>The durations of all other syncs.</summary>
    public DurationHistogram DataSyncs { get; } = DurationHistogram.ForSyncs();

    /// <summary>The TLS of the client port, if it has any. The server sets it before the parts listen.</summary>
    public ClientTls? Tls { get; set; }

    /// <summary>See <see cref="StoreServer.Restart"/>.</summary>
    public Action? Restart { get; set; }

    private static SampanGroups Declare(IReadOnlyList<HostedGroup> groups)
    {
        var declared = new SampanGroups();
        foreach (var group in groups)
        {
            declared.Add(group.Kind
                ?? new BytesRange(group.Id.Value, group.Last.Value, group.Machines) { Shared = group.Shared });
            if (group.StoreJob is { } job)
            {
                declared.AddJob($"serve group {group.Id}", job);
            }
        }

        return declared;
    }

    private Task DemandAsync(GroupId group, CancellationToken cancellation) => GroupFounding.DemandAsync(
        Directory, Etcd.CreateClient(), group, group == CatalogAccess.Id ? Etcd.Options : null, Text, cancellation);
}
