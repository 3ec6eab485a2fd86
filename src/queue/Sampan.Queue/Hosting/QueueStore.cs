using Sampan.Composition;
using Sampan.GroupAccess;
using Sampan.Io;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Queue.Backups;
using Sampan.Queue.Catalog;
using Sampan.Queue.Catalog.Commands;
using Sampan.Queue.Consumers;
using Sampan.Queue.Machine;
using Sampan.Queue.Operating;
using Sampan.Queue.Outbox;
using Sampan.Regions;
using Sampan.Sessions;

namespace Sampan.Queue.Hosting;

/// <summary>
/// The message queue of one member, as request handlers use it. A request that waits for a group fails with a
/// <see cref="RaftException"/>, at the latest after the request timeout. Any thread.
/// </summary>
internal sealed class QueueStore : IPlacedQueue
{
    /// <summary>The folder of all regions, in the data directory.</summary>
    public const string Folder = "queue";

    // The first topic waits for the placement group, for the regions, and for all their voters.
    private const int RequestTimeoutsOfFirstTopic = 4;

    // A member learns of the leader of a region without a replica here only from the placement group.
    private static readonly TimeSpan _leaderInterval = TimeSpan.FromMilliseconds(20);

    private readonly StoreHost _host;
    private readonly RequestRetries _retries;
    private readonly LeaderlessRegions _leaderless;

    /// <summary>Creates it for a store that is not open yet. It creates no file before the first topic.</summary>
    public QueueStore(
        QueueStoreOptions options,
        RegionStore regions,
        IFileSystem files,
        string dataPath,
        StoreHost host,
        TimeProvider time)
    {
        Options = options;
        Regions = regions;
        DataPath = dataPath;
        Time = time;
        _host = host;
        _retries = new RequestRetries(options.RequestTimeout, time);
        _leaderless = new LeaderlessRegions(options.ElectionTimeout, time);
        Holds = new BackupHolds(time);
        Catalog = new(options, host, time) { Holds = Holds };
        Consumers = new CoordinatorHost(Catalog, options, time);
        Disk = new DiskWait(time, warning => host.Events.OnRemark(warning));
        Machines = new QueueMachineFactory(
            files,
            Path.Combine(dataPath, Folder),
            options.Files with { OpenFilesMax = RegionStore.OpenFilesOf(OpenFiles.GetLimit()) },
            Waits.Wake,
            Fail)
        {
            WaitForDisk = Disk.Wait,
            KeepsFiles = () => Holds.KeepsFiles && !regions.Space.RefusesMessages,
            OnDamage = damage => options.Events.OnDamage(damage.Message),
        };
        Settings = new SettingAdmission(this);
        Range = new QueueRange(Machines, regions, Disk, IsConnected);
        Skips = new OffsetSkip(this);
        Deletion = new TopicDeletion(this, host);
        Placement = new QueuePlacement(host, regions, this);
        Outbox = new OutboxTopics(this);
        regions.Topics = Outbox;
    }

    /// <summary>The settings.</summary>
    public QueueStoreOptions Options { get; }

    /// <summary>The clock.</summary>
    public TimeProvider Time { get; }

    /// <summary>The ID of this member's store.</summary>
    public ulong StoreId => Options.StoreId;

    /// <summary>The data directory of the store.</summary>
    public string DataPath { get; }

    /// <summary>The catalog.</summary>
    public CatalogAccess Catalog { get; }

    /// <summary>The coordinator of consumer groups.</summary>
    public CoordinatorHost Consumers { get; }

    /// <summary>The replicas of queue regions on this member. A reader needs no request to the group.</summary>
    public QueueMachineFactory Machines { get; }

    /// <summary>Declares the queue regions to the store.</summary>
    public QueueRange Range { get; }

    /// <summary>The placement of all regions, and the disk.</summary>
    public RegionStore Regions { get; }

    /// <summary>Makes the cluster create queue regions.</summary>
    public QueuePlacement Placement { get; }

    /// <inheritdoc/>
    public bool HasKafkaAddress => Options.Address is not null;

    /// <summary>The commands that wait for a full disk.</summary>
    public DiskWait Disk { get; }

    /// <summary>The checks of the settings of topics.</summary>
    public SettingAdmission Settings { get; }

