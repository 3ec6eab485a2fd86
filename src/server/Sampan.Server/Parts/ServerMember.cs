using Sampan.Base;
using Sampan.Composition;
using Sampan.Discovery.Server;
using Sampan.Etcd.Machine;
using Sampan.Etcd.Machine.Watches;
using Sampan.Grpc;
using Sampan.MultiRaft.Abstractions;
using Sampan.Server.Alarms;
using Sampan.Server.Damage;
using Sampan.Server.Discovery;
using Sampan.Server.Health;
using Sampan.Server.KeyValues;
using Sampan.Server.Members;
using Sampan.Server.Options;
using Sampan.Server.Queue;
using Sampan.Server.Stores;
using Sampan.Store;

namespace Sampan.Server.Parts;

/// <summary>
/// A member without its ports for clients, so that a simulation can run it. Its owner calls the methods in their order.
/// To add a part, add it to <see cref="Parts"/>.
/// </summary>
internal sealed class ServerMember : IAsyncDisposable
{
    // A member dials a missing peer about once a second.
    private static readonly TimeSpan _dialTime = TimeSpan.FromSeconds(2.5);

    /// <summary>Declares the groups, and then creates each part after those that it needs. Opens nothing.</summary>
    public ServerMember(MemberCore core, IReadOnlyList<HostedGroup> moreGroups)
    {
        Core = core;
        var ofKeys = KeyValueGroups.Declare(core.Regions);
        var ofQueue = QueueGroups.Declare(core.Queue);
        HostedGroup[] others = [.. moreGroups, .. ofKeys, .. ofQueue];

        var registry = new StoreRegistry(core.Host, core.Time);
        var alarms = new AlarmHosting(core);
        var observers = new RevisionObservers(registry, alarms.Changes, new RestoreTime(core.Queue.Skips));
        Etcd = new EtcdHosting(core, others, observers);
        var queue = new QueueGroups(core, Etcd, alarms.Keys) { Groups = ofQueue };
        ServerPart[] consul = core.Options.ConsulEndpoint is { } endpoint
            ? [new StoreConsul(core.Options, endpoint, core.Time, core.Logs)]
            : [];
        Parts =
        [
            Etcd, new KeyValueGroups(core, Etcd, queue) { Groups = ofKeys }, queue, alarms,
            new StoreDiscovery(core, Etcd, registry), new UpgradeHosting(core, Etcd, alarms.Keys),
            new DamageHosting(core), .. consul,
        ];
        Groups = [.. Etcd.Groups, .. others];
        core.Declare(Groups);
        core.Regions.BackupSources = new BackupSources(core, Etcd, Parts);
    }

    /// <summary>What the parts share.</summary>
    public MemberCore Core { get; }

    /// <summary>All parts.</summary>
    public IReadOnlyList<ServerPart> Parts { get; }

    /// <summary>All groups, beginning with that of the etcd keys.</summary>
    public IReadOnlyList<HostedGroup> Groups { get; }

    /// <summary>The etcd keys. Their group also has the members and the users.</summary>
    public EtcdHosting Etcd { get; }

    /// <inheritdoc cref="StoreServer.Published"/>
    public Task Published { get; private set; } = Task.CompletedTask;

    private StoreJobs Jobs => Core.Host.Jobs;

