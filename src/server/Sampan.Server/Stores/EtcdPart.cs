using Sampan.Composition;
using Sampan.Etcd;
using Sampan.Etcd.Machine;
using Sampan.Etcd.Machine.Backup;
using Sampan.Etcd.Machine.Watches;
using Sampan.Etcd.Runtime.Leases;
using Sampan.Etcd.Runtime.Maintenance;
using Sampan.Etcd.Runtime.Members;
using Sampan.Etcd.Runtime.Watches;
using Sampan.Etcd.Users;
using Sampan.Grpc;
using Sampan.Health;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Protocol.Etcd;
using Sampan.Regions.Backups;
using Sampan.Server.Health;
using Sampan.Server.Members;
using Sampan.Server.Options;
using Sampan.Server.Parts;
using Sampan.Server.Users;

namespace Sampan.Server.Stores;

/// <summary>
/// The group that stores etcd's keys, its services, and what this store knows of its leases, watchers and users.
/// </summary>
internal sealed class EtcdPart : ServerPart, IRecordObserver, IDisposable
{
    private readonly MemberCore _member;
    private readonly HostedGroup[] _hosted;
    private EtcdProblems? _problems;

    /// <summary>Creates the group, which also records the other groups. The observer gets all changes.</summary>
    public EtcdPart(MemberCore member, HostedGroup[] others, IRevisionObserver changes)
    {
        (_member, var time) = (member, member.Time);
        Claims = new ClaimGrants(member, this);
        var options = Options = member.Services with
        {
            FindDiversion = isWrite => member.Host.Disk.FindDiversion(isWrite ? DiskState.Full : DiskState.Stopped),
            GuardRemovalAsync = (id, remove, ended) => member.Cluster.Removals.RunAsync(id, remove, ended),
            GuardUsersAsync = PrepareUsersAsync,
            FindTxnGuard = new SagaFence(member).FindGuard,
            FindProblem = () => member.KeysProblem,
            MoreGroups = [.. others.Select(group => group.Id)],
            GroupsWithAllMembers = [.. others.Where(group => group.CopiesMembers).Select(group => group.Id)],
        };
        var observers = new EtcdObservers
        {
            Leases = new LeaseClock(time),
            Users = { IsRequired = member.Options.UsersPath.Length > 0 },
            Hashes = member.Options.HashInterval is { } interval
                ? new HashComparison(options.MemberId, interval, options.RequestTimeout, time)
                : null,
            Watches = new EtcdWatches(new WatchOptions { Seed = member.Host.NextRandom() }),
        };
        var audit = new AuditLog(member.Logs.CreateLogger("Sampan.Audit"), time);
        (Observers, Audit) = (observers, audit);
        Expiry = new LeaseExpiry(observers.Leases, options.RequestTimeout, time);
        Users = new GrpcUsers(options, observers.Users, audit, time);
        var group = new HostedGroup
        {
            Id = EtcdGroup.Id,
            Machines = new EtcdMachineFactory(
                new EtcdMachineOptions { ClusterId = options.ClusterId, MemberId = options.MemberId },
                new RevisionObservers(observers.Revisions, changes),
                observers.Leases,
                observers.Users,
                observers.Hashes,
                observers.Alarms)
            { MoreGroups = options.MoreGroups, Records = this },
            BuildServices = groups => EtcdServices.Build(options, groups, observers, audit, time),
            LeaderJob = new VoterPromotion(time).RunAsync,
        };
        Groups = [group];
        _hosted = [group, .. others];
    }

    /// <summary>The options of the services.</summary>
    public EtcdServiceOptions Options { get; }

    /// <summary>Identifies the callers of other parts.</summary>
    public GrpcUsers Users { get; }

    /// <summary>The leases, watchers and users of this store.</summary>
    public EtcdObservers Observers { get; }

    /// <summary>Gets the changes of users and members, and refused passwords.</summary>
    public AuditLog Audit { get; }

    /// <summary>Grants the names that applications claim.</summary>
    public ClaimGrants Claims { get; }

    /// <summary>Ends expired leases.</summary>
    public LeaseExpiry Expiry { get; }

    /// <summary>Reports each new record of a member or a group.</summary>
    public ChangeSignal Records { get; } = new();

    /// <inheritdoc/>
    public void OnRecord() => Records.Raise();

    /// <summary>Waits until this member has applied everything that was committed before the call.</summary>
    public async Task CatchUpAsync(CancellationToken cancellation) =>
        await ReadAsync(EtcdQueryKind.Status, cancellation).ConfigureAwait(false);

    /// <summary>Returns the client URLs of the present members.</summary>
    public async Task<IEnumerable<string>> ReadClientUrlsAsync(CancellationToken cancellation)
    {
        var records = await ReadRecordsAsync(cancellation).ConfigureAwait(false);
        var members = _member.Cluster.Survey.Members.Select(member => member.Store.Value);
        return records.Members.IntersectBy(members, record => record.ID).SelectMany(record => record.ClientURLs);
    }

    /// <summary>Whether the cluster has created a group that exists only on demand.</summary>
    public async Task<bool> HasGroupAsync(GroupId group, CancellationToken cancellation) =>
        (await ReadRecordsAsync(cancellation).ConfigureAwait(false)).Members.Any(record => record.ID == group.Value);

    /// <inheritdoc/>
    public override async Task<FrozenPart?> FreezeAsync(CancellationToken cancellation) =>
        (await ReadAsync(EtcdQueryKind.Backup, cancellation).ConfigureAwait(false)).View is EtcdBackup etcd
            ? new FrozenPart(ArchiveRecordKind.Etcd, etcd.Measure, etcd.Write, etcd)
            : throw new RaftException(RaftErrorCode.ReadFailed, RequestOutcome.NotApplied, "etcd's group has no state");

