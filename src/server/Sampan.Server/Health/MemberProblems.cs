using Sampan.Composition;
using Sampan.Etcd.Machine;
using Sampan.Grpc;
using Sampan.Health;

namespace Sampan.Server.Health;

/// <summary>Finds the problems of this member that belong to no part: its disk, and elections. Any thread.</summary>
internal sealed class MemberProblems(StoreHost host, string name, DurationHistogram syncs)
{
    private const double SlowSyncSeconds = 0.1;
    private const int SlowSyncsMin = 5, SlowSyncPercent = 1, ElectionsMin = 3;

    private static readonly TimeSpan _window = TimeSpan.FromMinutes(5), _sampleInterval = TimeSpan.FromSeconds(10);

    // Guards the samples.
    private readonly Lock _gate = new();
    private readonly List<Sample> _samples = [];

    /// <summary>Returns the problems.</summary>
    public IEnumerable<Problem> Find()
    {
        if (host.Events.Failure.IsCompleted)
        {
            yield return new(
                "member_failed", Severity.Critical, name, $"Member {name} has stopped after an error.",
                "Its log has the reason.");
        }

        if (host.Disk.IsStalled)
        {
            yield return new(
                "disk_stalled", Severity.Critical, name, $"The disk of member {name} does not respond.",
                $"Repair the disk, or stop the member and run `sampan member replace {name}`.");
        }
        else if (host.Disk.State >= DiskState.Full)
        {
            yield return new(
                "disk_full", Severity.Critical, name, $"The disk of member {name} is full, so it accepts no writes.",
                "Free space on the disk, or enlarge it. The member then continues without a restart.");
        }

        if (host.Jobs.Failing.ToArray() is [_, ..] jobs)
        {
            yield return new(
                "job_failing", Severity.Warning, name,
                $"On member {name}, these jobs have failed for over a minute: {string.Join(", ", jobs)}.",
                "Solve the other problems first. The log of the member has the errors.");
        }

        if (host.Events.Damages > 0)
        {
            yield return new(
                "disk_damaged", Severity.Warning, name, $"Member {name} found damaged files when it started.",
                "Its log names them. Check the disk.");
        }

        var (before, now) = TakeSample();
        var (slow, all) = (now.SlowSyncs - before.SlowSyncs, now.Syncs - before.Syncs);
        if (slow >= SlowSyncsMin && 100 * slow > SlowSyncPercent * all)
        {
            yield return new(
                "disk_slow", Severity.Warning, name,
                $"On member {name}, {slow} of {all} syncs took more than 100 ms within 5 minutes.",
                "Find what else uses the disk, or use a faster disk.");
        }

        if (now.Term >= before.Term + ElectionsMin)
        {
            yield return new(
                "elections", Severity.Warning, "cluster",
                $"There were {now.Term - before.Term} elections within 5 minutes.",
                "Unless members were restarted, look for slow disks, a slow network or busy processors.");
        }
    }

    // Returns the oldest sample of the window, and the present values.
    private (Sample Before, Sample Now) TakeSample()
    {
        var counts = syncs.Read().Counts;
        var slow = counts.Skip(syncs.BoundsSeconds.Count(bound => bound < SlowSyncSeconds) + 1).Sum();
        var etcd = host.StatusOf(EtcdGroup.Id);
        var now = new Sample(host.Time.GetTimestamp(), counts.Sum(), slow, etcd?.Term ?? 0);
        lock (_gate)
        {
            _samples.RemoveAll(sample => host.Time.GetElapsedTime(sample.Timestamp) > _window);

            // Until a started member knows the leader, its term can be from long ago.
            if (etcd?.Leader.Value > 0
                && (_samples is not [.., var last] || host.Time.GetElapsedTime(last.Timestamp) >= _sampleInterval))
            {
                _samples.Add(now);
            }

            return (_samples.FirstOrDefault(now), now);
        }
    }

    private readonly record struct Sample(long Timestamp, long Syncs, long SlowSyncs, ulong Term);
}
