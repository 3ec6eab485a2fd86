using System.Collections.Concurrent;
using Sampan.Base;
using Sampan.Composition;
using Sampan.Durability;
using Sampan.GroupAccess;
using Sampan.Health;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Sessions;

namespace Sampan.Guarding;

/// <summary>
/// Creates the <see cref="GuardedMachine{TState}"/> of each group of an application, and runs the jobs that they need.
/// Any thread.
/// </summary>
internal sealed class StateGuards : IDisposable
{
    private const int ParallelGroups = 16;

    private static readonly TimeSpan _memoryInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan _drainDelay = TimeSpan.FromMilliseconds(5);

    private readonly ConcurrentDictionary<GroupId, GuardedGroup> _groups = new();
    private readonly StoreHost _host;
    private readonly SampanOptions _options;
    private readonly StoreEnvironment _environment;
    private readonly Lazy<uint> _build;

    // Ends the start of the state machines that the store has found on its disk.
    private Action? _opened;

    /// <summary>Creates it for a store that has not started, and whose groups have these types.</summary>
    public StateGuards(StoreHost host, SampanOptions options, StoreEnvironment environment, Log log, Func<Type[]> types)
    {
        _host = host;
        _options = options;
        _environment = environment;
        Log = log;
        Budget = new DigestBudget(host.Time);
        Memory = new StateMemory(environment.Heap, host.Time, text => log.StoreWarning(text));
        Shapes = new ShapeCheck(host);
        OnDisk = new DurableStates(host, environment.Files, options.FullDataPath, log);
        _build = new(() => BuildId.Of(types()));
        host.Questions.Answer(Question.Digest, Answer);
    }

    /// <summary>The log of the store.</summary>
    public Log Log { get; }

    /// <summary>Is raised when a replica stops serving.</summary>
    public ChangeSignal Doubted { get; } = new();

    /// <summary>Is raised when a record must be synced.</summary>
    public ChangeSignal Urged { get; } = new();

    /// <summary>The <see cref="BuildId"/> of the application.</summary>
    public uint Build => _build.Value;

    /// <summary>Limits the digests before answers.</summary>
    public DigestBudget Budget { get; }

    /// <summary>Watches the memory of the states.</summary>
    public StateMemory Memory { get; }

    /// <summary>Compares commands with what the other members can read.</summary>
    public ShapeCheck Shapes { get; }

    /// <summary>The groups that the jobs visit.</summary>
    public DueGroups Due { get; } = new();

    /// <summary>The states that keep their data on disk.</summary>
    public DurableStates OnDisk { get; }

    /// <summary>The <see cref="GuardedGroup.Problem"/> of each group that has one, the worst first.</summary>
    public IEnumerable<(string Text, bool IsUnready)> Problems => All.Select(group => group.Problem)
        .OfType<(string Text, bool IsUnready)>().OrderByDescending(problem => problem.IsUnready)
        .Concat(Memory.Warning is { } warning ? [(warning, false)] : []);

    private IEnumerable<GuardedGroup> All => _groups.Select(entry => entry.Value).OrderBy(group => group.Id);

    /// <summary>Returns the guard of a group; null if this store has no state machine of it.</summary>
    public GuardedGroup? Find(GroupId group) => _groups.GetValueOrDefault(group);

    /// <summary>Creates a state machine.</summary>
    public IStateMachine Create<TState>(GroupId id, CommandSet<TState> commands, SampanGroups declared)
        where TState : class, new()
    {
        var rules = new GuardRules
        {
            Store = _options.Store,
            Build = Build,
            BootTicks = _environment.ReadBootTime(_environment.Time).UtcTicks,
            StartTicks = _host.Time.GetUtcNow().UtcTicks,
            Proposer = _host.NextRandom() | 1,
            IsRecovered = !_host.IsOpen,
            IsDurable = CommandSet<TState>.IsDurable,
            AcceptsChanges = BuildId.IsAccepted(Build, _options),
            FreeBytes = () => _environment.Heap.Read() is var (limit, used) ? limit - used : 0,
        };
        var group = new GuardedGroup(id, rules, FileOf(id), this, _host);
        var record = rules.IsRecovered ? group.File.Read() : null;
        var parts = new GuardedParts<TState>(commands, rules, group.Trust, group, record);
        var machine = rules.IsDurable
            ? OnDisk.Create(group, parts, declared)
            : new GuardedMachine<TState>(parts, new MemoryStorage<TState>(parts));
        _opened += rules.IsRecovered ? machine.Open : null;
        _groups[id] = group;
        Due.Add(group);
        return machine;
    }

    /// <summary>Continues when the store has opened its data directory, and before it starts.</summary>
    public void Open()
    {
        _opened?.Invoke();
        _opened = null;
    }

    /// <summary>Forgets a deleted state machine.</summary>
    public void Delete(GroupId id)
    {
        if (_groups.TryRemove(id, out var group))
        {
            Due.Delete(group);
        }

        using var file = group?.File ?? FileOf(id);
        file.Delete();
    }

    /// <summary>Returns why a request must not reach a group now; null if it may.</summary>
    public RaftException? ObjectionTo(GroupId id, bool isCommand) => Find(id)?.Trust switch
    {
        { Refusal: { } refusal } => new(refusal.Code, RequestOutcome.NotApplied, refusal.Reason),
        _ when !isCommand => null,
        { Facts.IsClosing: true } => new(RaftErrorCode.Stopped, RequestOutcome.NotApplied, "The store stops."),
        _ => Memory.Refusal is { } reason ? new(RaftErrorCode.NoSpace, RequestOutcome.NotApplied, reason) : null,
    };

