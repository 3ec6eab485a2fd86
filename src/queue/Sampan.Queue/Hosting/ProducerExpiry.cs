using Sampan.Composition;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Queue.Hosting;

/// <summary>
/// Makes the regions that this member leads forget idle producers before they reach their limit. One caller at a time.
/// </summary>
internal sealed class ProducerExpiry(QueueStore queue, StoreHost host)
{
    // The retry of a forgotten producer would be stored twice. By default, librdkafka retries for five minutes.
    private const int IdleMinutesMin = 15;

    private static readonly TimeSpan _warningInterval = TimeSpan.FromHours(1);

    private long? _warnedAt;

    /// <summary>The interval between two checks.</summary>
    public static TimeSpan Interval { get; } = TimeSpan.FromSeconds(10);

    /// <summary>Proposes the commands that are due now.</summary>
    public Task CheckAsync(CancellationToken stopping) => CheckAsync(queue.Time.GetUtcNow(), stopping);

    /// <summary>Proposes the commands that are due at this time.</summary>
    public async Task CheckAsync(DateTimeOffset now, CancellationToken stopping)
    {
        var idleBeforeTicks = now.AddMinutes(-IdleMinutesMin).UtcTicks;
        var plan = queue.Machines.Machines.Where(machine => queue.Leads(machine.Group)).SelectMany(
            machine => machine.State.Producers.PlanForgetting(queue.RegionProducersMax, idleBeforeTicks),
            (machine, command) => (machine.Group, Command: command)).ToArray();

        if (plan.Length == 0)
        {
            return;
        }

        MaybeWarn();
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

    private void MaybeWarn()
    {
        if (_warnedAt is not { } last || queue.Time.GetElapsedTime(last) >= _warningInterval)
        {
            _warnedAt = queue.Time.GetTimestamp();
            host.Events.OnRemark(
                $"the queue uses half of kafka-max-producers, so it forgets producers after {IdleMinutesMin} idle "
                + "minutes at the earliest instead of after a day: make applications reuse their producers");
        }
    }
}
