using Sampan.Composition;
using Sampan.Etcd;
using Sampan.Grpc;
using Sampan.Health;
using Sampan.Model;
using Sampan.Placement;
using Sampan.Queue.Backups;
using Sampan.Queue.Catalog;
using Sampan.Queue.Delays;
using Sampan.Queue.Hosting;
using Sampan.Queue.Machine;
using Sampan.Queue.Outbox;
using Sampan.Regions.Backups;
using Sampan.Server.Alarms;
using Sampan.Server.Endpoints;
using Sampan.Server.Health;
using Sampan.Server.Options;
using Sampan.Server.Parts;
using Sampan.Server.Stores;
using Sampan.Storage.Recovery;

namespace Sampan.Server.Queue;

/// <summary>
/// The groups of the message queue: its catalog and its regions. Every member hosts them, also one without a port for
/// Kafka clients. The cluster creates them when a client uses the queue for the first time.
/// </summary>
internal sealed class QueuePart : ServerPart, IDisposable
{
    // A remembered producer needs about 250 bytes, so all of them get an eighth of the memory.
    private const int MemoryBytesPerProducer = 2048;

    private readonly MemberCore _member;
    private readonly EtcdPart _etcd;
    private readonly QueueJobs _jobs;
    private readonly CompactionJob _compaction;
    private readonly RegionOutboxRelay _relay;
    private readonly BacklogJob _backlog;
    private StoreKafka? _kafka;

    /// <summary>Creates the part. No file is created before the first topic.</summary>
    public QueuePart(MemberCore member, EtcdPart etcd, StoreAlarms alarms)
    {
        _member = member;
        _etcd = etcd;
        _jobs = new QueueJobs(Store, member.Host, new ExpiryAlarms(alarms, member.Logger).ReportAsync);
        _compaction = new CompactionJob(Store, member.Host);
        _relay = new RegionOutboxRelay(Store, member.Host);
        _backlog = new BacklogJob(Store, member.Host, _relay);
        member.Host.Questions.AnswerLater(Question.Backup, Store.Holds.AnswerAsync);
    }

    private QueueStore Store => _member.Queue;

    /// <inheritdoc/>
    public override void Listen(ClientPortTls? tls)
    {
        if (_member.Options.KafkaEndpoint is { } endpoint)
        {
            var users = new KafkaUsers(_etcd.Observers.Users, _etcd.Users, _etcd.CatchUpAsync);
            _kafka = new StoreKafka(_member.Options, endpoint, Store, users, _member.Memory.TotalBytes, _member.Logger);
            _kafka.Listen(tls);
        }
    }

    /// <inheritdoc/>
    public override IEnumerable<StoreJob> DeclareJobs()
    {
        StoreJob[] ofData =
        [
            .. _jobs.Declare(),
            new DelayJob(Store, _member.Host, _member.Logger).Declare(),
            _compaction.Declare(),
            _relay.Declare(),
            _backlog.Declare(),
        ];
        return [.. ofData.Select(job => job with { Needs = CatalogAccess.Id }), .. _kafka?.DeclareJobs(_member.Host)
            ?? []];
    }

    /// <inheritdoc/>
    public override IEnumerable<Problem> FindProblems() => QueueLimits.FindProblems(QueueLimits.Get(Store, _kafka))
        .Concat(KafkaAddresses.FindShared(Store.Catalog.View.Members, Store.StoreId, _member.Text.NameOf))
        .Concat(FindMissingListeners(Store)).Concat(OutboxHealth.FindProblems(_relay, _backlog))
        .Concat(RetentionHealth.FindProblems(_jobs.Overdue))
        .Concat(_kafka?.Metrics.Recent.Find(_member.Options.Name) ?? []).Concat(FindShortfalls().Take(1))
        .Concat(_compaction.GetProblems() is [var first, ..] all ? [Describe(first, all.Length)] : []);

    /// <inheritdoc/>
    public override Task WriteMetricsAsync(MetricsText text, CancellationToken cancellation)
    {
        _kafka?.Metrics.Write(text);
        OutboxHealth.Write(text, _relay, Store.Outbox.Pressure);
        return new QueueMetrics(Store, _kafka).WriteAsync(text, cancellation);
    }

    /// <inheritdoc/>
    public override async Task<FrozenPart?> FreezeAsync(CancellationToken cancellation)
    {
        var catalog = await _etcd.HasGroupAsync(CatalogAccess.Id, cancellation).ConfigureAwait(false)
            ? await Store.Catalog.ReadViewAsync(cancellation).ConfigureAwait(false)
            : CatalogView.Empty;
        return FrozenPart.Of(ArchiveRecordKind.Topics, SavedTopics.Encode(catalog.Topics));
    }

