using Sampan.Composition;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.GroupAccess;

/// <summary>Runs work once in each term in which this store leads a group.</summary>
internal static class LeaderWork
{
    private static readonly TimeSpan _repeatDelay = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Returns work that begins again after a request has failed for a passing reason, such as a stalled disk. Such a
    /// failure would otherwise end the application, although the same failure in another term does not.
    /// </summary>
    public static Func<LeaderTerm, Task> Repeated(Func<LeaderTerm, Task> work, GroupId group, StoreHost host) =>
        async term =>
        {
            while (true)
            {
                try
                {
                    await work(term).ConfigureAwait(false);
                    return;
                }
                catch (RaftException failure) when (IsPassing(failure) && !term.Ended.IsCancellationRequested)
                {
                    await Task.Delay(_repeatDelay, host.Time, term.Ended).ConfigureAwait(false);
                    host.Events.OnRemark(
                        $"group {group}: the work of its leader begins again after: {failure.Message}");
                }
            }
        };

    /// <summary>Returns when it is stopped, or the store stops. Exceptions of the work go to the caller.</summary>
    public static async Task RunAsync(
        LocalChannel channel, RequestRetries retries, Func<LeaderTerm, Task> work, CancellationToken stopping)
    {
        try
        {
            var status = await GroupWatch.NextAsync(channel, retries, seen: null, stopping).ConfigureAwait(false);
            while (status is not null)
            {
                var leads = status.IsLeader
                    && await HasAppliedAsync(channel, retries, status.Term, stopping).ConfigureAwait(false);
                status = leads
                    ? await RunTermAsync(channel, retries, work, status, stopping).ConfigureAwait(false)
                    : await GroupWatch.NextAsync(channel, retries, status, stopping).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // It was stopped.
        }
    }

    private static bool IsPassing(RaftException failure) => failure.IsRetryable
        || failure is { Outcome: RequestOutcome.Unknown, Code: not (RaftErrorCode.Poisoned or RaftErrorCode.Stopped) };

    // A leader answers a read when it has committed an entry of its term and applied everything before it.
    private static async ValueTask<bool> HasAppliedAsync(
        LocalChannel channel, RequestRetries retries, ulong? term, CancellationToken stopping)
    {
        while (channel.Group.Status is { IsLeader: true } status && status.Term == term)
        {
            try
            {
                await channel.Group.ReadAsync(new Barrier(), ReadConsistency.Linearizable, stopping)
                    .ConfigureAwait(false);
                return true;
            }
            catch (RaftException)
            {
                // The group has no quorum, or the store is busy.
                await retries.WaitAsync(stopping).ConfigureAwait(false);
            }
        }

        return false;
    }

    private static async ValueTask<GroupStatus?> RunTermAsync(
        LocalChannel channel,
        RequestRetries retries,
        Func<LeaderTerm, Task> work,
        GroupStatus led,
        CancellationToken stopping)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        var running = work(new LeaderTerm(led.Term, ended.Token));
        var status = led;
        try
        {
            while (status is { IsLeader: true } && status.Term == led.Term)
            {
                var next = GroupWatch.NextAsync(channel, retries, status, ended.Token).AsTask();
                var first = await Task.WhenAny(next, running).ConfigureAwait(false);
                if (first == running && !running.IsCompletedSuccessfully)
                {
                    break;
                }

                status = await next.ConfigureAwait(false);
            }
        }
        finally
        {
            await ended.CancelAsync().ConfigureAwait(false);
            await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        // Requests of the work fail when its term ends, and this store may learn of the end later.
        var isFailure = running.Exception is { InnerException: not RaftException }
            || (!running.IsCompletedSuccessfully
                && await HasAppliedAsync(channel, retries, led.Term, stopping).ConfigureAwait(false));
        if (isFailure)
        {
            await running.ConfigureAwait(false);
        }

        return await GroupWatch.NextAsync(channel, retries, seen: null, stopping).ConfigureAwait(false);
    }
}