    /// <summary>What running backups need from this member.</summary>
    public BackupHolds Holds { get; }

    /// <summary>Where offsets continue after a loss or a deletion.</summary>
    public OffsetSkip Skips { get; }

    /// <summary>Deletes topics.</summary>
    public TopicDeletion Deletion { get; }

    /// <summary>Checks the messages of writes.</summary>
    public OutboxTopics Outbox { get; }

    /// <summary>The readers that wait.</summary>
    public BatchWaits Waits { get; } = new();

    /// <summary>
    /// Each region's share of <see cref="QueueStoreOptions.ProducersMax"/>. A leader does not know the other regions of
    /// its followers, so it could not enforce a limit for their sum.
    /// </summary>
    public long RegionProducersMax => Math.Max(1, Options.ProducersMax / Math.Max(1, Machines.Count));

    /// <summary>
    /// Makes the cluster create the catalog, unless it exists, and waits until this member's copy is up to date and has
    /// its address. Later calls complete at once.
    /// </summary>
    public Task EnsureAsync(CancellationToken cancellation) => Catalog.EnsureAsync(cancellation);

    /// <inheritdoc/>
    public long SizeOf(GroupId region) => Machines.Find(region)?.SizeBytes ?? 0;

    /// <inheritdoc/>
    public Task<byte[]> PlanSkipAsync(GroupId region, bool isEmpty, CancellationToken cancellation) =>
        Skips.PlanAsync(region, isEmpty, cancellation);

    /// <inheritdoc/>
    public Task<string> NamePartitionsAsync(GroupId region, CancellationToken cancellation) =>
        Catalog.NamePartitionsAsync(region, cancellation);

    /// <summary>Finds a topic. Returns null only after a linearizable read.</summary>
    public async ValueTask<Topic?> FindTopicAsync(string name, CancellationToken cancellation) =>
        Catalog.View.FindTopic(name)
            ?? (await Catalog.ReadViewAsync(cancellation).ConfigureAwait(false)).FindTopic(name);

    /// <summary>Creates a topic, or only checks the request. The first topic waits for the queue regions.</summary>
    public Task<TopicResult> CreateTopicAsync(
        string name, int partitions, TopicSetting[] settings, bool isDryRun, CancellationToken cancellation) =>
        CreateTopicAsync(new CreateTopic(name, partitions, settings, [], isDryRun), replicas: 1, cancellation);

    /// <summary>Chooses the regions for a topic that should have so many replicas, and proposes it.</summary>
    public async Task<TopicResult> CreateTopicAsync(CreateTopic command, int replicas, CancellationToken cancellation)
    {
        if (command.Check() is { } refusal)
        {
            return refusal;
        }

        command = command with { Regions = await ChooseRegionsAsync(cancellation).ConfigureAwait(false) };
        return replicas > 1 && await FindTopicAsync(command.Name, cancellation).ConfigureAwait(false) is null
            && Settings.CheckFactor(command.Name, replicas, command.Regions) is { } reason
            ? TopicResult.Refused(TopicStatus.TooFewReplicas, reason)
            : await Settings.ProposeAsync(command.InOldestFormat(), cancellation).ConfigureAwait(false);
    }

    /// <summary>Raises the number of partitions of a topic to this total, or only checks the request.</summary>
    public async Task<TopicResult> AddPartitionsAsync(
        string name, int partitions, bool isDryRun, CancellationToken cancellation)
    {
        if (await FindTopicAsync(name, cancellation).ConfigureAwait(false) is not { } topic)
        {
            return TopicResult.Unknown(name);
        }

        if (partitions > topic.Partitions
            && await PartitionGrowth.FindObstacleAsync(this, topic, cancellation).ConfigureAwait(false) is { } obstacle)
        {
            return TopicResult.Refused(TopicStatus.InvalidPartitions, obstacle);
        }

        var regions = await ChooseRegionsAsync(cancellation).ConfigureAwait(false);
        var command = new AddPartitions(name, partitions, regions, isDryRun);
        return await Catalog.ProposeAsync(command, term: null, cancellation).ConfigureAwait(false);
    }

    /// <summary>Whether this member believes that it leads a region.</summary>
    public bool Leads(GroupId region) => _host.StatusOf(region) is { IsLeader: true, Failure: null }
        && ObjectionTo(region) is null;

