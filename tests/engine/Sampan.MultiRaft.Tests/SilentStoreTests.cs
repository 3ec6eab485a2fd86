using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Tests.Fixture;

namespace Sampan.MultiRaft.Tests;

/// <summary>Tests a store whose connections stay open although it sends nothing, as if it hung or lost power.</summary>
public sealed class SilentStoreTests
{
    private readonly HostCluster _cluster = new(3);
    private readonly HostUnderTest _leader;
    private readonly HostUnderTest _silent;

    public SilentStoreTests()
    {
        _cluster.Create(1);
        _cluster.Run(TimeSpan.FromSeconds(1));
        _leader = _cluster.Leader(1)!; // Create waits for it.
        _silent = _cluster[_leader.Store.Value == 3 ? 2 : 3];
    }

    [Fact]
    public void Its_connection_is_closed_once_after_five_seconds_and_it_can_return()
    {
        _cluster.Network.Part((int)_leader.Store.Value, (int)_silent.Store.Value);
        _cluster.Run(TimeSpan.FromSeconds(4.8));
        Assert.Empty(_leader.Transport.Disconnected);
        _cluster.Run(TimeSpan.FromSeconds(0.4));
        Assert.Equal([(_silent.Store, "it has sent no heartbeat for 5 s")], _leader.Transport.Disconnected);

        _cluster.Run(TimeSpan.FromSeconds(10));
        _cluster.Network.HealAll();
        _cluster.Propose(_leader, 1, "back");
        _cluster.Run(TimeSpan.FromSeconds(10));
        Assert.Equal(["back"], _silent.Commands(1));
        Assert.Single(_leader.Transport.Disconnected);
    }

    [Fact]
    public void A_store_does_not_blame_others_for_its_own_pause()
    {
        _cluster.Time.Advance(TimeSpan.FromSeconds(20));
        _cluster.Run(TimeSpan.FromSeconds(10));
        Assert.All([1, 2, 3], store => Assert.Empty(_cluster[store].Transport.Disconnected));
    }

    [Fact]
    public async Task A_transfer_to_it_is_refused_and_delays_no_write()
    {
        _cluster.Network.Part((int)_leader.Store.Value, (int)_silent.Store.Value);
        _cluster.Run(TimeSpan.FromSeconds(1.1));
        var begin = _cluster.Time.GetTimestamp();
        var transfer = _leader.Group(1)
            .TransferLeadershipAsync(new ReplicaId(_silent.Store.Value), CancellationToken.None).AsTask();
        _cluster.Settle();
        _cluster.Propose(_leader, 1, "write");
        Assert.Equal(TimeSpan.Zero, _cluster.Time.GetElapsedTime(begin));

        var refusal = await Assert.ThrowsAsync<RaftException>(() => transfer);
        Assert.Equal((RaftErrorCode.Unavailable, RequestOutcome.NotApplied), (refusal.Code, refusal.Outcome));
    }
}
