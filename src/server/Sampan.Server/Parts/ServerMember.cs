using Sampan.Base;
using Sampan.Composition;
using Sampan.Etcd.Machine;
using Sampan.Etcd.Machine.Watches;
using Sampan.Grpc;
using Sampan.Health;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Server.Alarms;
using Sampan.Server.Damage;
using Sampan.Server.Discovery;
using Sampan.Server.Gateways;
using Sampan.Server.Health;
using Sampan.Server.KeyValues;
using Sampan.Server.Members;
using Sampan.Server.Options;
using Sampan.Server.Queue;
using Sampan.Server.Stores;
using Sampan.Server.Users;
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
        var ofKeys = KeyValuePart.Declare(core.Regions);
        var ofQueue = QueuePart.Declare(core.Queue);
        HostedGroup[] others = [.. moreGroups, .. ofKeys, .. ofQueue];

        var registry = new StoreRegistry(core.Host, core.Time);
        var alarms = new AlarmPart(core);
        var observers = new RevisionObservers(registry, alarms.Changes, new RestoreTime(core.Queue.Skips));
        core.Regions.FirstRevisions.FollowsLoss = () => core.Queue.Skips.RestoredMs >= ClockNumbers.RevisionMin / 1000;
        Etcd = new EtcdPart(core, others, observers);
        var queue = new QueuePart(core, Etcd, alarms.Keys) { Groups = ofQueue };
        ServerPart[] consul = core.Options.ConsulEndpoint is { } endpoint
            ? [new ConsulPart(core.Options, endpoint, core.Time, core.Logs)]
            : [];
        ServerPart[] users = core.Options.UsersPath.Length > 0 ? [new UsersPart(core, Etcd)] : [];
        ServerPart[] openPort = core.Options.IsPeerPortUndecided ? [new OpenPeerPort(core, Etcd)] : [];
        var damage = new DamagePart(core);
        ServerPart[] later =
        [
            queue, alarms, new DiscoveryPart(core, Etcd, registry), new UpgradePart(core, alarms.Keys), damage,
            new CertificatePart(core), new ClaimsPart(core, Etcd), .. consul, .. users, .. openPort,
        ];
        Backups = new BackupSources(core, Etcd, [Etcd, .. later]);
        Parts = [Etcd, new KeyValuePart(core, Etcd, queue, Backups) { Groups = ofKeys }, .. later];
        Groups = [.. Etcd.Groups, .. others];
        core.Declare(Groups);
        var own = new MemberProblems(core.Host, core.Options.Name, core.Syncs);
        core.Host.Questions.Answer(Question.Report, _ => core.Cluster.Describe(
            [.. core.Resources.Find(), .. Parts.SelectMany(part => part.FindProblems()), .. own.Find()],
            damage.Copies).Encode());
    }

    /// <summary>What the parts share.</summary>
    public MemberCore Core { get; }

    /// <summary>All parts.</summary>
    public IReadOnlyList<ServerPart> Parts { get; }

    /// <summary>All groups, beginning with that of the etcd keys.</summary>
    public IReadOnlyList<HostedGroup> Groups { get; }

    /// <summary>The etcd keys. Their group also has the members and the users.</summary>
    public EtcdPart Etcd { get; }

    /// <summary>Sends backups of the cluster.</summary>
    public BackupSources Backups { get; }

    /// <inheritdoc cref="StoreServer.Published"/>
    public Task Published { get; private set; } = Task.CompletedTask;

    private StoreJobs Jobs => Core.Host.Jobs;

    /// <summary>Starts the store, which the owner has opened. A founder creates the group of the etcd keys.</summary>
    public async Task StartStoreAsync(CancellationToken cancellation)
    {
        var store = Core.Host.Store;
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
            await FoundAsync(store, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Builds the services for the client port.</summary>
    public GrpcServiceDefinition[] BuildServices() =>
    [
        .. Groups.SelectMany(group => group.BuildServices(Core.Host.Groups)),
        .. Parts.SelectMany(part => part.BuildServices()),
    ];

    /// <summary>Starts the parts.</summary>
    public async Task StartPartsAsync(CancellationToken cancellation)
    {
        Core.Host.StartJobs();
        foreach (var part in Parts)
        {
            await part.StartAsync(cancellation).ConfigureAwait(false);
            Jobs.Start(part.DeclareJobs());
        }
    }

    /// <summary>Starts the jobs that belong to no part.</summary>
    public void StartJobs()
    {
        var publisher = new MemberPublisher(Core.Options, Core.CreateEtcdClient(), Core.Logger);
        Published = Jobs.Start(new StoreJob("publish the member", publisher.PublishAsync));
        var copy = new MemberCopy([.. Etcd.Options.GroupsWithAllMembers], Core.Host.Groups);
        Jobs.Start(
        [
            StoreJob.Every(MemberWatch.Interval, "watch the members", new MemberWatch(Core).CheckAsync),
            Core.Cluster.DeclareJob(),
            .. new GroupFounding(Core.Host, [.. Groups.Skip(1)], Etcd.Records).DeclareJobs(),
            StoreJob.Every(MemberCopy.Interval, "copy members to other groups", copy.CheckAsync),
            .. Groups.Select(LeaderJobOf).OfType<StoreJob>(),
        ]);
        foreach (var problem in Groups.Select(group => group.Problem).OfType<string>())
        {
            Log.PartMissing(Core.Logger, problem);
        }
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

    private async Task FoundAsync(BuiltStore store, CancellationToken cancellation)
    {
        if (Core.Options.FoundsAlone && store.Groups.List().Count == 0)
        {
            // Members that it has added can prove at any time that it has lost its disk. If they run, their handshakes
            // must come before the first client, whose writes would be lost.
            await Task.Delay(_dialTime, Core.Time, cancellation).ConfigureAwait(false);
        }

        if (store.Impostor is not null)
        {
            return;
        }

        var members = StoreHost.VotersOn(Core.Options.Members.Select(member => member.Id));
        try
        {
            await store.Groups.CreateAsync(EtcdGroup.Id, members, cancellation).ConfigureAwait(false);
        }
        catch (RaftException refusal) when (refusal.Code == RaftErrorCode.InvalidChange && store.RecoveryGeneration > 0)
        {
            // An empty founder has met the recovered cluster. Each restart with these settings would end here.
            throw new ServerFailedException($"The first group cannot be created: {refusal.Message}.", refusal)
            {
                IsRemoved = true,
            };
        }
    }

    private StoreJob? LeaderJobOf(HostedGroup group) => group.LeaderJob is { } job
        ? StoreJob.AsLeader(Core.Host, group.Id, $"lead group {group.Id}", term => job(Core.Host.Groups, term.Ended))
        : null;
}