    /// <summary>Returns the term of this member's replica of a region; 0 if it has none.</summary>
    public ulong TermOf(GroupId region) => _host.StatusOf(region)?.Term ?? 0;

    /// <summary>Returns a number that changes when clients write to another part on this member.</summary>
    public ulong CountOtherWrites() => _host.Groups.List()
        .Where(group => group.Id != CatalogAccess.Id && group.Id != RegionNumber.Placement
            && !RegionNumber.IsQueue(RegionNumber.Of(group.Id)))
        .Aggregate(0UL, (sum, group) => unchecked(sum + group.Status.CommitIndex));

    /// <summary>Whether a store is this one, or is connected to it.</summary>
    public bool IsConnected(ulong store) => store == StoreId || Options.IsConnected(store);

    /// <summary>Returns the stores of a region: from this member's replica, or else from the placement group.</summary>
    public RegionLeadership FindReplicas(GroupId region)
    {
        var report = Regions.Replicas.State.Regions.GetValueOrDefault(RegionNumber.Of(region))?.Report;
        var (leader, voters) = (report?.Leader ?? 0, report?.Voters ?? []);
        var (term, generation) = (report?.Term ?? 0, report?.Version ?? 0);
        if (_host.StatusOf(region) is { Failure: null, Configuration: { Members.IsEmpty: false } members } status)
        {
            leader = members.TryGetMember(status.Leader, out var member) ? member.Store.Value : 0;
            voters = [.. members.Members.ToArray().Where(one => members.IsVoter(one.Replica)).Select(StoreOf)];
            (term, generation) = (status.Term, members.RecoveryGeneration);
        }
        else if (leader == StoreId)
        {
            leader = 0;
        }

        var isUsable = Catalog.View.FindMember(leader) is not null && IsConnected(leader);

        // The epochs of a running recovery would be far ahead of those of the lives that it is about to store.
        generation = Math.Min(generation, Regions.Replicas.State.RecoveryGeneration);
        return new RegionLeadership(isUsable ? leader : 0, voters, new RegionTerm(term, generation));

        static ulong StoreOf(Member member) => member.Store.Value;
    }

    /// <summary>
    /// Waits until <see cref="FindReplicas"/> has a leader for each region, for all together at most one election
    /// timeout. A client that learns of no leader asks again much later. It skips regions that have failed.
    /// </summary>
    public async Task WaitForLeadersAsync(IEnumerable<GroupId> regions, CancellationToken cancellation)
    {
        var begun = Time.GetTimestamp();
        foreach (var region in regions.Distinct())
        {
            while (_leaderless.IsElecting(region, hasLeader: FindReplicas(region).Leader != 0)
                && Time.GetElapsedTime(begun) < Options.ElectionTimeout)
            {
                await Task.Delay(_leaderInterval, Time, cancellation).ConfigureAwait(false);
            }
        }
    }

    /// <summary>
    /// Proposes one of <see cref="QueueCommands"/> and returns its result. It is never retried. If this member has a
    /// replica, the command is queued before the call returns, so commands keep the order of the calls.
    /// </summary>
    public ValueTask<ReadOnlyMemory<byte>> ProposeAsync(
        GroupId region, ReadOnlyMemory<byte> command, CancellationToken cancellation) =>
        ProposeAsync(region, command, new LocalChannel(region, _host), cancellation);