    /// <summary>Declares the jobs.</summary>
    public StoreJob[] DeclareJobs() =>
    [
        // Even an idle group records its build.
        new("record the build", stopping => Task.WhenAll(All.Select(group => group.WakeAsync(stopping)))),
        StoreJob.Every(_options.ElectionTimeout, "compare the states", CompareAllAsync),
        StoreJob.Every(
            _options.ElectionTimeout, "sync the records", SyncAllAsync) with { NextChange = () => Urged.Next },
        StoreJob.Every(
            _options.ElectionTimeout, "verify the states", VerifyAllAsync) with { NextChange = () => Doubted.Next },
        new("watch the memory", WatchMemoryAsync)
        {
            Interval = () => Memory.IsRelevant ? _memoryInterval : _options.ElectionTimeout,
        },
    ];

    /// <summary>
    /// Saves all states before the store stops, so that the next version applies none of their commands again. The
    /// replicas first accept no more entries, and apply those that they have. So each committed command has been
    /// applied by a majority, with the code that acknowledged it.
    /// </summary>
    public async Task CloseAsync()
    {
        var (groups, begin) = (All.ToList(), _host.Time.GetTimestamp());
        groups.ForEach(group => group.Trust.Change(facts => facts with { IsClosing = true }));
        while (groups.Exists(IsBehind) && _host.Time.GetElapsedTime(begin) < _options.ElectionTimeout)
        {
            await Task.Delay(_drainDelay, _host.Time).ConfigureAwait(false);
        }

        var saved = groups.Where(group => group.Trust.Now.Trust.Serves || group.IsDurable);
        foreach (var some in saved.Chunk(ParallelGroups))
        {
            await Task.WhenAll(some.Select(SaveAsync)).ConfigureAwait(false);
        }

        await SyncAllAsync(CancellationToken.None).ConfigureAwait(false);

        static bool IsBehind(GuardedGroup group) =>
            group is { Trust.Refusal: null, Running.Status: var status }
            && status.AppliedIndex < (status.Leader == ReplicaId.None ? status.CommitIndex : status.LastIndex);
    }

    /// <summary>Closes the files, after the store has stopped.</summary>
    public void Dispose() => All.ToList().ForEach(group => group.File.Dispose());

    private static async Task SaveAsync(GuardedGroup group)
    {
        try
        {
            // The state machine records the orderly stop, even if its snapshot is current. A state on disk commits.
            await group.WakeAsync(CancellationToken.None).ConfigureAwait(false);
            if (group is { IsDurable: false, Running: { Status.AppliedIndex: > 0 } raft }
                && (group.Trust.CommandBytes > 0 || group.Trust.Facts.HasInitialValues))
            {
                await raft.TakeSnapshotAsync(CancellationToken.None).ConfigureAwait(false);
            }
        }
        catch (RaftException failure)
        {
            group.Report($"No snapshot was taken, so the next start applies commands again: {failure.Message}");
        }
    }

    private RecordFile FileOf(GroupId id) => new(_environment.Files, _options.FullDataPath, id);

    private byte[] Answer(ByteReader question)
    {
        var (id, index) = (new GroupId(question.UInt64()), question.UInt64());
        return Find(id) is { Running: { } raft } group
            ? DigestAnswer.Of(group, raft.Status.AppliedIndex, index).Encode()
            : [0];
    }

    private Task VerifyAllAsync(CancellationToken stopping)
    {
        foreach (var group in Due.List().Where(group => !group.Trust.Now.Trust.Serves))
        {
            var verification = new StateVerification(group, _host, _options.ElectionTimeout);
            _host.Jobs.Begin("verify a state", group.Id.Value, verification.RunAsync);
        }

        return Task.CompletedTask;
    }

    private Task SyncAllAsync(CancellationToken stopping) =>
        Due.List().Select(group => group.File).Where(file => file.Tend()).ToList() is { Count: > 0 } urgent
            ? _host.RunBlockingAsync(
                "record-sync", () => RecordFile.TrySync(urgent, _environment.Files, _options.FullDataPath))
            : Task.CompletedTask;

    private Task WatchMemoryAsync(CancellationToken stopping)
    {
        var (objectBytes, largestJsonBytes) = Due.SumSizes();
        foreach (var group in Memory.Update(objectBytes, largestJsonBytes) ? Due.List() : [])
        {
            var measured = group.Trust.Facts.Checks is [.., var last] ? last.CommandBytes : 0;
            if (group.Trust.CommandBytes > measured && group is { IsDurable: false, Running: { } raft })
            {
                _host.Jobs.Begin("measure a state", group.Id.Value, limit =>
                    GuardedGroup.TryProposeAsync(raft, RequestFormat.EncodeCheck(proposer: 0), limit));
            }
        }

        return Task.CompletedTask;
    }

    private async Task CompareAllAsync(CancellationToken stopping)
    {
        Array.ForEach(Due.List(), Due.MaybeRetire);
        var due = Due.List().Select(group => (Group: group, Round: group.Schedule.BeginRound(group.Trust)))
            .Where(one => one.Round != default
                && one.Group.Trust is { Refusal: null, Facts.IsClosing: false });
        foreach (var some in due.ToArray().Chunk(ParallelGroups))
        {
            // A group without a majority must not delay the other groups. A later round tries again.
            using var limit = new CancellationTokenSource(20 * _host.Disk.Interval, _host.Time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, stopping);
            Task all = Task.WhenAll(some.Select(one => ReplicaComparison.RunAsync(one.Group, one.Round, either.Token)));
            await all.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (all.Exception?.InnerExceptions.Any(cause => cause is not RaftException) == true)
            {
                await all.ConfigureAwait(false);
            }
        }
    }
}
