using Sampan.Model;
using Sampan.Raft.Tests.Fixture;
using Sampan.TestSupport.Levels;
using Xunit.Abstractions;

namespace Sampan.Raft.Tests.Elections;

/// <summary>
/// Measures how long a group needs to commit again after its leader has failed. All times are in election timeouts.
/// </summary>
[Trait("Level", "Sweep")]
public sealed class FailoverTimeTests(ITestOutputHelper output)
{
    private const int StepsPerTimeout = 50;
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(1);

    private static int Seeds => TestLevel.Cases(100);

    /// <summary>Each sync time belongs to one surviving voter. The limits allow a few split votes.</summary>
    [Theory]
    [InlineData(3, new[] { 0.0, 0 }, 3)]
    [InlineData(3, new[] { 1.0, 1 }, 15)]
    [InlineData(3, new[] { 2.0, 2 }, 30)]
    [InlineData(3, new[] { 10.0, 10 }, 200)]
    [InlineData(3, new[] { 0.0, 3 }, 40)]
    [InlineData(5, new[] { 2.0, 2, 2, 2 }, 40)]
    [InlineData(5, new[] { 0.0, 0, 3 }, 60)]
    [InlineData(5, new[] { 0.0, 0, 0, 100 }, 4)]
    public void A_group_elects_a_leader_on_disks_of_any_speed(int voters, double[] syncs, int limit)
    {
        var times = Enumerable.Range(1, Seeds)
            .Select(seed => FailOver(new Cluster(voters, OptionsOf(seed)), syncs, limit * 5)).Order().ToList();
        output.WriteLine($"median {times[Seeds / 2]}, longest {times[^1]}");
        Assert.InRange(times[^1], 0, limit);
    }

    [Fact]
    public void The_priority_of_a_silent_leader_does_not_delay_its_successor()
    {
        var members = Configuration.Of([Cluster.MemberOf(1, 100), Cluster.MemberOf(2), Cluster.MemberOf(3, 0)], []);
        for (var seed = 1; seed <= Seeds; seed++)
        {
            var cluster = new Cluster(3, OptionsOf(seed) with { Bootstrap = _ => ReplicaState.Bootstrap(members) });
            Assert.InRange(FailOver(cluster, [0, 0], limit: 20), 1, 1.5);
            Assert.Same(cluster[2], cluster.Leader());
        }
    }

    private static ClusterOptions OptionsOf(int seed) => new()
    {
        Seed = (ulong)seed,
        ProcessesReady = false,
        Configure = options => options with { ElectionTimeout = _timeout },
    };

    private static double FailOver(Cluster cluster, double[] syncs, int limit)
    {
        cluster.Elect(1);
        var committed = cluster[1].Core.CommitIndex;
        var stopped = cluster.Ids.SkipLast(syncs.Length).ToList();
        stopped.ForEach(cluster.Crash);
        var survivors = cluster.Replicas.Skip(stopped.Count)
            .Zip(syncs, (replica, sync) => new Survivor(cluster, replica, (int)(sync * StepsPerTimeout))).ToList();
        for (var step = 1; step <= limit * StepsPerTimeout; step++)
        {
            cluster.PassTime(_timeout / StepsPerTimeout);
            cluster.DeliverOnce();
            survivors.ForEach(survivor => survivor.Run(step));
            if (cluster.Leader()?.Core.CommitIndex > committed)
            {
                return (double)step / StepsPerTimeout;
            }
        }

        return double.PositiveInfinity;
    }

    /// <summary>A replica whose disk other groups keep busy, so that a write first waits for a running sync.</summary>
    private sealed class Survivor(Cluster cluster, ReplicaUnderTest replica, int syncSteps)
    {
        private int _writesInSync;

        public void Run(int step)
        {
            if (replica.Core.NextDeadline <= cluster.Now)
            {
                cluster.Tick(replica.Id.Value);
            }

            if (syncSteps == 0)
            {
                cluster.Finish(replica);
                return;
            }

            // The syncs of different disks end at different times.
            if ((step + (17 * (int)replica.Id.Value)) % syncSteps == 0)
            {
                for (var i = 0; i < _writesInSync; i++)
                {
                    replica.WriteNext();
                }

                replica.ReportPersisted(cluster.Now);
                _writesInSync = replica.UnwrittenCount;
            }

            replica.TakeReady(cluster.Now);
            cluster.CollectOutbox(replica);
        }
    }
}
