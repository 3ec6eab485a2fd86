using Sampan.Answers;
using Sampan.Composition;
using Sampan.GroupAccess;
using Sampan.Grpc;
using Sampan.Health;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions.Writes;
using Sampan.Placement;
using Sampan.Queue.Hosting;
using Sampan.Regions;
using Sampan.Server.Health;
using Sampan.Server.Parts;
using Sampan.Server.Queue;
using Sampan.Server.Stores;

namespace Sampan.Server.KeyValues;

/// <summary>
/// The groups of the key-value store: its regions, and the placement group that knows them. The cluster creates them
/// when a client uses the store for the first time, so others pay nothing for it.
/// </summary>
internal sealed class KeyValuePart(MemberCore member, EtcdPart etcd, QueuePart messages, BackupSources backups)
    : ServerPart
{
    private KeyValueMetrics? _metrics;

    private RegionStore Store => member.Regions;

    /// <summary>Declares the groups. The database is opened with the first key.</summary>
    public static HostedGroup[] Declare(RegionStore store)
    {
        var placement = new TypedRange<PlacementState>(
            RegionNumber.Placement.Value,
            RegionNumber.Placement.Value,
            PlacementCommands.CreateSet(),
            isDynamic: false);
        var regions = new RegionRange(store);
        return
        [
            new HostedGroup
            {
                Id = RegionNumber.Placement,
                IsOnDemand = true,
                Machines = placement.Machines,
                Kind = placement,
            },
            new HostedGroup
            {
                Id = new GroupId(regions.First),
                Last = new GroupId(regions.Last),
                IsOnDemand = true,
                Machines = regions.Machines,
                Kind = regions,
                CopiesMembers = false,
                Problem = store.Problem,
            },
        ];
    }

    /// <summary>Builds the services of these groups, and of others that clients may use.</summary>
    public override IEnumerable<GrpcServiceDefinition> BuildServices()
    {
        var (host, queue) = (member.Host, member.Queue);
        var (rights, users) = (new KeyRights(etcd.Users, host.Time), etcd.Observers.Users);
        _metrics = new KeyValueMetrics(Store, host.Groups);
        var requests = new GroupRequests(
            host,
            queue.StoreId,
            host.Find,
            group => Has(group) ? RegionChannel.Open(group, host)
                : group == CatalogAccess.Id ? new CatalogChannel(queue, host)
                : new LocalChannel(group, host))
        {
            SendBackupAsync = backups.SendAsync,
        };
        return
        [
            new ServerGroupService(requests, rights, new UserSessions(users, host), etcd, queue, CreateGate).Build(),
            new ServerKvService(new KeyValueRequests(member.Keys), rights, CreateGate()).Build(),
        ];

        WriteGate CreateGate() => new(member.Services.WaitingWrites, member.Time);
    }

    /// <inheritdoc/>
    public override IEnumerable<StoreJob> DeclareJobs() => Store.DeclareJobs(member.Host, member.Queue);

    /// <inheritdoc/>
    public override Task WriteMetricsAsync(MetricsText text, CancellationToken cancellation)
    {
        _metrics?.Write(text);
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public override IEnumerable<Problem> FindProblems()
    {
        var (host, name) = (member.Host, member.Options.Name);
        foreach (var problem in new ClockProblems(host, Store, name).Find())
        {
            yield return problem;
        }

        if (member.KeysProblem is { } reason)
        {
            yield return new(
                "part_missing", Severity.Critical, name, $"On member {name}, {reason.TrimEnd('.')}.",
                "Then restart the member.");
        }

        if (Store.Abandoned?.Warning is { } blocked)
        {
            yield return new(
                "keys_blocked", Severity.Critical, name, $"On member {name}, {blocked}.",
                "Start the members of the unavailable region. If they are lost, remove them, and run "
                + "`sampan region rescue`.");
        }

        if (Store.Comparison?.Warning is { } difference)
        {
            yield return new(
                "keys_differ", Severity.Critical, name, $"Member {name} has found that {difference}.",
                "A member that differs from the majority repairs itself. Without a majority, stop the wrong member, "
                + "move its folder regions away, and start it again.");
        }

        if (Store.Points?.Warning is { } consequence)
        {
            yield return new(
                "recovery_point_old", Severity.Warning, name,
                $"The learner {name} has no recent recovery point, so a recovery from it {consequence}.",
                "Make sure that all regions are available, and that the learner receives all of them.");
        }

        if (Store.Database.IsOutOfSpace && host.Disk.State < DiskState.Full)
        {
            yield return new(
                "disk_full", Severity.Critical, name,
                $"The disk of member {name} has no space for recent writes of keys, so its regions wait.",
                "Delete other files, or enlarge the disk. Deletions of keys need this space too.");
        }

        if (Store.Space.Warning is var (warning, advice))
        {
            yield return new(
                "disk_low", host.IsShortOfSpace ? Severity.Critical : Severity.Warning, name,
                $"On member {name}, {warning}.{messages.DescribeLargestTopic()}",
                $"{char.ToUpperInvariant(advice[0])}{advice[1..]}.");
        }
    }

    /// <inheritdoc/>
    public override void Restore(RestorePlan plan) => plan.Groups.AddRange(plan.Layout.Plan(
        [.. plan.Groups.Select(one => one.Group).Where(group => RegionNumber.IsQueue(RegionNumber.Of(group)))]));

    /// <summary>Whether a group belongs to the key-value store.</summary>
    public static bool Has(GroupId group) =>
        group.CompareTo(RegionNumber.Placement) >= 0 && !RegionNumber.IsQueue(RegionNumber.Of(group));
}
