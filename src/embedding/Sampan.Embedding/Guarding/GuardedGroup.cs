using Sampan.Composition;
using Sampan.Health;
using Sampan.Io;
using Sampan.Json;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Guarding;

/// <summary>Connects the state machine of one group with the jobs of its store. Any thread.</summary>
internal sealed class GuardedGroup(GroupId id, GuardRules rules, RecordFile file, StateGuards guards, StoreHost host)
    : IGuardHost
{
    // A replica that differs again within this time does so because of its code, and not by accident.
    private static readonly TimeSpan _repairMemory = TimeSpan.FromHours(1);

    // Guards the fields below. No other lock is taken while it is held.
    private readonly Lock _gate = new();
    private (string Text, bool IsOutvoted)? _difference;
    private (string Text, long Timestamp)? _repair;
    private bool _hasDiskError;

    /// <summary>The group.</summary>
    public GroupId Id => id;

    /// <summary>The rules of its state machine.</summary>
    public GuardRules Rules => rules;

    /// <summary>Whether its state is an <see cref="IDurableState"/>.</summary>
    public bool IsDurable => rules.IsDurable;

    /// <summary>The record of what the replica has applied.</summary>
    public RecordFile File => file;

    /// <summary>What the replica knows about its state. Its state machine is the first to ask.</summary>
    public ReplicaTrust Trust => field ??= new ReplicaTrust(rules, this);

    /// <summary>When the state is checked and compared.</summary>
    public CheckSchedule Schedule { get; } = new(host.Time);

    /// <summary>Whether its state machine was deleted. <see cref="DueGroups"/> guards it.</summary>
    public bool IsDeleted { get; set; }

    /// <summary>Whether no job has work for it. Only the job that compares the states asks.</summary>
    public bool IsIdle => Trust.Now.Trust.Serves && file.IsAtRest && Schedule.IsComplete(Trust);

    /// <summary>The replica; null if it has stopped, or if this state machine was deleted.</summary>
    public IRaftGroup? Running =>
        guards.Find(id) == this && host.ReplicaOf(id) is { Status.Failure: null } raft ? raft : null;

    /// <summary>Whether the replica has recently taken the state of the majority.</summary>
    public bool WasRepaired => RecentRepair is not null;

    /// <summary>The worst finding, and whether callers should use another store; null without findings.</summary>
    public (string Text, bool IsUnready)? Problem
    {
        get
        {
            var (facts, refusal, repair) = (Trust.Facts, Trust.Refusal, RecentRepair);
            lock (_gate)
            {
                var finding = facts.Loss ?? facts.CheckpointFailure ?? facts.Mismatch;
                return (refusal?.Reason ?? _difference?.Text ?? finding ?? repair) is { } text
                    ? ($"group {id}: {text}", refusal is not null || _difference?.IsOutvoted == true)
                    : null;
            }
        }
    }

    private string? RecentRepair
    {
        get
        {
            lock (_gate)
            {
                return _repair is var (text, at) && host.Time.GetElapsedTime(at) < _repairMemory ? text : null;
            }
        }
    }

    /// <summary>Proposes an entry of the guards, and returns why that has failed, if it is known.</summary>
    public static async Task<RaftException?> TryProposeAsync(IRaftGroup raft, byte[] entry, CancellationToken limit)
    {
        Task proposal = raft.ProposeAsync(entry, limit).AsTask();
        await proposal.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return proposal.Exception?.InnerException as RaftException;
    }

    /// <summary>Lets the state machine see a change of its <see cref="Trust"/>, as it does after each step.</summary>
    public async Task WakeAsync(CancellationToken cancellation)
    {
        var read = Running?.ReadAsync(new GroupAccess.Barrier(), ReadConsistency.Local, cancellation).AsTask();
        await (read ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>
    /// Asks the other members about a check entry. Returns the answers of running replicas, and whether all stores have
    /// answered.
    /// </summary>
    public async Task<(Dictionary<ulong, DigestAnswer> Answers, bool IsComplete)> AskAsync(
        IRaftGroup raft, ulong index, CancellationToken cancellation)
    {
        var others = OthersOf(raft);
        var body = StoreQuestions.Encode(id.Value, index);
        var all = await host.Questions.AskAsync(others, Question.Digest, body, cancellation).ConfigureAwait(false);
        var answers = from one in all
                      let answer = DigestAnswer.TryDecode(one.Value)
                      where answer.HasValue
                      select (one.Key, answer.Value);
        return (answers.ToDictionary(), all.Count == others.Length);
    }

    /// <summary>The other stores of the group.</summary>
    public ulong[] OthersOf(IRaftGroup raft) =>
        [.. raft.Status.Configuration.Members.ToArray().Select(member => member.Store.Value).Except([rules.Store])];

    /// <inheritdoc/>
    public void Report(string problem, Exception? cause = null) => guards.Log.StateProblem(id.Value, problem, cause);

    /// <inheritdoc/>
    public void Save(ReadOnlySpan<byte> record, bool isUrgent)
    {
        try
        {
            file.Write(record, isUrgent);
            OnChanged();

            // The records of new groups can wait for the next round, which syncs many together.
            if (isUrgent && rules.IsRecovered)
            {
                guards.Urged.Raise();
            }
        }
        catch (FileSystemException failure)
        {
            // Only the thread that applies commands uses this field.
            if (!_hasDiskError)
            {
                Report($"The store cannot record what it applies, so it cannot verify a replay: {failure.Message}");
            }

            _hasDiskError = true;
        }
    }

    /// <inheritdoc/>
    public void OnChanged() => guards.Due.Add(this);

    /// <inheritdoc/>
    public void OnTrustChanged(TrustStatus before, TrustStatus after, TrustActions actions)
    {
        OnChanged();
        if (actions.HasFlag(TrustActions.Report) && after.Refusal is { } refusal)
        {
            Report(refusal.Reason);
        }

        if (actions.HasFlag(TrustActions.SaveState) && !IsDurable)
        {
            host.Jobs.Begin("save a state", id.Value, stopping =>
                Running?.TakeSnapshotAsync(stopping).AsTask() ?? Task.CompletedTask);
        }

        if (before.Trust.Serves && !after.Trust.Serves)
        {
            guards.Doubted.Raise();
        }
        else if (before.Trust.IsWrong && after.Trust.Serves)
        {
            OnRepaired(before);
        }
    }

    /// <inheritdoc/>
    public void RunAside(Action work) => host.Jobs.Begin("handle a large state", host.NextRandom(), _ =>
        host.RunBlockingAsync("large-state", () =>
        {
            work();
            return true;
        }));

    /// <inheritdoc/>
    public bool MaySpend(long bytes) => guards.Budget.TrySpend(bytes);

    /// <inheritdoc/>
    public bool HasOtherShape(StoredType command) => guards.Shapes.FindOthers(id, command).Length > 0;

    /// <summary>Records a comparison. It is complete if every member has answered for the same index.</summary>
    public void OnCompared(string? difference, bool isComplete)
    {
        bool isNew;
        lock (_gate)
        {
            isNew = _difference is null || (isComplete && _difference.Value.IsOutvoted);
            if (isComplete || _difference is null)
            {
                _difference = difference is null ? null : (difference, IsOutvoted: false);
            }
        }

        if (isNew && difference is not null)
        {
            Report(difference);
        }
    }

    private void OnRepaired(TrustStatus wrong)
    {
        var text = $"The store has replaced its state with that of the leader, and serves again. {wrong.Cause}";
        var wasOutvoted = wrong.Trust.Has(Doubts.Outvoted) && !wrong.Trust.Has(Doubts.Disputed);
        var isRepeated = wasOutvoted && WasRepaired;
        lock (_gate)
        {
            _difference = isRepeated ? (text, true) : null;
            _repair = wasOutvoted ? (text, host.Time.GetTimestamp()) : _repair;
        }

        Report(text);
    }
}
