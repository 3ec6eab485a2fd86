using System.Text;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Tests.Fixture;

namespace Sampan.MultiRaft.Tests;

/// <summary>
/// Tests that a slow call of a state machine delays only its own group (I-50). The cluster runs inside that call.
/// </summary>
public sealed class SlowMachineTests
{
    // Both groups use the same worker, in memory and on disk.
    private const ulong Slow = 1, Other = 17;

    [Theory]
    [InlineData(false, "apply-worker", true)]
    [InlineData(false, "apply-worker", false)]
    [InlineData(true, "apply-disk-1", true)]
    [InlineData(true, "apply-disk-1", false)]
    public void Other_groups_continue_during_a_slow_call_and_its_own_group_afterward(
        bool isDurable, string worker, bool isRead)
    {
        var cluster = TwoGroups(isDurable);
        var machine = cluster[1].Machines[new GroupId(Slow)];
        var later = new List<Task<ApplyResult>>();
        machine.OnCommand = isRead ? null : Wait;
        machine.OnRead = isRead ? _ => Wait() : null;
        var read = cluster[1].Group(Slow).ReadAsync(default(ReadOnlyMemory<byte>), ReadConsistency.Local, default);
        var slow = read.AsTask();
        var first = Propose(cluster, "first");
        cluster.Settle();

        Assert.True(slow.IsCompletedSuccessfully);
        Assert.All(later.Append(first), task => Assert.True(task.IsCompletedSuccessfully));
        Assert.Equal(["first", "0", "1", "2"], cluster[1].Commands(Slow));
        Assert.Equal(["other 0", "other 1", "other 2"], cluster[1].Commands(Other));

        void Wait()
        {
            machine.OnCommand = null;
            machine.OnRead = null;
            Assert.True(cluster[1].Runner.TryDetach(worker));
            for (var i = 0; i < 3; i++)
            {
                later.Add(Propose(cluster, $"{i}"));
                cluster.Propose(cluster[1], Other, $"other {i}");
            }

            Assert.Empty(machine.Commands);
        }
    }

    [Fact]
    public void After_a_slow_call_the_next_one_is_detached_without_the_watchdog_until_one_is_fast()
    {
        var cluster = TwoGroups(isDurable: false);
        var machine = cluster[1].Machines[new GroupId(Slow)];
        machine.OnCommand = () => cluster.Time.Advance(TimeSpan.FromMilliseconds(30));
        cluster.Propose(cluster[1], Slow, "slow");
        Assert.Equal(0, cluster[1].Runner.Detachments);

        machine.OnCommand = () => cluster.Propose(cluster[1], Other, "meanwhile");
        cluster.Propose(cluster[1], Slow, "fast");
        Assert.Equal(["meanwhile"], cluster[1].Commands(Other));

        machine.OnCommand = null;
        cluster.Fill(cluster[1], 3);
        Assert.Equal(1, cluster[1].Runner.Detachments);
        Assert.False(cluster[1].Runner.TryDetach("apply-worker"));
    }

    [Fact]
    public void A_replica_is_deleted_only_after_its_slow_call()
    {
        var cluster = TwoGroups(isDurable: false);
        Task? removal = null;
        cluster[1].Machines[new GroupId(Slow)].OnCommand = () =>
        {
            Assert.True(cluster[1].Runner.TryDetach("apply-worker"));
            removal = cluster[1].Host.AbandonAsync(new GroupId(Slow), CancellationToken.None).AsTask();
            cluster.Run(TimeSpan.FromSeconds(1));
            cluster.Propose(cluster[1], Other, $"deleted {cluster[1].Deleted.Count}");
        };
        _ = Propose(cluster, "x");
        cluster.RunUntil(() => removal?.IsCompletedSuccessfully == true);
        Assert.Equal(["deleted 0"], cluster[1].Commands(Other));
        Assert.Single(cluster[1].Deleted);
    }

    private static HostCluster TwoGroups(bool isDurable)
    {
        var cluster = new HostCluster(1);
        cluster[1].SaveEvery = isDurable ? 1000UL : 0;
        cluster.Create(Slow);
        cluster.Create(Other);
        cluster.Run(TimeSpan.FromSeconds(1));
        return cluster;
    }

    private static Task<ApplyResult> Propose(HostCluster cluster, string command) =>
        cluster[1].Group(Slow).ProposeAsync(Encoding.UTF8.GetBytes(command), CancellationToken.None).AsTask();
}
