using Sampan.Backups;
using Sampan.Base;
using Sampan.GroupAccess;
using Sampan.Health;
using Sampan.Io;
using Sampan.Members;
using Sampan.Model;
using Sampan.MultiRaft;
using Sampan.MultiRaft.Abstractions;
using Sampan.Store;

namespace Sampan.Composition;

/// <summary>
/// Composes a store from its settings and groups, and starts and stops its parts in order. Embedded stores and
/// <c>sampan server</c> use it; they differ in their settings and in the words of <see cref="IStoreLog"/>. One caller
/// at a time starts and stops it. Parts declare their groups and answers before <see cref="Open"/>, and their jobs
/// after it.
/// </summary>
internal sealed class StoreHost : IDisposable
{
    private readonly HostOptions _options;
    private readonly SampanGroups _declared;
    private readonly StoreEvents _events;
    private readonly StoreEnvironment _environment;
    private readonly TimeProvider _time;
    private readonly ClockComparison? _clocks;
    private readonly ICompletionQueue _completions;
    private readonly ICompletionQueue _diskReads;
    private readonly LocalStore _local;

    /// <summary>Creates a host for these groups. Opens nothing.</summary>
    public StoreHost(HostOptions options, SampanGroups declared, StoreEvents events, StoreEnvironment environment)
    {
        _options = environment.Fit(options);
        _declared = declared;
        _events = events;
        _environment = environment;
        _time = environment.Time;
        _completions = environment.CreateCompletions();
        _diskReads = environment.CreateDiskReads(_time);
        Views = new ViewReader(_diskReads, _completions);
        Backups = new BackupSender(_time);
        _local = new LocalStore(options.Store.Store, declared, events, environment);
        Exclusion = new Exclusion(_local, _options, environment.Files);
        Jobs = new StoreJobs(_local);
        Questions = new StoreQuestions(_local, 4 * DiskHealth.IntervalFor(options.Store.ElectionTimeout));
        Disk = new DiskHealth(_local, Questions, options.Store.ElectionTimeout);
        Questions.Answer(Question.Disk, Disk.Answer);
        Replicas = new ReplicaQuestions(_local, Questions);
        Questions.Answer(Question.Replica, Replicas.Describe);
        Questions.AnswerLater(Question.Deletion, reader => Replicas.DeleteOwnAsync(new GroupId(reader.UInt64())));
        Readiness = new Readiness(_local, Questions);
        Questions.AnswerLater(Question.Serving, reader => Readiness.AnswerAsync(new GroupId(reader.UInt64())));
        Features = new FeatureTable(Questions, declared.ReadHoldAsync);
        Questions.Answer(Question.Features, _ => Features.Answer());
        Questions.Answer(Question.FeaturesOfAnother, Features.AnswerForAnother);
        Polls = new GroupPolls(this, () => declared.Routes);
        Questions.AnswerLater(Question.Poll, reader => Polls.AnswerAsync(new GroupId(reader.UInt64()), reader.Bytes()));
        if (_time is StoreClock clock)
        {
            _clocks = new ClockComparison(_local, Questions, clock);
            Questions.Answer(Question.Clock, _ => _clocks.Answer());
        }
    }

    /// <summary>Whether a recovery has excluded this store.</summary>
    public Exclusion Exclusion { get; }

    /// <summary>Decides when new formats may be used.</summary>
    public FeatureTable Features { get; }

    /// <summary>The state of the disk, and of the disks of other stores.</summary>
    public DiskHealth Disk { get; }

    /// <summary>Asks other stores about themselves, and answers them.</summary>
    public StoreQuestions Questions { get; }

    /// <summary>Inspects and deletes the replicas of a group on all stores.</summary>
    public ReplicaQuestions Replicas { get; }

    /// <summary>Answers and forwards the polls of watches.</summary>
    public GroupPolls Polls { get; }

    /// <summary>Asks whether replicas can serve.</summary>
    public Readiness Readiness { get; }

    /// <summary>Whether the store has handed over its groups in order to stop, and must not take any back.</summary>
    public bool IsLeaving { get; set; }

    /// <summary>The clock.</summary>
    public TimeProvider Time => _time;

    /// <inheritdoc cref="StoreEnvironment.Processors"/>
    public int Processors => _environment.Processors;

    /// <inheritdoc cref="DiskReaders.ReadTime"/>
    public TimeSpan DiskReadTime => _diskReads is DiskReaders readers ? readers.ReadTime : TimeSpan.Zero;

    /// <summary>Continues the callers of requests.</summary>
    public ICompletionQueue Completions => _completions;

    /// <summary>Tells whether work is waiting in the queue of <see cref="Completions"/>.</summary>
    public Func<bool> HasWaitingCallers =>
        _completions is ThreadPoolCompletionQueue ? ThreadPoolCompletionQueue.HasBacklog : static () => false;

    /// <summary>Logs what happens in the store.</summary>
    public StoreEvents Events => _events;

    /// <inheritdoc cref="StoreOptions.CommandBytesMax"/>
    public int CommandBytesMax => _options.Store.CommandBytesMax;

