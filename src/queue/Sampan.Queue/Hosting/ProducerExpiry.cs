using Sampan.Composition;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Sessions;

namespace Sampan.Queue.Hosting;

/// <summary>
/// Makes the regions that this member leads forget idle producers before they reach their limit. One caller at a time.
/// </summary>
internal sealed class ProducerExpiry(QueueStore queue, StoreHost host)
{
    // The retry of a forgotten producer would be stored twice. By default, librdkafka retries for five minutes.
    private const int IdleMinutesMin = 15;

    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan _warningInterval = TimeSpan.FromHours(1);

    // The members whose last answer showed that they can apply the command.
    private readonly HashSet<StoreId> _upgraded = [];
    private (string? Text, long Time) _warning;

    /// <summary>A job of the store.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        await queue.Catalog.WaitForReplicaAsync(stopping).ConfigureAwait(false);
        using var timer = new PeriodicTimer(_interval, queue.Time);
        while (await timer.WaitForNextTickAsync(stopping).ConfigureAwait(false))
        {
            await CheckAsync(queue.Time.GetUtcNow(), stopping).ConfigureAwait(false);
        }
    }

    /// <summary>Proposes the commands that are due at this time, if all members can apply them.</summary>
    public async Task CheckAsync(DateTimeOffset now, CancellationToken stopping)
    {
        var idleBeforeTicks = now.AddMinutes(-IdleMinutesMin).UtcTicks;
        var plan = queue.Machines.Machines.Where(machine => queue.Leads(machine.Group)).SelectMany(
            machine => machine.State.Producers.PlanForgetting(queue.RegionProducersMax, idleBeforeTicks),
            (machine, command) => (machine.Group, Command: command)).ToArray();

        // Members are asked in advance, because they may be down later, and again, because they may be rolled back.
        var members = queue.Catalog.Status?.Configuration.Members.ToArray().Select(one => one.Store).ToArray() ?? [];
        foreach (var member in members.Where(member => plan.Length > 0 || !_upgraded.Contains(member)))
        {
            await AskAsync(member, stopping).ConfigureAwait(false);
        }

        if (plan.Length == 0 || members.Length == 0)
        {
            return;
        }

        if (members.Except(_upgraded).ToArray() is [var other, ..])
        {
            Warn("the queue cannot forget idle producers, because member "
                + $"{queue.Regions.Replicas.State.NameOf(other.Value)} runs an earlier release or does not answer");
            return;
        }

        Warn($"the queue uses half of kafka-max-producers, so it forgets producers after {IdleMinutesMin} idle minutes "
            + "at the earliest instead of after a day: make applications reuse their producers");
        foreach (var (region, command) in plan)
        {
            try
            {
                await queue.ProposeAsync(region, command, stopping).ConfigureAwait(false);
            }
            catch (RaftException)
            {
                // The next check plans again.
            }
        }
    }

    private async Task AskAsync(StoreId member, CancellationToken stopping)
    {
        if (!queue.IsConnected(member.Value) || host.Groups is not { } groups)
        {
            return;
        }

        using var limit = new CancellationTokenSource(queue.Options.RequestTimeout, queue.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, stopping);
        var query = RequestFormat.EncodeQuery("can-forget-producers"u8, "{}"u8);
        Task read = groups.ReadReplicaAsync(member, CatalogAccess.Id, query, either.Token).AsTask();
        await read.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        stopping.ThrowIfCancellationRequested();
        if (read.IsCompletedSuccessfully)
        {
            _upgraded.Add(member);
        }
        else if (read.Exception?.InnerException is RaftException { Code: RaftErrorCode.ReadFailed })
        {
            _upgraded.Remove(member);
        }
    }

    private void Warn(string text)
    {
        if (!string.Equals(text, _warning.Text, StringComparison.Ordinal)
            || queue.Time.GetElapsedTime(_warning.Time) >= _warningInterval)
        {
            _warning = (text, queue.Time.GetTimestamp());
            host.Events.OnRemark(text);
        }
    }
}
