using Sampan.MultiRaft.Abstractions;
using Sampan.Regions.Protocol;
using Sampan.Routing;

namespace Sampan.Transactions;

/// <summary>
/// Completes writes whose outcome is known, for their callers and for the members. Each method can be repeated, and
/// throws a <see cref="RaftException"/> if it is incomplete. Any thread.
/// </summary>
internal sealed class IntentResolver(RegionRouter router, TimeProvider time)
{
    /// <summary>
    /// Whether a record is deleted only with the next steps for its region, which saves a log entry. If no step
    /// follows, the region's leader deletes the record.
    /// </summary>
    public bool DefersDeletion { get; init; }

    /// <summary>Resolves the intents of a write, and only then deletes the record at its home.</summary>
    public async Task CompleteAsync(
        UInt128 id, ReadOnlyMemory<byte> home, IReadOnlyList<ReadOnlyMemory<byte>> keys, ulong revision)
    {
        await ResolveAsync(id, keys, revision).ConfigureAwait(false);
        var forget = new TransactionStep(TransactionStepKind.Forget, id) { Home = home };
        if (!DefersDeletion || !router.TryDefer(forget))
        {
            RequireDone(await router.SendAsync(forget).ConfigureAwait(false));
        }
    }

    /// <summary>Applies the intents of these keys, or drops them if the revision is 0.</summary>
    public Task ResolveAsync(UInt128 id, IReadOnlyList<ReadOnlyMemory<byte>> keys, ulong revision) => ResolveAsync(
        new(TransactionStepKind.Resolve, id) { Keys = keys, Revision = revision }, time.GetTimestamp(), TimeSpan.Zero);

    /// <summary>Returns the revision of an intent's write if it has committed. Otherwise it is aborted: 0.</summary>
    public async Task<ulong> AskAsync(TransactionRow intent) => RequireDone(await router.SendAsync(
        new(TransactionStepKind.Ask, intent.Id) { Home = intent.Home, DeadlineTicks = intent.DeadlineTicks })
        .ConfigureAwait(false)).Revision;

    private static RegionResult RequireDone(RegionResult result) => result.Status == RegionStatus.Done
        ? result
        : throw new RaftException(
            RaftErrorCode.InvalidRequest, RequestOutcome.NotApplied, $"a region refused a step: {result.Status}");

    private Task ResolveAsync(TransactionStep step, long begin, TimeSpan delay) => step.Keys.Count == 1
        ? SendAsync(step, begin, delay)
        : Task.WhenAll(router.Divide(step.Keys, static key => key).Select(part => SendAsync(
            new(step.Kind, step.Id) { Keys = part.ConvertAll(i => step.Keys[i]), Revision = step.Revision },
            begin,
            delay)));

    private async Task SendAsync(TransactionStep step, long begin, TimeSpan delay)
    {
        var result = await router.SendAsync(step).ConfigureAwait(false);
        if (result.Status != RegionStatus.NotHere)
        {
            // A move has cut a range intent, whose next pieces can be in other regions.
            if (RequireDone(result).Found is [_, ..] pieces)
            {
                await ResolveAsync(step.Id, [.. pieces.Select(piece => piece.Key)], step.Revision)
                    .ConfigureAwait(false);
            }

            return;
        }

        await router.WaitAsync(step.FirstKey, begin, delay, CancellationToken.None).ConfigureAwait(false);
        await ResolveAsync(step, begin, RegionRouter.Next(delay)).ConfigureAwait(false);
    }
}
