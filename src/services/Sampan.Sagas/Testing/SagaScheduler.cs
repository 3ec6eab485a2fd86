using Sampan.Running;

namespace Sampan.Testing;

/// <summary>Runs the sagas that are due on a virtual clock, instead of the loops of their hosts. One caller.</summary>
/// <param name="time">The clock.</param>
/// <param name="hosts">Returns the hosts.</param>
/// <param name="deliver">Executes the committed starts and signals. Returns whether one has taken effect.</param>
internal sealed class SagaScheduler(
    VirtualTime time, Func<IEnumerable<SagaHost>> hosts, Func<CancellationToken, Task<bool>> deliver)
{
    /// <summary>Runs all that is due until a time, in the order of the due times.</summary>
    public async Task AdvanceToAsync(DateTimeOffset end, CancellationToken stop)
    {
        while ((await SettleAsync(stop).ConfigureAwait(false)).Next is { } next && next <= end)
        {
            time.MoveTo(next);
        }

        time.MoveTo(end);
    }

    /// <summary>
    /// Runs what is due now, or else moves the clock to the next due time. Returns false if there is none.
    /// </summary>
    public async Task<bool> TrySkipAsync(CancellationToken stop)
    {
        var (hasWorked, next) = await SettleAsync(stop).ConfigureAwait(false);
        if (!hasWorked && next is { } due)
        {
            time.MoveTo(due);
            await SettleAsync(stop).ConfigureAwait(false);
        }

        return hasWorked || next is not null;
    }

    // Runs until nothing is due. The time stands still meanwhile, so no claim expires.
    private async Task<(bool HasWorked, DateTimeOffset? Next)> SettleAsync(CancellationToken stop)
    {
        var hasWorked = false;
        while (true)
        {
            stop.ThrowIfCancellationRequested();
            var isBusy = false;
            DateTimeOffset? next = null;
            foreach (var host in hosts())
            {
                isBusy |= host.Running.Owners.Count > 0;
                await host.Running.Owners.WhenIdleAsync().WaitAsync(stop).ConfigureAwait(false);
                isBusy |= host.Due.FindNext() <= time.GetUtcNow();
                host.Due.Begin(stop);
                await host.Due.Reads.WhenIdleAsync().WaitAsync(stop).ConfigureAwait(false);
                next = ((DateTimeOffset?[])[next, host.Due.FindNext()]).Min();
            }

            if (!(await deliver(stop).ConfigureAwait(false) || isBusy))
            {
                return (hasWorked, next);
            }

            hasWorked = true;
        }
    }
}
