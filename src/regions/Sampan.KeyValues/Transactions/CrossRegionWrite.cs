using Sampan.MultiRaft.Abstractions;
using Sampan.Ranges;
using Sampan.Regions.Protocol;
using Sampan.Routing;

namespace Sampan.Transactions;

/// <summary>
/// The caller's side of one write across regions: it prepares all parts but one, lets the home decide, and resolves the
/// intents in the background. After a conflict, it begins another attempt with a new ID. One caller at a time.
/// </summary>
internal sealed class CrossRegionWrite(
    WriteCoordinator coordinator, WriteOperation[] operations, long begin, CancellationToken cancellation)
{
    // A write that begins later would probably run out of time, and only delay the others.
    private const double WaitingShare = 0.8;

    // The caller may reuse its bytes while the intents are resolved.
    private readonly WriteOperation[] _writes =
        Array.ConvertAll(operations, static write => write with { Key = write.Key.ToArray() });

    private readonly long _startTicks = coordinator.NextStartTicks();
    private readonly int _home = coordinator.ChooseHome(operations);

    // Divides a write with ranges; otherwise null.
    private RangeDivision? _ranges;

    // The time of a home that has refused a deadline.
    private long _homeTicks;

    // How often older requests were waiting too, and the number of conflicts since then.
    private int _queued;
    private int _conflicts;
    private bool _isLate;

    // The present attempt.
    private UInt128 _id;

    /// <summary>
    /// Executes the write. The result is <c>NotHere</c> if a part has keys in several regions, and <c>Queued</c> if the
    /// write has waited too long for a permit; <c>Failed</c> is then the position of its busy key, or -1. Exceptions
    /// would be too slow for that in an overload.
    /// </summary>
    public Task<RegionResult> RunAsync(List<List<int>> positions) =>
        RunAsync(() => positions.ConvertAll(part => WritePart.Of(part, _writes)));

    /// <summary>
    /// The same for a write with ranges, whose result is never <c>NotHere</c>. The result has what the pieces of the
    /// ranges have found, in any order.
    /// </summary>
    public Task<RegionResult> RunAsync(RangeDivision ranges)
    {
        _ranges = ranges;
        return RunAsync(ranges.Divide);
    }

    private async Task<RegionResult> RunAsync(Func<List<WritePart>> divide)
    {
        var busy = coordinator.Permits.FindBusy(_writes.Select(static write => new Bytes(write.Key)));
        while (true)
        {
            var (ofKey, ofAll, widens) = (default(WritePermits.Permit), default(WritePermits.Permit), false);
            try
            {
                ofKey = busy is null ? default : await BeginPermitAsync(busy).ConfigureAwait(false);
                ofAll = _isLate ? default : await BeginPermitAsync(key: null).ConfigureAwait(false);
                if (_isLate)
                {
                    var position = Array.FindIndex(_writes, write => new Bytes(write.Key) == busy);
                    return new RegionResult { Status = RegionStatus.Queued, Failed = position };
                }

                var others = divide();
                _id = coordinator.NextId();
                var last = await AttemptAsync(others).ConfigureAwait(false);
                if (last.Result.Status is not (RegionStatus.Yield or RegionStatus.Queued or RegionStatus.Aborted))
                {
                    // A write that fails changes no key, so others like it can run at the same time.
                    widens = busy is { } key
                        && (last.HasFailed || Array.TrueForAll(_writes, write => CanShare(write, key)));
                    return Combine(last, others);
                }

                // An abort says that the write was slow, and not that a key is busy.
                var isAborted = last.Result.Status == RegionStatus.Aborted;
                var refused = isAborted ? default(Bytes?) : new Bytes(_writes[last.Failed].Key);
                if (refused is not null && refused == busy)
                {
                    coordinator.Permits.Narrow(ofKey);
                }

                (busy, _homeTicks) = (refused ?? busy, Math.Max(_homeTicks, last.Result.DeadlineTicks));
                await PauseAsync(last).ConfigureAwait(false);
            }
            finally
            {
                coordinator.Permits.End(ofAll, widens: false);
                coordinator.Permits.End(ofKey, widens);
            }
        }
    }

    // The home takes no intent.
    private bool CanShare(WriteOperation write, Bytes key) => new Bytes(write.Key) != key
        || new Bytes(_writes[_home].Key) == key || !write.IsChange || write.IsNumeric;

    private async ValueTask<WritePermits.Permit> BeginPermitAsync(Bytes? key)
    {
        var waiting = coordinator.Permits.BeginAsync(key, _startTicks);
        var hasWaited = !waiting.IsCompleted;
        var permit = await waiting.ConfigureAwait(false);
        _isLate = hasWaited && coordinator.Router.HasUsed(begin, WaitingShare);
        return permit;
    }

    // Returns the part whose result ends the attempt. The list then has the other parts.
    private async ValueTask<WritePart> AttemptAsync(List<WritePart> others)
    {
        var home = TakeHome(others);
        try
        {
            for (var delay = TimeSpan.Zero; ; delay = RegionRouter.Next(delay))
            {
                var last = await PrepareAsync(others).ConfigureAwait(false)
                    ?? await DecideAsync(home, others).ConfigureAwait(false);
                if (_ranges is null || last.Result.Status != RegionStatus.NotHere)
                {
                    return last;
                }

                var parts = _ranges.DivideAgain(home, _writes[_home].Key);
                await WaitForMoveAsync(parts, delay).ConfigureAwait(false);
                home = TakeHome(parts);
                others.AddRange(parts);
            }
        }
        finally
        {
            WritePart.Replace(others);
            Complete(home, others);
        }
    }

    private WritePart TakeHome(List<WritePart> parts)
    {
        var position = parts.FindIndex(part => part.Has(_home, _writes[_home].Key.Span));
        var home = parts[position];
        parts.RemoveAt(position);
        return home;
    }

    // Returns the part with the first operation that has failed, or otherwise the home.
    private async ValueTask<WritePart> DecideAsync(WritePart home, List<WritePart> others)
    {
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

    // Returns a part that could not get its intents; null if all have them.
    private async ValueTask<WritePart?> PrepareAsync(List<WritePart> all)
    {
        for (var parts = all.FindAll(static part => !part.MayHaveEffect); parts.Count > 0;)
        {
            await PrepareEachAsync(parts, TimeSpan.Zero).ConfigureAwait(false);
            WritePart.Replace(all);
            parts = all.FindAll(static part => !part.MayHaveEffect);
            if (parts.Find(static part => part.Result.Status != RegionStatus.Wait) is { } refused)
            {
                return refused;
            }

            if (parts.Count > 0)
            {
                await PauseAsync(parts[0]).ConfigureAwait(false);
            }
        }

        return null;
    }

    private Task PrepareEachAsync(List<WritePart> parts, TimeSpan delay) =>
        parts is [var only] ? PrepareAsync(only, delay) : Task.WhenAll(parts.Select(one => PrepareAsync(one, delay)));

    // During a split, a chunk of the range is moving at nearly every moment. So the other parts keep their intents.
    private async Task PrepareAsync(WritePart part, TimeSpan delay)
    {
        var step = new TransactionStep(TransactionStepKind.Prepare, _id)
        {
            Home = _writes[_home].Key,
            ChangesHome = _writes[_home].IsChange,
            StartTicks = _startTicks,
            DeadlineTicks = _homeTicks,
            Operations = part.Operations,
        };
        await SendAsync(part, step).ConfigureAwait(false);
        if (_ranges is not null && part.Result.Status == RegionStatus.NotHere)
        {
            part.Successors = _ranges.DivideAgain(part, home: null);
            await WaitForMoveAsync(part.Successors, delay).ConfigureAwait(false);
            await PrepareEachAsync(part.Successors, RegionRouter.Next(delay)).ConfigureAwait(false);
        }
    }

    // New parts are sent at once, before the next chunk moves.
    private Task WaitForMoveAsync(List<WritePart> parts, TimeSpan delay) => coordinator.Router.WaitAsync(
        parts[0].Operations[0].Key, begin, parts.Count > 1 ? TimeSpan.Zero : delay, cancellation);

    private TransactionStep PlanDecision(WritePart home, List<WritePart> others, bool commits)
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
            ChangesHome = _writes[_home].IsChange,
            StartTicks = _startTicks,
            DeadlineTicks = deadline,
            Revision = revision,
            Bytes = bytes,
            Keys = changed,
            Operations = home.Operations,
        };
    }

    // A step that was sent is not canceled, because its answer says which intents must be resolved, and how.
    private async Task SendAsync(WritePart part, TransactionStep step)
    {
        cancellation.ThrowIfCancellationRequested();
        try
        {
            part.MayHaveEffect = step.Kind != TransactionStepKind.Probe;
            part.Result = await coordinator.Router.SendAsync(step, begin, CancellationToken.None).ConfigureAwait(false);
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

    private void Complete(WritePart home, List<WritePart> others)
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
    private Task PauseAsync(WritePart refused)
    {
        coordinator.Router.RequireTime(begin, _writes[refused.Failed].Key);
        var isQueued = refused.Result.Status == RegionStatus.Queued;
        (_queued, _conflicts) = isQueued ? (_queued + 1, 0) : (_queued, _conflicts + 1);
        var limit = TimeSpan.FromMilliseconds(isQueued ? Math.Min(_queued + 1, 50) : Math.Clamp(_conflicts - 3, 0, 25));
        return Task.Delay(coordinator.DrawDelay(limit), coordinator.Time, cancellation);
    }

    private RegionResult Combine(WritePart last, List<WritePart> others)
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

        if (_ranges is not null)
        {
            FoundKey[] pieces = [.. others.Append(last).SelectMany(static part => part.Result.Found)];
            return new RegionResult { Status = RegionStatus.Done, Revision = result.Revision, Found = pieces };
        }

        var found = new FoundKey[_writes.Length];
        last.CopyFound(found);
        others.ForEach(part => part.CopyFound(found));
        return new RegionResult { Status = RegionStatus.Done, Revision = result.Revision, Found = found };
    }
}