    /// <inheritdoc/>
    public override IEnumerable<StoreJob> DeclareJobs()
    {
        var (options, groups, time) = (_member.Options, _member.Host.Groups, _member.Time);
        var watch = new StoreWatch(_hosted, groups, options.QuotaBytes, time, _member.Logger)
        {
            Quota = Observers.Quota,
        };
        _problems = new EtcdProblems(Observers, options, () => watch.DataBytes);
        yield return StoreJob.Every(StoreWatch.Interval, "watch the store", ended => WatchAsync(watch, ended));
        yield return new MemberRecords(_member, this).DeclareJob();
        yield return StoreJob.Every(LeaseExpiry.Interval, "end leases", ended => Expiry.CheckAsync(groups, ended));
        yield return new("serve watches", stopping => Observers.Watches.RunAsync(groups, time, stopping));
        if (options.Retention is { } retention)
        {
            var compaction = new AutoCompaction(retention, Options.RequestTimeout, time);
            yield return StoreJob.Every(
                compaction.Interval, "compact the history", stopping => compaction.CheckAsync(groups, stopping));
        }
        else if (options.CompactsNearLimit)
        {
            var history = new HistoryWatch(
                groups, options.QuotaBytes, _member.Memory, Observers.Memory, _member.Logger);
            yield return StoreJob.Every(HistoryWatch.Interval, "limit the history", history.CheckAsync);
        }

        if (Observers.Hashes is { } hashes)
        {
            yield return StoreJob.Every(HashComparison.Interval, "compare the data of members", async stopping =>
            {
                if (await hashes.CheckAsync(groups, stopping).ConfigureAwait(false) is { } difference)
                {
                    _member.Host.Events.FailGroup(EtcdGroup.Id, difference);
                }
            });
        }
    }

    /// <inheritdoc/>
    public override IEnumerable<Problem> FindProblems() =>
    [
        .. _problems?.Find() ?? [],
        .. new RoleProblems(_member.Host, Observers.Users).Find(),
    ];

    /// <inheritdoc/>
    public override Task WriteMetricsAsync(MetricsText text, CancellationToken cancellation) =>
        new EtcdMetrics(_member, Observers).WriteAsync(text, cancellation);

    /// <inheritdoc/>
    public void Dispose() => Users.Dispose();

    /// <summary>Returns the options of etcd's services.</summary>
    public static EtcdServiceOptions ServiceOptionsOf(ServerOptions options) => new()
    {
        ClusterId = options.ClusterId,
        MemberId = options.Self.Id,
        PeerUrls = options.Members.ToDictionary(
            member => member.Id,
            IReadOnlyList<string> (member) => [ClusterMember.Text(member.PeerUrl)]),
        IsStrict = options.IsStrict,
        RequestBytesMax = options.RequestBytesMax,
        TxnOperationsMax = options.TxnOperationsMax,
        QuotaBytes = options.QuotaBytes,
        TokenLifetime = options.TokenLifetime,
        TokenIdleLimit = options.TokenIdleLimit,
        Jwt = options.Jwt?.Open(),
        RequestTimeout = TimeSpan.FromSeconds(5) + (2 * options.ElectionTimeout),
        WatchProgressInterval = options.WatchProgressInterval,
        LeaderLossTimeout = 3 * options.ElectionTimeout,
        LeaseTtlMin = (long)Math.Ceiling(1.5 * options.ElectionTimeout.TotalSeconds),
    };

    private async Task PrepareUsersAsync(CancellationToken cancellation)
    {
        await OpenPeerPort.RequireNoneAsync(_member.Cluster.Survey, cancellation).ConfigureAwait(false);
        try
        {
            await Claims.GrantEarlierAsync(cancellation).ConfigureAwait(false);
        }
        catch (RaftException failure)
        {
            throw EtcdErrors.Of(failure);
        }
    }

    private async Task WatchAsync(StoreWatch watch, CancellationToken stopping)
    {
        // An exclusion also stops the groups. They are read first, so that it is found below and is the reported cause.
        var failed = watch.FindFailedGroup();
        var exclusion = _member.Host.Exclusion;
        if (await exclusion.MaybeRecordAsync().ConfigureAwait(false) && exclusion.Refusal is { } excluded)
        {
            var proof = _member.Host.Store.Impostor;
            _member.Host.Events.FailRemoved(
                proof is null ? excluded : $"This node stops because {_member.Text.Of(proof)}. {excluded}");
        }

        if (_member.Host.Store.FindOvertaken(EtcdGroup.Id) is { } overtaken)
        {
            // An empty founder met the recovered cluster while it created this group. It can never serve.
            _member.Host.Events.FailRemoved($"This node stops because {_member.Text.Of(overtaken)}.");
        }

        if (failed is { Failure: { } reason })
        {
            _member.Host.Events.FailGroup(failed.Group, reason);
        }

        await watch.CheckAsync(stopping).ConfigureAwait(false);
    }

    /// <summary>Returns the records of members and groups, after a linearizable read.</summary>
    public async Task<MemberListResponse> ReadRecordsAsync(CancellationToken cancellation)
    {
        var read = await ReadAsync(EtcdQueryKind.MemberList, cancellation).ConfigureAwait(false);
        EtcdCodec.Decode(read.Answer, out var bytes);
        return MemberListResponse.Parser.ParseFrom(bytes.Span);
    }

    private ValueTask<ReadResult> ReadAsync(EtcdQueryKind kind, CancellationToken cancellation) =>
        _member.CreateEtcdClient().ReadAsync(EtcdCodec.Encode(kind, []), ReadConsistency.Linearizable, cancellation);
}