    /// <inheritdoc cref="StoreOptions.SnapshotEntries"/>
    public ulong SnapshotEntries => _options.Store.SnapshotEntries;

    /// <inheritdoc cref="LocalStore.Transport"/>
    public IPeerNetwork? Transport => _local.Transport;

    /// <inheritdoc cref="LocalStore.Peers"/>
    public ulong[] Peers => _local.Peers;

    /// <inheritdoc cref="LocalStore.Self"/>
    public StoreId Self => _local.Self;

    /// <inheritdoc cref="LocalStore.IsOpen"/>
    public bool IsOpen => _local.IsOpen;

    /// <inheritdoc cref="LocalStore.Store"/>
    public BuiltStore Store => _local.Store;

    /// <summary>The groups of the open store.</summary>
    public IGroupDirectory Groups => Store.Groups;

    /// <inheritdoc cref="LocalStore.Statuses"/>
    public IEnumerable<GroupStatus> Statuses => _local.Statuses;

    /// <summary>Completes after <see cref="Dispose"/>, when the process no longer uses the data directory.</summary>
    public Task Closed { get; private set; } = Task.CompletedTask;

    /// <summary>The background jobs. The owner disposes them before it stops the store.</summary>
    public StoreJobs Jobs { get; }

    /// <summary>
    /// Asks the cluster to create a group that exists only on demand. Then requests wait for it as for a leader. Throws
    /// a <see cref="RaftException"/> if it cannot be created now. Groups of embedded stores always exist.
    /// </summary>
    public Func<GroupId, CancellationToken, Task> EnsureGroupAsync { get; init; } = (_, _) => Task.CompletedTask;

    /// <summary>Returns why the cluster cannot create a missing group; null if no reason is known.</summary>
    public Func<GroupId, string?> ExplainMissing { get; init; } = _ => null;

    /// <summary>Why some groups refuse writes on this store; null if none do.</summary>
    public string? Refusal => _declared.Ranges.Select(range => range.Refusal).OfType<string>().FirstOrDefault();

    /// <inheritdoc cref="GroupRange.Warning"/>
    public string? Warning => _declared.Ranges.Select(range => range.Warning).OfType<string>().FirstOrDefault();

    /// <inheritdoc cref="LocalStore.IsShortOfSpace"/>
    public bool IsShortOfSpace => _local.IsShortOfSpace;

    /// <inheritdoc cref="LocalStore.IsDamaged"/>
    public bool IsDamaged => _local.IsDamaged;

    /// <summary>Reads the answers that state machines return as views.</summary>
    public ViewReader Views { get; }

    /// <summary>Reads the states of the groups.</summary>
    public BackupSender Backups { get; }

    /// <summary>
    /// Opens the port for other stores, so that no other process can use it. Throws <see cref="ArgumentException"/> for
    /// unusable certificates and <see cref="System.Net.Sockets.SocketException"/> for an unusable port.
    /// </summary>
    public void Listen() =>
        _local.Transport = _options.Port is { } port ? _environment.Listen(port, _time, _events) : null;

    /// <summary>
    /// Opens the data directory and builds a store that does not run yet. Throws what
    /// <see cref="FailureTexts.OfStart"/> explains.
    /// </summary>
    /// <param name="intercept">Returns what the store uses instead of its transport; for tests.</param>
    public void Open(Func<ITransport, ITransport>? intercept = null)
    {
        foreach (var range in _declared.Ranges)
        {
            range.Open(_options.DataPath, _environment.Files, _time);
            range.AddAnswers(this);
        }

        var transport = Transport?.Messages ?? new UnconnectedTransport();
        _local.Opened = StoreBuilder.Build(new StoreParts
        {
            Options = _options.Store with { Peers = [.. (_options.Port?.Peers ?? []).Select(peer => peer.Store)] },
            Threads = StoreThreads.For(_environment.Processors),
            Files = new TimedFileSystem(_environment.Files, Disk.Syncs.Add, _time),
            DataPath = _options.DataPath,
            SegmentBytes = _options.SegmentBytes,
            Transport = intercept?.Invoke(transport) ?? transport,
            Machines = new StateMachines(_declared),
            Runner = _environment.CreateRunner(_time, _options.Watch, _events),
            Completions = _completions,
            DiskReads = _diskReads,
            Time = _time,
            Prng = new Prng(_environment.NextRandom()),
            Events = _events,
        });
        _events.Groups = Store.Groups;
        Store.AnswerWith(Questions.AnswerAsync);
        Store.AskLearnersWith(Readiness.AskLearnersAsync);
        Store.CountVotesIf(voter => _clocks?.MayElect(voter) != false);
    }

    /// <summary>Sends a backup of the key-value store in parts, or throws a <see cref="RaftException"/>.</summary>
    public Task SendBackupAsync(Func<ReadOnlyMemory<byte>, Task> receive, CancellationToken cancellation) =>
        _declared.Ranges.Select(range => range.SendBackupAsync).FirstOrDefault(send => send is not null)
            ?.Invoke(this, receive, cancellation) ?? throw new RaftException(
                RaftErrorCode.InvalidRequest,
                RequestOutcome.NotApplied,
                "The application has no key-value store. Save its groups with `sampan group save`.");