    /// <summary>Proposes one of <see cref="QueueCommands"/> through a channel to the region.</summary>
    public async ValueTask<ReadOnlyMemory<byte>> ProposeAsync(
        GroupId region, ReadOnlyMemory<byte> command, IGroupChannel channel, CancellationToken cancellation)
    {
        using var write = await Holds.BeginWriteAsync().ConfigureAwait(false);
        if ((Range.ObjectionOfDisk(command.Span, region) ?? ObjectionTo(region)) is { } objection)
        {
            throw objection;
        }

        using var limit = new CancellationTokenSource(Options.RequestTimeout, Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, limit.Token);
        try
        {
            return await channel.ProposeAsync(command, term: null, either.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException exception) when (!cancellation.IsCancellationRequested)
        {
            throw new RaftException(
                RaftErrorCode.TimedOut,
                RequestOutcome.Unknown,
                $"no answer within {Options.RequestTimeout}",
                exception);
        }
    }

    /// <summary>
    /// Sends one of <see cref="QueueQueries"/> as a linearizable read, also to a region on other members.
    /// </summary>
    public async ValueTask<ReadOnlyMemory<byte>> QueryAsync(
        GroupId region, ReadOnlyMemory<byte> query, CancellationToken cancellation)
    {
        var read = await _retries.SendAsync(
            (Channel: new LocalChannel(region, _host), Query: query),
            RepeatedRequest.Read,
            static (request, limit) => request.Channel.ReadAsync(request.Query, ReadConsistency.Linearizable, limit),
            cancellation).ConfigureAwait(false);
        return read.Answer;
    }

    /// <summary>Reads the partitions of a region that have been used, also from other members.</summary>
    public async Task<PartitionStatus[]> ReadStatusesAsync(GroupId region, CancellationToken cancellation) =>
        QueueQueries.ParsePartitions(
            (await QueryAsync(region, QueueQueries.Partitions(topic: -1), cancellation).ConfigureAwait(false)).Span);

    /// <summary>
    /// Returns this member's replica after a linearizable read, so that it has all batches that were acknowledged
    /// before the call. Fails with <see cref="RaftErrorCode.UnknownGroup"/> if there is no replica.
    /// </summary>
    public async ValueTask<QueueMachine> ReadLatestAsync(GroupId region, CancellationToken cancellation)
    {
        if (_host.StatusOf(region) is not null)
        {
            await QueryAsync(region, ReadOnlyMemory<byte>.Empty, cancellation).ConfigureAwait(false);
            if (_host.StatusOf(region) is not null && Machines.Find(region) is { } machine)
            {
                return machine;
            }
        }

        throw new RaftException(
            RaftErrorCode.UnknownGroup, RequestOutcome.NotApplied, "this member has no replica of the queue region");
    }

    /// <summary>
    /// Waits until one of the partitions has another end offset, is trimmed or gets another leader, at most for this
    /// time. The caller then reads them again.
    /// </summary>
    public async Task WaitForBatchesAsync(
        IReadOnlyList<AwaitedPartition> partitions, TimeSpan limit, CancellationToken cancellation)
    {
        // The reader is added before the check, so a batch is either seen by the check or ends the wait.
        var reader = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Waits.Add(partitions, reader);
        try
        {
            if (partitions.All(one => Machines.Find(one.Region)?.GetStatus(one.Partition).EndOffset == one.EndOffset))
            {
                await ChangeSignal.WaitAsync(reader.Task, limit, Time, cancellation).ConfigureAwait(false);
            }
        }
        finally
        {
            Waits.Remove(partitions, reader);
        }
    }

    // A command that waits for the disk fails when the store stops, which is no further failure.
    private void Fail(Exception cause)
    {
        if (!Disk.IsStopping || cause is not FileSystemException { Failure: FileFailure.NoSpace })
        {
            _host.Events.FailJob("store messages", cause);
        }
    }

    private RaftException? ObjectionTo(GroupId region) => _host.StatusOf(RegionNumber.Placement) is { } placement
        ? Regions.Replicas.ObjectionTo(region, Regions.Replicas.GenerationOf(_host, placement))
        : null;

    // Returns the regions that may get partitions. Neighbors have different leaders, which spreads a new topic.
    private async Task<ulong[]> ChooseRegionsAsync(CancellationToken cancellation)
    {
        using var limit = new CancellationTokenSource(RequestTimeoutsOfFirstTopic * Options.RequestTimeout, Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, limit.Token);
        try
        {
            var ready = await Placement.DemandAsync(either.Token).ConfigureAwait(false);
            return
            [
                .. ready.GroupBy(region => FindReplicas(region).Leader)
                    .SelectMany(led => led.Index())
                    .OrderBy(region => region.Index)
                    .Select(region => region.Item.Value),
            ];
        }
        catch (OperationCanceledException exception) when (!cancellation.IsCancellationRequested)
        {
            throw new RaftException(
                RaftErrorCode.TimedOut,
                RequestOutcome.NotApplied,
                "no queue region has all its copies yet: start all members, and see `sampan region list`",
                exception);
        }
    }
}