    /// <summary>Starts the store, which the owner has opened. A founder creates the group of the etcd keys.</summary>
    public async Task StartStoreAsync(CancellationToken cancellation)
    {
        var store = Core.Host.Store;
        Invariant.Holds(store is not null);
        var wasRemoved = store.WasRemoved(EtcdGroup.Id);
        if (wasRemoved && store.Groups.List().Count == 0)
        {
            throw new ServerFailedException(Removal.Explain(Core.Options)) { IsRemoved = true };
        }

        if (Core.Host.Exclusion.Refusal is { } excluded)
        {
            throw new ServerFailedException(excluded) { IsRemoved = true };
        }

        store.Start();
        if (Core.Options.IsNewCluster && !wasRemoved)
        {
            await RequireFirstStartAsync(store, cancellation).ConfigureAwait(false);
            var members = StoreHost.VotersOn(Core.Options.Members.Select(member => member.Id));
            await store.Groups.CreateAsync(EtcdGroup.Id, members, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Builds the services for the client port.</summary>
    public GrpcServiceDefinition[] BuildServices() =>
    [
        .. Groups.SelectMany(group => group.BuildServices(Core.Directory)),
        .. Parts.SelectMany(part => part.BuildServices()),
    ];

    /// <summary>Starts the parts.</summary>
    public async Task StartPartsAsync(CancellationToken cancellation)
    {
        Core.Host.StartJobs();
        foreach (var part in Parts)
        {
            await part.StartAsync(cancellation).ConfigureAwait(false);
            Core.Cluster.Add(part.FindProblems);
        }
    }

    /// <summary>Starts the jobs that belong to no part.</summary>
    public void StartJobs()
    {
        var publisher = new MemberPublisher(Core.Options, Core.CreateEtcdClient(), Core.Logger);
        Published = Jobs.Start("publish the member", publisher.PublishAsync);
        Jobs.StartPeriodic("watch the members", MemberWatch.Interval, new MemberWatch(Core).CheckAsync);
        Core.Cluster.Add(new MemberProblems(Core.Host, Core.Options.Name, Core.Syncs).Find);
        _ = Jobs.Start("find problems", Core.Cluster.RunAsync);
        StartGroupJobs(Core.Directory);
    }

    /// <summary>Ends the jobs, and what needs the client port.</summary>
    public async Task StopAsync()
    {
        await Jobs.DisposeAsync().ConfigureAwait(false);
        await Task.WhenAll(Parts.Select(part => part.StopAsync())).ConfigureAwait(false);
    }

    /// <summary>Disposes the parts. The owner then disposes the store.</summary>
    public async ValueTask DisposeAsync()
    {
        foreach (var part in Parts)
        {
            (part as IDisposable)?.Dispose();
            if (part is IAsyncDisposable owner)
            {
                await owner.DisposeAsync().ConfigureAwait(false);
            }
        }
    }

    // No other founder has recorded the disk of the only one. But the members that it has added keep dialing it.
    private async Task RequireFirstStartAsync(BuiltStore store, CancellationToken cancellation)
    {
        if (Core.Options.Members is not [{ PeerUrl.IsLoopback: false } self] || store.Groups.List().Count > 0
            || StoreSettings.AddressOf(Core.Options) is null)
        {
            return;
        }

        await Task.Delay(_dialTime, Core.Time, cancellation).ConfigureAwait(false);
        if (store.LastCaller is { HoldsNothing: false } caller
            && (caller.ClusterId == Core.Options.ClusterId || Core.Options.HasDefaults03))
        {
            // The members stop dialing when this one is replaced, and a service manager would try again.
            await Core.Host.Exclusion.RecordAsync().ConfigureAwait(false);
            throw new ServerFailedException(
                $"This node has no data, but member {caller.Store} of a running cluster expects a member at "
                + $"{ClusterMember.Text(self.PeerUrl)}. If the data is lost, run `sampan member replace {self.Name}` "
                + "on another node, and empty the data directory. To found a new cluster, stop the old one first.")
            { IsRemoved = true };
        }
    }

    private void StartGroupJobs(IGroupDirectory directory)
    {
        var founding = new GroupFounding(Core.Host, [.. Groups.Skip(1)], Etcd.Records, Core.Time);
        _ = Jobs.Start(
            "decide on groups", stopping => Core.Host.LeadAsync(EtcdGroup.Id, founding.DecideAsync, stopping));
        _ = Jobs.Start("create groups", founding.CreateAsync);
        var copy = new MemberCopy([.. Etcd.Options.GroupsWithAllMembers], directory);
        Jobs.StartPeriodic("copy members to other groups", MemberCopy.Interval, copy.CheckAsync);
        foreach (var group in Groups)
        {
            if (group.Problem is { } problem)
            {
                Log.PartMissing(Core.Logger, problem);
            }

            if (group.LeaderJob is { } job)
            {
                _ = Jobs.Start(
                    $"lead group {group.Id}",
                    stopping => Core.Host.LeadAsync(group.Id, term => job(directory, term.Ended), stopping));
            }
        }
    }
}