    /// <inheritdoc cref="StoreEnvironment.ReadCpuTime"/>
    public TimeSpan ReadCpuTime() => _environment.ReadCpuTime();

    /// <inheritdoc cref="StoreEnvironment.ReadCpuWaitTime"/>
    public TimeSpan ReadCpuWaitTime() => _environment.ReadCpuWaitTime();

    /// <inheritdoc cref="StoreEnvironment.NextRandom"/>
    public ulong NextRandom() => _environment.NextRandom();

    /// <inheritdoc cref="StoreEnvironment.RunBlockingAsync"/>
    public Task<bool> RunBlockingAsync(string thread, Func<bool> call) => _local.RunBlockingAsync(thread, call);

    /// <summary>Whether a group had removed this store before its start.</summary>
    public bool WasRemoved(GroupId group) => Store.WasRemoved(group);

    /// <inheritdoc cref="LocalStore.ReplicaOf"/>
    public IRaftGroup? ReplicaOf(GroupId group) => _local.ReplicaOf(group);

    /// <inheritdoc cref="LocalStore.StatusOf"/>
    public GroupStatus? StatusOf(GroupId group) => _local.StatusOf(group);

    /// <inheritdoc cref="LocalStore.WaitForReplicaAsync"/>
    public Task WaitForReplicaAsync(GroupId group, CancellationToken cancellation) =>
        _local.WaitForReplicaAsync(group, cancellation);

    /// <inheritdoc cref="LocalStore.CanReach"/>
    public bool CanReach(StoreId store) => _local.CanReach(store);

    /// <inheritdoc cref="LocalStore.Find"/>
    public GroupRange? Find(GroupId group) => _local.Find(group);

    /// <summary>The groups that the founders create and that this store does not have.</summary>
    public IEnumerable<GroupId> FindMissing() => _declared.Ranges
        .Where(range => !range.IsDynamic)
        .Select(range => new GroupId(range.First))
        .Where(group => ReplicaOf(group) is null);

    /// <summary>The recovery generation of this store; 0 before it is open.</summary>
    public ulong RecoveryGeneration => IsOpen ? Store.RecoveryGeneration : 0;

    /// <summary>The first configuration of a group whose voters are on these stores.</summary>
    public static Configuration VotersOn(IEnumerable<ulong> stores, ulong recoveryGeneration = 0)
    {
        var first = Configuration.Of(
            stores.Order().Select(store => new Member(new ReplicaId(store), new StoreId(store))), []);
        return new(first.Voters.ToArray(), [], [], [], autoLeave: false, first.Members.ToArray(), recoveryGeneration);
    }

    /// <summary>Runs work in each term in which this store leads a group; see <see cref="LeaderWork"/>.</summary>
    public Task LeadAsync(GroupId group, Func<LeaderTerm, Task> work, CancellationToken stopping) =>
        LeaderWork.RunAsync(
            new LocalChannel(group, this),
            new RequestRetries(_options.Store.ElectionTimeout, _time),
            work,
            stopping);

    /// <summary>Starts the jobs of every store, and those that came with its groups.</summary>
    public void StartJobs() => Jobs.Start(
    [
        StoreJob.Every(Disk.Interval, "watch the disk", Disk.CheckAsync),
        StoreJob.Every(Disk.Interval, "note the contacts", Replicas.NoteContactsAsync),
        StoreJob.Every(2 * Disk.Interval, "delete removed replicas", Replicas.DeleteRemovedAsync),
        StoreJob.Every(Disk.Interval, "record an exclusion", _ => Exclusion.MaybeRecordAsync()),
        .. _clocks is null ? [] : (StoreJob[])[StoreJob.Every(Disk.Interval, "compare the clocks", _clocks.CheckAsync)],
        .. _declared.Jobs.SelectMany(declare => declare(this)),
    ]);

    /// <summary>Transfers the leadership of the groups that this store leads, before it stops.</summary>
    public Task HandOverAsync(CancellationToken cancellation) => HandOverAsync(_ => true, cancellation);

    /// <summary>The same for some groups.</summary>
    public Task HandOverAsync(Func<GroupId, bool> isSelected, CancellationToken cancellation) =>
        LeaderHandOver.RunAsync(
            (IsOpen ? Groups.List() : []).Where(one => isSelected(one.Id)).Select(one => (one, ReplicaId.None)),
            _options.Store.ElectionTimeout,
            _events,
            _time,
            cancellation);

    /// <summary>
    /// Stops the store, then its connections, and closes what the state machines share. Waiting requests are answered.
    /// Can be called again.
    /// </summary>
    public void Dispose()
    {
        _local.Opened?.Dispose();
        Transport?.Dispose();
        Closed = CloseSharedAsync();
    }

    // Completes at once, unless the store was stopped without waiting for its jobs, which may still use them.
    private async Task CloseSharedAsync()
    {
        await Jobs.DisposeAsync().ConfigureAwait(false);
        foreach (var range in _declared.Ranges)
        {
            range.Shared?.Dispose();
        }

        _declared.Guards?.OnDisk.Dispose();
    }
}