    /// <inheritdoc/>
    public override void Restore(RestorePlan plan)
    {
        var saved = plan.Messages;
        var topics = plan.SkippedOffsets is null ? saved.Topics : Array.ConvertAll(saved.Topics, saved.BeginAtEnds);
        if (topics.Length == 0)
        {
            return;
        }

        var regions = plan.Layout.PlanQueue();
        Dictionary<long, Topic> restored = [];
        plan.Groups.Add(plan.Layout.Typed(CatalogAccess.Id, CatalogCommands.CreateSet(), state =>
        {
            SavedTopics.Restore(
                state,
                topics,
                saved.Groups,
                [.. regions.Select(region => region.Key.Value)],
                (topic, number) => plan.SkippedOffsets is null ? EpochEntry.AfterJump : saved.EndOf(topic, number));
            restored = topics.ToDictionary(topic => topic.Id, topic => state.Topics[topic.Name]);
        }));
        plan.Groups.AddRange(regions.Select(region => new FirstGroup
        {
            Group = region.Key,
            Members = region.Value,
            State = new RestoredQueueRegion(region.Key, saved, restored, plan.Target.Files, plan.Target.Path)
            {
                SkippedOffsets = plan.SkippedOffsets,
            },
        }));
    }

    /// <summary>Returns a further sentence for a problem of the disk; nothing if no topic has a megabyte.</summary>
    public string DescribeLargestTopic()
    {
        var (id, bytes) = Store.Machines.Machines.SelectMany(machine => machine.GetPartitions())
            .AggregateBy(status => status.Partition.Topic, 0L, (sum, status) => sum + status.SizeBytes)
            .DefaultIfEmpty().MaxBy(topic => topic.Value);
        return bytes >> 20 > 0 && Store.Catalog.View.FindTopic(id) is { } largest
            ? $" Its largest topic is {largest.Name}, with {bytes >> 20} MiB."
            : string.Empty;
    }

    /// <inheritdoc/>
    public void Dispose() => _kafka?.Dispose();

    /// <summary>Declares the groups.</summary>
    public static HostedGroup[] Declare(QueueStore queue) =>
    [
        new HostedGroup
        {
            Id = CatalogAccess.Id,
            IsOnDemand = true,
            Machines = queue.Catalog.Range.Machines,
            Kind = queue.Catalog.Range,
        },
        new HostedGroup
        {
            Id = new GroupId(queue.Range.First),
            Last = new GroupId(queue.Range.Last),
            IsOnDemand = true,
            Machines = queue.Machines,
            Kind = queue.Range,
            CopiesMembers = false,
        },
    ];

    /// <summary>Returns the settings of the queue.</summary>
    public static QueueStoreOptions OptionsOf(ServerOptions options, EtcdServiceOptions services, QueueLog log) => new()
    {
        Events = log,
        StoreId = options.Self.Id,
        ClusterId = options.ClusterId,
        Address = QueueSettings.AddressOf(options),
        Listeners = QueueSettings.ListenersOf(options),
        SessionTimeout = options.KafkaSessionTimeout,
        DefaultPartitions = options.KafkaDefaultPartitions,
        ProducersMax = options.KafkaProducersMax > 0
            ? options.KafkaProducersMax
            : MemoryBudget.OfProcess().TotalBytes / MemoryBytesPerProducer,
        MemoryBytes = MemoryBudget.OfProcess().TotalBytes,
        InitialRebalanceDelay = options.KafkaRebalanceDelay,
        GroupRetention = options.KafkaGroupRetention,
        SkippedOffsets = options.KafkaSkippedOffsets,
        RequiresReplicas = options.KafkaRequiresReplicas,
        RequestTimeout = services.RequestTimeout,
        IsConnected = services.IsConnected,
        ElectionTimeout = options.ElectionTimeout,
        Files = options.QueueFileBytes is var bytes and not 0
            ? QueueOptions.Default with { FileBytes = bytes, CheckpointBytes = bytes, CheckpointPartitionBytes = 0 }
            : QueueOptions.Default,
    };

    /// <summary>Whether a group belongs to the queue.</summary>
    public static bool Has(GroupId group) => group == CatalogAccess.Id || RegionNumber.IsQueue(RegionNumber.Of(group));

    /// <summary>Returns a problem for each member that the clients of a listener cannot reach.</summary>
    public static IEnumerable<Problem> FindMissingListeners(QueueStore queue) =>
        from listener in queue.Options.Listeners
        from other in queue.Catalog.View.Members
        where other.Through(listener.Name) is null
        let name = queue.Regions.Replicas.State.NameOf(other.Store)
        select new Problem(
            "listener_missing",
            Severity.Warning,
            name,
            $"Member {name} has not announced the Kafka listener {listener.Name}, whose clients need all members.",
            $"Add it to that member's {QueueSettings.Listen}. `sampan upgrade status` must allow kafka-listeners.");

    private IEnumerable<Problem> FindShortfalls() =>
        from topic in Store.Catalog.View.Topics
        let shortfall = Store.Settings.FindShortfall(topic)
        where shortfall is not null
        select new Problem(
            "topic_replicas",
            Severity.Warning,
            topic.Name,
            $"In the topic {topic.Name}, {shortfall}.",
            $"Add replicas, or reset the setting with `sampan topics set {topic.Name} min.insync.replicas=`.");

    private Problem Describe((PartitionId Partition, string Reason) first, int count) => new(
        "topic_compaction",
        Severity.Warning,
        _member.Options.Name,
        $"Member {_member.Options.Name} cannot compact partition {first.Partition.Number} of "
        + $"{Store.Catalog.View.FindTopic(first.Partition.Topic)?.Name ?? "a deleted topic"}"
        + $"{(count > 1 ? $" and {count - 1} more" : string.Empty)}: {first.Reason.TrimEnd('.')}.",
        "Old values stay on disk until you remove the cause. `sampan topics` shows the sizes.");
}
