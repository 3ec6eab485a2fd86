using Sampan.Base;
using Sampan.MultiRaft.Abstractions;
using Sampan.Ranges;
using Sampan.Regions.Protocol;
using Sampan.Routing;

namespace Sampan.Transactions;

/// <summary>Executes the writes of one client, within a region or across regions. Any thread.</summary>
internal sealed class WriteCoordinator
{
    // Guards the fields below.
    private readonly Lock _gate = new();
    private readonly KeyHeat _heat = new();
    private readonly Prng _delays;
    private UInt128 _lastId;
    private long _lastStartTicks;
    private int _completing;
    private TaskCompletionSource? _completed;

    /// <summary>A coordinator without writes.</summary>
    public WriteCoordinator(RegionRouter router, IRegionDirectory directory, TimeProvider time)
    {
        (Router, Time, Resolver) = (router, time, new IntentResolver(router, time) { DefersDeletion = true });
        _lastId = directory.DrawBits() >> 1;
        Permits = new WritePermits(directory, time);
        _delays = new Prng(unchecked((ulong)directory.DrawBits()));
    }

    /// <summary>Reaches the regions.</summary>
    public RegionRouter Router { get; }

    /// <summary>The clock.</summary>
    public TimeProvider Time { get; }

    /// <summary>Orders the writes.</summary>
    public WritePermits Permits { get; }

    /// <summary>Completes the writes.</summary>
    public IntentResolver Resolver { get; }

    /// <summary>Executes a write, and returns the result that a single region would give.</summary>
    public ValueTask<RegionResult> WriteAsync(WriteOperation[] writes, CancellationToken cancellation) =>
        writes.Length == 1 ? Router.WriteAsync(writes, cancellation) : WriteSeveralAsync(writes, cancellation);

    /// <summary>Executes a write with ranges. Its result has what the pieces of the ranges have found.</summary>
    public async Task<RegionResult> WriteAsync(RangeDivision ranges, CancellationToken cancellation)
    {
        var begin = Time.GetTimestamp();
        if (ranges.Divide().Count == 1
            && await Router.WriteAsync(ranges.Writes, cancellation, begin).ConfigureAwait(false)
                is { Status: not RegionStatus.NotHere } result)
        {
            return result;
        }

        await Router.Unsettled.SettleAsync(ranges.Writes, cancellation).ConfigureAwait(false);
        var across = new CrossRegionWrite(this, ranges.Writes, begin, cancellation).RunAsync(ranges);
        result = await WaitAsync(across, ranges.Writes, cancellation).ConfigureAwait(false);
        return RequireAdmitted(result, ranges.Writes);
    }

    /// <summary>Returns a result, or throws a <see cref="RaftException"/> if the write has waited too long.</summary>
    public RegionResult RequireAdmitted(RegionResult result, WriteOperation[] writes)
    {
        if (result.Status == RegionStatus.Queued)
        {
            throw result.Failed < 0 ? RefuseOverload() : Router.RefuseBusy(writes[result.Failed].Key);
        }

        return result;
    }

    /// <summary>Returns the ID of a new attempt.</summary>
    public UInt128 NextId()
    {
        lock (_gate)
        {
            return ++_lastId;
        }
    }

    /// <inheritdoc cref="KeyHeat.ChooseHome"/>
    public int ChooseHome(WriteOperation[] writes)
    {
        lock (_gate)
        {
            return _heat.ChooseHome(writes);
        }
    }

    /// <summary>Returns a start time that no other write of this client has.</summary>
    public long NextStartTicks()
    {
        var now = Time.GetUtcNow().UtcTicks;
        lock (_gate)
        {
            return _lastStartTicks = Math.Max(_lastStartTicks + 1, now);
        }
    }

    /// <summary>Returns a random delay from half of a limit to that limit.</summary>
    public TimeSpan DrawDelay(TimeSpan limit)
    {
        lock (_gate)
        {
            return limit == TimeSpan.Zero ? limit : limit - _delays.NextBelow(limit / 2);
        }
    }

    /// <summary>Observes the completion of a write. If it fails, the members complete the write.</summary>
    public async Task FollowAsync(Task completion)
    {
        lock (_gate)
        {
            _completing++;
        }

        await completion.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_gate)
        {
            if (--_completing == 0)
            {
                _completed?.SetResult();
                _completed = null;
            }
        }
    }

    /// <summary>Completes when no answered write of this client has intents anymore.</summary>
    public Task WhenIdleAsync()
    {
        lock (_gate)
        {
            return _completing == 0
                ? Task.CompletedTask
                : (_completed ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        }
    }

    private async ValueTask<RegionResult> WriteSeveralAsync(WriteOperation[] writes, CancellationToken cancellation)
    {
        var begin = Time.GetTimestamp();
        CrossRegionWrite? across = null;
        for (var delay = TimeSpan.Zero; ; delay = RegionRouter.Next(delay))
        {
            RegionResult result;
            var parts = Router.Divide(writes, static write => write.Key);
            if (parts.Count == 1)
            {
                result = await Router.WriteAsync(writes, cancellation, begin).ConfigureAwait(false);
            }
            else
            {
                await Router.Unsettled.SettleAsync(writes, cancellation).ConfigureAwait(false);
                across ??= new CrossRegionWrite(this, writes, begin, cancellation);
                result = await WaitAsync(across.RunAsync(parts), writes, cancellation).ConfigureAwait(false);
            }

            if (result.Status != RegionStatus.NotHere)
            {
                return RequireAdmitted(result, writes);
            }

            await Router.WaitAsync(writes[0].Key, begin, delay, cancellation).ConfigureAwait(false);
        }
    }

    // A canceled write continues until it has freed its keys.
    private async ValueTask<RegionResult> WaitAsync(
        Task<RegionResult> across, WriteOperation[] writes, CancellationToken cancellation)
    {
        try
        {
            return await across.WaitAsync(cancellation).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            Router.Unsettled.Follow(writes, across);
            throw;
        }
    }

    private static RaftException RefuseOverload() => new(
        RaftErrorCode.TimedOut,
        RequestOutcome.NotApplied,
        "The write has waited too long behind other writes across regions: this client sends more of them than the "
        + "cluster can commit.");
}
