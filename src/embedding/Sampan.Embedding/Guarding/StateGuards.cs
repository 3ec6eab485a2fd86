using System.Collections.Concurrent;
using Sampan.Base;
using Sampan.Composition;
using Sampan.Guard;
using Sampan.Health;
using Sampan.Io;
using Sampan.Json;
using Sampan.Machine;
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
    private readonly IFileSystem _files;
    private readonly Log _log;
    private readonly ReplicaComparison _comparison;
    private readonly Lazy<GuardRules> _rules;

    /// <summary>Creates it for a store that has not started, and whose groups have these types.</summary>
    public StateGuards(StoreHost host, SampanOptions options, StoreEnvironment environment, Log log, Func<Type[]> types)
    {
        (_host, _options, _files, _log) = (host, options, environment.Files, log);
        _comparison = new ReplicaComparison(host, options);
        Enums = new EnumNaming(host, options, environment.Files);
        Budget = new DigestBudget(host.Time);
        Memory = new StateMemory(environment.Heap, host.Time, Warn);
        Losses = new LossPolicy(Warn, options.ReleaseDefaults) { NamesEnums = () => Enums.IsOn };
        _rules = new(() => RulesOf(BuildId.Of(types()), environment));
        host.Questions.Answer(Question.Digest, Answer);

        // A leader of release 0.2 proposes reloads only if every member answers this.
        host.Questions.Answer(Question.State, _ => [0]);
    }

    /// <summary>Is raised when a replica stops serving.</summary>
    public ChangeSignal Doubted { get; } = new();

    /// <summary>Is raised when a record must be synced.</summary>
    public ChangeSignal Urged { get; } = new();

    /// <summary>Decides how enums are written.</summary>
    public EnumNaming Enums { get; }

    /// <summary>Limits the digests before answers.</summary>
    public DigestBudget Budget { get; }

    /// <summary>Watches the memory of the states.</summary>
    public StateMemory Memory { get; }

    /// <summary>The <see cref="GuardedGroup.Problem"/> of each group that has one, the worst first.</summary>
    public IEnumerable<(string Text, bool IsUnready)> Problems => All.Select(group => group.Problem)
        .OfType<(string Text, bool IsUnready)>().OrderByDescending(problem => problem.IsUnready)
        .Concat(Memory.Warning is { } warning ? [(warning, false)] : []);

    /// <summary>How requests and results are written.</summary>
    public LossPolicy Losses { get; }

    private IEnumerable<GuardedGroup> All => _groups.Select(entry => entry.Value).OrderBy(group => group.Id);

    /// <summary>Returns the guard of a group; null if this store has no state machine of it.</summary>
    public GuardedGroup? Find(GroupId group) => _groups.GetValueOrDefault(group);

    /// <summary>Creates a state machine.</summary>
    public IStateMachine Create<TState>(GroupId id, CommandSet<TState> commands)
        where TState : class, new()
    {
        var rules = _rules.Value with
        {
            StartTicks = _host.Time.GetUtcNow().UtcTicks,
            Proposer = _host.NextRandom() | 1,
            IsRecovered = !_host.IsOpen,

            // Release 0.2 cannot read the names of enums, so no store can return to it.
            EarlierBytesMax = () => Enums.IsOn ? 0
                : Find(id)?.HasEarlierMember == true ? int.MaxValue / 4
                : StateKeeper<TState>.CopyBytes,
        };
        var file = new RecordFile(_files, _options.FullDataPath, id);
        var group = new GuardedGroup(id, this, file, _host.Time) { Rules = rules };
        var machine = new GuardedMachine<TState>(
            commands, rules, group.Trust, group, rules.IsRecovered ? file.Read() : null);
        _groups[id] = group;
        return machine;
    }

    /// <summary>Forgets a deleted state machine.</summary>
    public void Delete(GroupId id)
    {
        _groups.TryRemove(id, out var group);
        using var file = group?.File ?? new RecordFile(_files, _options.FullDataPath, id);
        file.Delete();
    }

    /// <summary>Returns why a request must not reach a group now; null if it may.</summary>
    public RaftException? ObjectionTo(GroupId id, bool isCommand)
    {
        var trust = Find(id)?.Trust;
        return trust?.Refusal is { } refusal ? new(refusal.Code, RequestOutcome.NotApplied, refusal.Reason)
            : !isCommand ? null
            : trust?.State.IsClosing == true ? new(RaftErrorCode.Stopped, RequestOutcome.NotApplied, "The store stops.")
            : Memory.Refusal is { } reason ? new(RaftErrorCode.NoSpace, RequestOutcome.NotApplied, reason)
            : null;
    }

    /// <summary>Logs a problem.</summary>
    public void Report(GroupId group, string problem) => _log.StateProblem(group.Value, problem);

    /// <inheritdoc cref="IGuardHost.RunAside"/>
    public void RunAside(Action work) => _host.Jobs.Begin(
        "handle a large state",
        _host.NextRandom(),
        _ => _host.RunBlockingAsync("large-state", () =>
        {
            work();
            return true;
        }));

    /// <summary>Declares the jobs.</summary>
    public StoreJob[] DeclareJobs() =>
    [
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
        groups.ForEach(group => group.Trust.Change(state => state with { IsClosing = true }));
        while (groups.Exists(IsBehind) && _host.Time.GetElapsedTime(begin) < _options.ElectionTimeout)
        {
            await Task.Delay(_drainDelay, _host.Time).ConfigureAwait(false);
        }

        foreach (var some in groups.Chunk(ParallelGroups))
        {
            await Task.WhenAll(some.Select(SaveAsync)).ConfigureAwait(false);
        }

        await SyncAllAsync(CancellationToken.None).ConfigureAwait(false);

        bool IsBehind(GuardedGroup group) =>
            group.Trust.State.Serves && _host.StatusOf(group.Id) is { Failure: null } status
            && status.AppliedIndex < (status.Leader == ReplicaId.None ? status.CommitIndex : status.LastIndex);
    }

    /// <summary>Closes the files, after the store has stopped.</summary>
    public void Dispose()
    {
        foreach (var group in All)
        {
            group.File.Dispose();
        }
    }

    private void Warn(string problem) => _log.StoreWarning(problem);

    private GuardRules RulesOf(uint build, StoreEnvironment environment) => new()
    {
        Store = _options.Store,
        Build = build,
        BootTicks = (environment.Time.GetUtcNow() - environment.Time.GetElapsedTime(0)).UtcTicks,
        ChosenStrict = _options.ChosenStrict,
        Defaults = _options.ReleaseDefaults,
        AcceptsChanges = BuildId.TryParse(_options.AcceptChanges) == build,
        Losses = Losses,
        FreeBytes = () => environment.Heap.Read() is var (limit, used, _) ? limit - used : 0,
    };

    private byte[] Answer(ByteReader question)
    {
        var (id, index) = (new GroupId(question.UInt64()), question.UInt64());
        return _host.StatusOf(id) is { Failure: null } status && Find(id) is { } group
            ? DigestAnswer.Of(group.Trust.State, status.AppliedIndex, index).Encode()
            : [0];
    }

    private async Task SaveAsync(GuardedGroup group)
    {
        if (!group.Trust.State.Serves || _host.ReplicaOf(group.Id) is not { Status.Failure: null } raft)
        {
            return;
        }

        try
        {
            // The state machine records the orderly stop, even if its snapshot is current.
            await GuardedGroup.WakeAsync(raft, CancellationToken.None).ConfigureAwait(false);
            if (group.Trust.Progress.CommandBytes > 0
                || (group.Trust.State.HasInitialValues && raft.Status.AppliedIndex > 0))
            {
                await raft.TakeSnapshotAsync(CancellationToken.None).ConfigureAwait(false);
            }
        }
        catch (RaftException failure)
        {
            Report(group.Id, $"No snapshot was taken, so the next start applies commands again: {failure.Message}");
        }
    }

    // A replica that has joined its group later may have started from other initial values than the founders.
    private void Welcome(GuardedGroup group, IRaftGroup raft)
    {
        group.IsWelcomed = true;
        if (!group.Rules.IsRecovered && raft.Status.Replica.Value != _options.Store)
        {
            group.Trust.Change(state => state is { Serves: true, HasInitialValues: true, IsConfirmed: false }
                ? state with { Level = TrustLevel.Late, Reason = ReplayCheck.InitialValuesReason }
                : state);
        }

        // Then even an idle group records the build.
        _host.Jobs.Begin("record a state", group.Id.Value, stopping => GuardedGroup.WakeAsync(raft, stopping));
    }

    private Task VerifyAllAsync(CancellationToken stopping)
    {
        foreach (var group in All.Where(group => !group.IsWelcomed))
        {
            if (_host.ReplicaOf(group.Id) is { Status: { Failure: null, AppliedIndex: > 0 } } raft)
            {
                Welcome(group, raft);
            }
        }

        foreach (var group in All.Where(group => !group.Trust.State.Serves))
        {
            var verification = new StateVerification(group, _host, _comparison, _options.ElectionTimeout);
            _host.Jobs.Begin("verify a state", group.Id.Value, verification.RunAsync);
        }

        return Task.CompletedTask;
    }

    private async Task SyncAllAsync(CancellationToken stopping)
    {
        if (All.Select(group => group.File).Where(file => file.Tend()).ToList() is { Count: > 0 } urgent)
        {
            await _host.RunBlockingAsync("record-sync", () =>
            {
                RecordFile.Sync(urgent, _files, _options.FullDataPath);
                return true;
            }).ConfigureAwait(false);
        }
    }

    private Task WatchMemoryAsync(CancellationToken stopping)
    {
        var sizes = _groups.Select(entry => entry.Value.Trust.Progress).DefaultIfEmpty().ToArray();
        Memory.Update(
            sizes.Sum(one => one.StateBytes), sizes.Max(one => one.StateBytes), sizes.Sum(one => one.CommandBytes));
        foreach (var group in Memory.NeedsSizes ? All.Where(HasChanged) : [])
        {
            _host.Jobs.Begin("measure a state", group.Id.Value, limit => MeasureAsync(group.Id, limit));
        }

        return Task.CompletedTask;

        static bool HasChanged(GuardedGroup group) =>
            group.Trust.Progress.CommandBytes > (group.Trust.State.Checks is [.., var last] ? last.CommandBytes : 0);
    }

    private async Task MeasureAsync(GroupId group, CancellationToken stopping)
    {
        var check = _host.ReplicaOf(group)?.ProposeAsync(RequestFormat.EncodeCheck(proposer: 0), stopping).AsTask();
        await (check ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task CompareAllAsync(CancellationToken stopping)
    {
        await Enums.AskAsync(stopping).ConfigureAwait(false);
        var due = All.Select(group => (Group: group, Round: group.Schedule.BeginRound(group.Trust)))
            .Where(one => (one.Round != default || one.Group.Trust.Progress.Need == ReloadNeed.Due)
                && one.Group.Trust.State is { Serves: true, IsClosing: false });
        foreach (var some in due.ToArray().Chunk(ParallelGroups))
        {
            // A group without a majority must not delay the other groups. A later round tries again.
            using var limit = new CancellationTokenSource(20 * _host.Disk.Interval, _host.Time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, stopping);
            Task all = Task.WhenAll(some.Select(one => CompareAsync(one.Group, one.Round, either.Token)));
            await all.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (all.Exception?.InnerExceptions.Any(cause => cause is not RaftException) == true)
            {
                await all.ConfigureAwait(false);
            }
        }
    }

    private async Task CompareAsync(
        GuardedGroup group, (bool IsDue, StateCheck? Uncompared) round, CancellationToken limit)
    {
        if (_host.ReplicaOf(group.Id) is not { Status.Failure: null } raft)
        {
            return;
        }

        if (round.Uncompared is { } check)
        {
            await _comparison.CompareAsync(group, raft, check, limit).ConfigureAwait(false);
        }

        if (raft.Status is not { IsLeader: true, Term: var term })
        {
            return;
        }

        if (group.Trust.Progress.Need is var need && (need == ReloadNeed.Due || (need != default && round.IsDue)))
        {
            await raft.ProposeAsync(RequestFormat.EncodeReload(need), term, limit).ConfigureAwait(false);
        }

        if (round.IsDue)
        {
            await raft.ProposeAsync(RequestFormat.EncodeCheck(proposer: 0), term, limit).ConfigureAwait(false);
        }
    }
}
