using Sampan.Connections;
using Sampan.Plan;
using Sampan.Records;
using Sampan.Transactional;

namespace Sampan.Running;

/// <summary>The right of this instance to run one saga. It writes the record, and renews itself. One caller.</summary>
/// <remarks>
/// Others change the record meanwhile, and answers get lost. After a failed write, the record tells what has happened:
/// <list type="number">
/// <item>Only an owner changes <see cref="SagaRecord.Serial"/>, by one with each write.</item>
/// <item>With this claim and the former number, another writer has added a signal or a request.</item>
/// <item>With this claim and the next number, an attempt whose answer was lost has taken effect.</item>
/// <item>In any other case, also with an older record from a backup, the claim is lost.</item>
/// </list>
/// </remarks>
internal sealed class SagaClaim(SagaContext context, SagaEntry saga)
{
    // During a call, the owner looks for the request of an operator at these intervals.
    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan _abandonTime = TimeSpan.FromSeconds(2);

    private readonly string _owner = saga.Record.Owner;
    private bool _isLost;

    /// <summary>The saga as this owner has written or read it last.</summary>
    public SagaEntry Saga { get; private set; } = saga;

    /// <summary>Its record.</summary>
    public SagaRecord Record => Saga.Record;

    /// <summary>Whether the owner may write and call. After the end of the claim, another instance may have.</summary>
    public bool IsHeld => !_isLost && Record.Owner.Length > 0 && Remaining > TimeSpan.Zero;

    private TimeSpan Remaining => Record.Due - context.Clock.Now ?? TimeSpan.Zero;

    private bool NeedsRenewal => Remaining < context.Environment.ClaimTime * 2 / 3;

    /// <summary>
    /// Writes a record, and retries while the claim lasts. Returns false if the claim is lost, or if another writer has
    /// changed the record, which <see cref="Record"/> then shows.
    /// </summary>
    public async Task<bool> TryWriteAsync(SagaRecord next, CancellationToken stop)
    {
        var now = context.Clock.Now;
        next = WaitRules.Park(next, now) with { Serial = Record.Serial + 1 };
        if (next.Owner.Length > 0 && NeedsRenewal)
        {
            next = next with { Due = now + context.Environment.ClaimTime };
        }

        RetryDelay? delay = null;
        while (IsHeld)
        {
            try
            {
                if (await context.Store.TryWriteAsync(Saga.AsFound, next, stop).ConfigureAwait(false) is { } revision)
                {
                    Saga = new SagaEntry(Saga.Id, next, revision);
                    return true;
                }

                Adopt(await context.Store.ReadAsync(Saga.Id, stop).ConfigureAwait(false), next.Serial);
                return Record.Serial == next.Serial;
            }
            catch (EtcdException failure)
            {
                // A full disk or a missing right can be repaired, and the saga then continues.
                Log.WriteFailed(context.Logger, context.Keys.Name, failure.Message);
            }

            await (delay ??= new RetryDelay(context.Time)).WaitAsync(stop).ConfigureAwait(false);
        }

        return false;
    }

    /// <summary>
    /// Makes a call, and keeps the claim meanwhile. Returns null if a request or the loss of the claim has ended the
    /// call. A call that ignores its token is left behind.
    /// </summary>
    public async Task<CallOutcome?> CallAsync(
        Func<CancellationToken, Task<CallOutcome>> call, TimeSpan limit, CancellationToken lost)
    {
        using var late = new CancellationTokenSource(limit, context.Time);
        using var ended = new CancellationTokenSource(Timeout.InfiniteTimeSpan, context.Time);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(lost, late.Token, ended.Token);
        var calling = call(stop.Token);
        while (!await HasEndedAsync().ConfigureAwait(false))
        {
            // The cluster may not answer, and the call must still end with the claim.
            EndWithClaim();
            await KeepAsync(lost).ConfigureAwait(false);
            EndWithClaim();
            if (!IsHeld || Record is { Request: not null } or { Cancel: not null })
            {
                await ended.CancelAsync().ConfigureAwait(false);
            }
        }

        if (calling.IsCompletedSuccessfully || !stop.IsCancellationRequested)
        {
            return await calling.ConfigureAwait(false);
        }

        lost.ThrowIfCancellationRequested();
        return late.IsCancellationRequested
            ? new CallOutcome(CallResult.Unknown, $"no answer within {limit.TotalSeconds:0} s")
            : null;

        async ValueTask<bool> HasEndedAsync()
        {
            await ((Task)calling).WaitAsync(_interval, context.Time, stop.Token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return calling.IsCompleted || stop.IsCancellationRequested;
        }

        void EndWithClaim() => ended.CancelAfter(Remaining is { Ticks: > 0 } rest ? rest : TimeSpan.Zero);
    }

    /// <summary>
    /// Tries once to leave the saga to other instances, which otherwise wait for the end of the claim.
    /// </summary>
    public async Task AbandonAsync()
    {
        if (IsHeld)
        {
            using var limit = new CancellationTokenSource(_abandonTime, context.Time);
            var left = Record.Release(context.Clock.Now) with { MayHaveRun = true };
            await Failures.OfAsync(context.Store.TryWriteAsync(Saga.AsFound, left, limit.Token)).ConfigureAwait(false);
        }
    }

    private async Task KeepAsync(CancellationToken stop)
    {
        if (NeedsRenewal)
        {
            await TryWriteAsync(Record, stop).ConfigureAwait(false);
            return;
        }

        try
        {
            Adopt(await context.Store.ReadAsync(Saga.Id, stop).ConfigureAwait(false), Record.Serial);
        }
        catch (EtcdException)
        {
            // The renewal reports an outage that lasts.
        }
    }

    private void Adopt(FoundSaga found, long written)
    {
        if (found.Entry is { } entry && string.Equals(entry.Record.Owner, _owner, StringComparison.Ordinal)
            && (entry.Record.Serial == Record.Serial || entry.Record.Serial == written))
        {
            Saga = entry;
            return;
        }

        _isLost = true;
    }
}
