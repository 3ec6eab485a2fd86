using Sampan.Model;

namespace Sampan.Queue.Hosting;

/// <summary>
/// Tells an election from a lasting failure. Each request that waits for a leader delays the later requests of its
/// connection, including those for healthy partitions. Any thread.
/// </summary>
internal sealed class LeaderlessRegions(TimeSpan electionTimeout, TimeProvider time)
{
    private const int ElectionTimeoutsMax = 3;

    // After so long without a request, the region may have had a leader in between.
    private static readonly TimeSpan _memoryTime = TimeSpan.FromMinutes(1);

    // Guards the table, which has the first and the last time at which a region was seen without a leader.
    private readonly Lock _gate = new();
    private readonly Dictionary<GroupId, (long First, long Last)> _seen = [];

    /// <summary>Records the state of a region, and returns whether it has lost its leader only recently.</summary>
    public bool IsElecting(GroupId region, bool hasLeader)
    {
        lock (_gate)
        {
            var now = time.GetTimestamp();
            var first = _seen.Remove(region, out var seen) && time.GetElapsedTime(seen.Last, now) < _memoryTime
                ? seen.First
                : now;
            if (hasLeader)
            {
                return false;
            }

            _seen[region] = (first, now);
            return time.GetElapsedTime(first, now) < ElectionTimeoutsMax * electionTimeout;
        }
    }
}
