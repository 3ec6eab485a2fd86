using Microsoft.Extensions.Logging;
using Sampan.Composition;
using Sampan.Etcd;
using Sampan.Etcd.Machine;
using Sampan.GroupAccess;
using Sampan.Grpc;
using Sampan.Grpc.Responses;
using Sampan.Health;
using Sampan.Io;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Queue.Hosting;
using Sampan.Regions;
using Sampan.Server.Alarms;
using Sampan.Server.Health;
using Sampan.Server.KeyValues;
using Sampan.Server.Logging;
using Sampan.Server.Members;
using Sampan.Server.Options;
using Sampan.Server.Queue;
using Sampan.Server.Stores;

namespace Sampan.Server.Parts;

/// <summary>What the parts of a member share. It is complete before the first part is created.</summary>
internal sealed class MemberCore
{
    private readonly SampanGroups _declared;

    /// <summary>Creates everything, and opens nothing. The settings of the member complete those of the keys.</summary>
    public MemberCore(ServerOptions options, StoreEnvironment machine, KeyValueOptions keys, ILoggerFactory logs)
    {
        Options = options;
        Files = machine.Files;
        Time = new StoreClock(machine.Time);
        Logs = new GuardedLogs(logs);
        Logger = Logs.CreateLogger("sampan");
        Text = new OperatorText(options.Members);
        Resources = new MemberResources(options.Name);
        Responses = Memory.CreateResponses(Time);

        _declared = new SampanGroups { ReadHoldAsync = ReadHoldAsync };
        var settings = StoreSettings.Of(options, machine);
        var events = new StoreEvents(new Log(Logger, settings.Watch, Text, Time));
        var files = new TimedFileSystem(Files, Syncs.Add, Time) { OnFullSync = DataSyncs.Add };
        settings = settings with { Store = Memory.Fit(settings.Store) };
        Host = new StoreHost(settings, _declared, events, machine with { Files = files, Time = Time })
        {
            EnsureGroupAsync = DemandAsync,
            ExplainMissing = ExplainMissing,
        };
        Services = Memory.Fit(EtcdPart.ServiceOptionsOf(options)) with
        {
            IsConnected = member => Host.Transport?.IsConnected(new StoreId(member)) == true,
            NextRandom = machine.NextRandom,
        };
        Regions = new RegionStore(keys with
        {
            MemoryBytes = Memory.RegionBytes,
            StoreName = options.Name,
            Zone = options.Zone,
            ComparisonInterval = options.HashInterval,
            FailsAlone = true,
        });
        Regions.PrepareRescueAsync = (rescued, stop) => SagaRescue.MarkAsync(this, rescued, stop);
        var queue = QueuePart.OptionsOf(options, Services, new QueueLog(Logger, Time));
        Queue = new QueueStore(queue, Regions, Files, options.DataPath, Host, Time);
        Keys = SampanKeyValueExtensions.KeyValues(Host, Services.RequestTimeout);
        Cluster = new ClusterWatch(Host, () => Regions.Replicas.State, Text.NameOf);
    }

    /// <summary>The regions of keys, and the placement of all regions.</summary>
    public RegionStore Regions { get; }

    /// <summary>The client of the key-value store. It checks no permissions.</summary>
    public KeyValueStore Keys { get; }

    /// <summary>The message queue.</summary>
    public QueueStore Queue { get; }

    /// <summary>The limits of requests.</summary>
    public EtcdServiceOptions Services { get; }

    /// <summary>The memory of the responses to all clients, except those of the queue.</summary>
    public ResponseBudget Responses { get; }

    /// <summary>The disk.</summary>
    public IFileSystem Files { get; }

    /// <summary>The store.</summary>
    public StoreHost Host { get; }

    /// <summary>The health of the cluster.</summary>
    public ClusterWatch Cluster { get; }

    /// <summary>The inodes and connections of this member.</summary>
    public MemberResources Resources { get; }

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

    /// <summary>See <see cref="StoreServer.Restart"/>.</summary>
    public Action? Restart { get; set; }

    /// <summary>
    /// Why this member cannot run its part of the key-value store; null if it can, or if the cluster has never used it.
    /// </summary>
    public string? KeysProblem => RegionReplicas.HasKeys(Regions.Replicas.State, Host) ? Regions.Problem : null;

    /// <summary>Creates a client of etcd's group, after the store was opened.</summary>
    public GroupClient CreateEtcdClient() => new(EtcdGroup.Id, Host.Groups, Services.RequestTimeout, Time);

    /// <summary>Declares groups to the store, before it is opened.</summary>
    public void Declare(IEnumerable<HostedGroup> groups)
    {
        foreach (var group in groups)
        {
            _declared.Add(group.Kind
                ?? new BytesRange(group.Id.Value, group.Last.Value, group.Machines) { Shared = group.Shared });
        }
    }

    private async Task<string?> ReadHoldAsync(CancellationToken cancellation)
    {
        var query = EtcdCodec.Encode(EtcdQueryKind.History, []);
        var read = await CreateEtcdClient().ReadAsync(query, ReadConsistency.Linearizable, cancellation)
            .ConfigureAwait(false);
        using var view = StoreAlarms.ViewOf(read);
        return StoreAlarms.Find(view, FeatureTable.HoldKey);
    }

    private string? ExplainMissing(GroupId group)
    {
        if (Host.StatusOf(EtcdGroup.Id)?.Configuration is not { } members || !Host.FindMissing().Contains(group))
        {
            return null;
        }

        var silent = members.Members.ToArray().Where(one => members.IsVoter(one.Replica) && !Host.CanReach(one.Store))
            .Select(one => Text.NameOf(one.Store.Value)).ToArray();
        return silent.Length == 0 ? null
            : "The first use of the key-value store or the queue needs all members, but there is no connection to "
                + $"{string.Join(", ", silent)}. Start each member, or remove it.";
    }

    private Task DemandAsync(GroupId group, CancellationToken cancellation) =>
        GroupFounding.DemandAsync(Host.Groups, CreateEtcdClient(), group, Text, cancellation);
}
