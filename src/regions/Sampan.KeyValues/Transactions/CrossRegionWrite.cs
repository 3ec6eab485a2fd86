using Sampan.MultiRaft.Abstractions;
using Sampan.Regions.Machine.Format;
using Sampan.Regions.Machine.State;
using Sampan.Regions.Machine.Transactions;
using Sampan.Regions.Machine.Writes;
using Sampan.Routing;

namespace Sampan.Transactions;

/// <summary>
/// The caller's side of one write across regions: it prepares all parts but one, lets the home decide, and resolves the
/// intents in the background. After a conflict, it begins another attempt with a new ID. One caller at a time.
/// </summary>
internal sealed class CrossRegionWrite(
    WriteCoordinator coordinator, WriteOperation[] operations, long begin, CancellationToken cancellation)
{
    // The caller may reuse its bytes while the intents are resolved.
    private readonly WriteOperation[] _writes =
        Array.ConvertAll(operations, static write => write with { Key = write.Key.ToArray() });

    private readonly long _startTicks = coordinator.NextStartTicks();
    private readonly int _home = coordinator.ChooseHome(operations);

    // The time of a home that has refused a deadline.
    private long _homeTicks;

    // The delay while older writes wait too, and the number of conflicts since then.
    private TimeSpan _queueDelay;
    private int _conflicts;

    // The present attempt.
    private UInt128 _id;

    /// <summary>Executes the write. The result is <c>NotHere</c> if a part has keys in several regions.</summary>
    public async Task<RegionResult> RunAsync(List<List<int>> positions)
    {
        // Checks can share their intents, and the keys at the home get none.
        var keys = Array.ConvertAll(
            _writes, static write => (Key: new Bytes(write.Key), IsShared: write.Kind == OperationKind.Check));
        var homePart = positions.FindIndex(part => part.Contains(_home));
        positions[homePart].ForEach(position => keys[position].IsShared = true);
        var place = coordinator.Queue.Enter(keys);
        try
        {
            if (await coordinator.Queue.WaitAsync(place).ConfigureAwait(false) is { } busy)
            {
                coordinator.Router.RequireTime(begin, busy.Memory);
            }

            return await RepeatAsync(positions, homePart).ConfigureAwait(false);
        }
        finally
        {
            coordinator.Queue.Leave(place);
        }
    }

    private async ValueTask<RegionResult> RepeatAsync(List<List<int>> positions, int homePart)
    {
        while (true)
        {
            _id = coordinator.NextId();
            var others = positions.ConvertAll(part => new Part(part, _writes));
            var home = others[homePart];
            others.Remove(home);
            var last = await AttemptAsync(home, others).ConfigureAwait(false);
            if (last.Result.Status is not (RegionStatus.Yield or RegionStatus.Queued or RegionStatus.Aborted))
            {
                return Combine(last, others);
            }

            _homeTicks = Math.Max(_homeTicks, last.Result.DeadlineTicks);
            await PauseAsync(last).ConfigureAwait(false);
        }
    }

    // Returns the part whose result ends the attempt.
    private async ValueTask<Part> AttemptAsync(Part home, List<Part> others)
    {
        try
        {
            if (await PrepareAsync(others).ConfigureAwait(false) is { } refused)
            {
                return refused;
            }

            // An earlier operation may fail too, and the result names the first one.
            var failed = others.Exists(static part => part.HasFailed)
                ? others.Where(static part => part.HasFailed).MinBy(static part => part.Failed)
                : null;
            if (failed?.Failed == 0)
            {
                return failed;
            }

            var step = PlanDecision(home, others, commits: failed is null);
            await SendAsync(home, step).ConfigureAwait(false);
            while (home.Result.Status == RegionStatus.Wait)
            {
                await PauseAsync(home).ConfigureAwait(false);
                await SendAsync(home, step).ConfigureAwait(false);
            }

            return failed is not null
                && (home.Result.Status == RegionStatus.Done || (home.HasFailed && home.Failed > failed.Failed))
                    ? failed
                    : home;
        }
        finally
        {
            Complete(home, others);
        }
    }

    // Returns a part that could not get its intents; null if all have them.
    private async ValueTask<Part?> PrepareAsync(List<Part> parts)
    {
        while (true)
        {
            await (parts is [var only] ? PrepareAsync(only) : Task.WhenAll(parts.Select(PrepareAsync)))
                .ConfigureAwait(false);
            parts = parts.FindAll(static part => !part.MayHaveEffect);
            if (!parts.TrueForAll(static part => part.Result.Status == RegionStatus.Wait) || parts.Count == 0)
            {
                return parts.Find(static part => part.Result.Status != RegionStatus.Wait);
            }

            await PauseAsync(parts[0]).ConfigureAwait(false);
        }
    }

    private Task PrepareAsync(Part part) => SendAsync(part, new TransactionStep(TransactionStepKind.Prepare, _id)
    {
        Home = _writes[_home].Key,
        ChangesHome = _writes[_home].Kind != OperationKind.Check,
        StartTicks = _startTicks,
        DeadlineTicks = _homeTicks,
        Operations = part.Operations,
    });

    private TransactionStep PlanDecision(Part home, List<Part> others, bool commits)
    {
        var (deadline, revision, bytes, changed) = (long.MaxValue, 0UL, 0, new List<ReadOnlyMemory<byte>>(1));
        foreach (var part in others)
        {
            deadline = Math.Min(deadline, part.Result.DeadlineTicks);
            revision = Math.Max(revision, part.Result.Revision);
            bytes = Math.Min(bytes + part.Result.Bytes, RegionLimits.BytesMax + 1);
            part.AddKeys(changed, hasChecks: false);
        }

        return new TransactionStep(commits ? TransactionStepKind.Decide : TransactionStepKind.Probe, _id)
        {
            Home = _writes[_home].Key,
            ChangesHome = _writes[_home].Kind != OperationKind.Check,
            StartTicks = _startTicks,
            DeadlineTicks = deadline,
            Revision = revision,
            Bytes = bytes,
            Keys = changed,
            Operations = home.Operations,
        };
    }

    // A step that was sent is not canceled, because its answer says which intents must be resolved, and how.
    private async Task SendAsync(Part part, TransactionStep step)
    {
        cancellation.ThrowIfCancellationRequested();
        try
        {
            part.MayHaveEffect = step.Kind != TransactionStepKind.Probe;
            part.Result = await coordinator.Router.SendAsync(step, CancellationToken.None).ConfigureAwait(false);
            part.MayHaveEffect &= step.Kind == TransactionStepKind.Prepare
                ? part.Result.DeadlineTicks > 0
                : part.Result.Status == RegionStatus.Done;
        }
        catch (RaftException failure) when (failure.Outcome == RequestOutcome.NotApplied)
        {
            part.MayHaveEffect = false;
            throw;
        }
        catch (RaftException failure) when (step.Kind != TransactionStepKind.Decide)
        {
            // Without a decision, the write never takes effect.
            throw new RaftException(failure.Code, RequestOutcome.NotApplied, failure.Message, failure);
        }
    }

    private void Complete(Part home, List<Part> others)
    {
        if (home is { MayHaveEffect: true, Result.Status: not RegionStatus.Done })
        {
            // The decision got no answer, so only the members can find the outcome.
            return;
        }

        var keys = new List<ReadOnlyMemory<byte>>(1);
        foreach (var part in others.Where(static part => part.MayHaveEffect))
        {
            part.AddKeys(keys, hasChecks: true);
        }

        _ = coordinator.FollowAsync(home.MayHaveEffect
            ? coordinator.Resolver.CompleteAsync(_id, _writes[_home].Key, keys, home.Result.Revision)
            : coordinator.Resolver.ResolveAsync(_id, keys, revision: 0));
    }

    // The key is idle until the write that is next in line returns, so that one hardly pauses.
    private Task PauseAsync(Part refused)
    {
        coordinator.Router.RequireTime(begin, _writes[refused.Failed].Key);
        var isQueued = refused.Result.Status == RegionStatus.Queued;
        (_queueDelay, _conflicts) = isQueued ? (RegionRouter.Next(_queueDelay), 0) : (_queueDelay, _conflicts + 1);
        var limit = isQueued ? _queueDelay : TimeSpan.FromMilliseconds(Math.Clamp(_conflicts - 3, 0, 25));
        return Task.Delay(coordinator.DrawDelay(limit), coordinator.Time, cancellation);
    }

    private RegionResult Combine(Part last, List<Part> others)
    {
        var result = last.Result;
        if (result.Status != RegionStatus.Done)
        {
            return new RegionResult
            {
                Status = result.Status,
                Revision = result.Revision,
                Failed = last.Failed,
                Found = result.Found,
            };
        }

        var found = new FoundKey[_writes.Length];
        last.CopyFound(found);
        others.ForEach(part => part.CopyFound(found));
        return new RegionResult { Status = RegionStatus.Done, Revision = result.Revision, Found = found };
    }

    /// <summary>The operations of an attempt in one region.</summary>
    private sealed class Part
    {
        private static readonly RegionResult _unanswered = new() { Status = RegionStatus.Unchanged };

        private readonly List<int> _positions;

        public Part(List<int> positions, WriteOperation[] writes)
        {
            (_positions, Operations) = (positions, new WriteOperation[positions.Count]);
            for (var i = 0; i < Operations.Length; i++)
            {
                Operations[i] = writes[positions[i]];
            }
        }

        public WriteOperation[] Operations { get; }

        public RegionResult Result { get; set; } = _unanswered;

        // Whether it may have intents or, at the home, may have committed.
        public bool MayHaveEffect { get; set; }

        public bool HasFailed =>
            Result.Status is RegionStatus.ConditionFailed or RegionStatus.NotANumber or RegionStatus.TooLarge;

        // The position in the whole write of the operation that has failed or must wait.
        public int Failed => _positions[Result.Failed];

        public void AddKeys(List<ReadOnlyMemory<byte>> keys, bool hasChecks)
        {
            foreach (var operation in Operations)
            {
                if (hasChecks || operation.Kind != OperationKind.Check)
                {
                    keys.Add(operation.Key);
                }
            }
        }

        public void CopyFound(FoundKey[] found)
        {
            for (var i = 0; i < _positions.Count; i++)
            {
                found[_positions[i]] = Result.Found[i];
            }
        }
    }
}
