using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Tests.Fixture;

namespace Sampan.MultiRaft.Tests;

/// <summary>Tests that proposals form one batch while the log writes, and that nothing else waits for it.</summary>
public sealed class CollectedProposalTests
{
    private const string LogWriter = "log-writer";

    private readonly HostCluster _cluster = new(3);
    private readonly HostUnderTest _leader;
    private readonly ulong _lastIndex;
    private readonly List<Task<ApplyResult>> _proposals = [];

    public CollectedProposalTests()
    {
        _cluster.Create(1);
        _leader = _cluster.Leader(1)!; // Create waits for it.
        _cluster.Fill(_leader, 1);
        _leader.Runner.Hold(LogWriter);
        _lastIndex = _leader.Group(1).Status.LastIndex + 1;
        for (var i = 0; i <= 10; i++)
        {
            _proposals.Add(_leader.Group(1).ProposeAsync("x"u8.ToArray(), CancellationToken.None).AsTask());
            _cluster.Settle();
        }
    }

    [Fact]
    public void They_share_the_next_write_and_keep_their_own_positions()
    {
        Assert.Equal(_lastIndex, _leader.Group(1).Status.LastIndex);
        var follower = _cluster[_leader.Store.Value == 3 ? 2 : 3];
        var batches = follower.Log.Batches;

        _leader.Runner.LetGo(LogWriter);
        _cluster.Settle();

        Assert.All(_proposals, proposal => Assert.True(proposal.IsCompletedSuccessfully));
        Assert.Equal(Enumerable.Range(0, 11), _proposals.Select(one => (int)(one.Result.Position.Index - _lastIndex)));
        Assert.Equal(batches + 1, follower.Log.Batches);
    }

    [Fact]
    public void A_slow_disk_delays_their_replication_by_only_two_milliseconds()
    {
        _cluster.Time.Advance(TimeSpan.FromMilliseconds(2));
        _cluster.Settle();

        Assert.Equal(_lastIndex + 10, _leader.Group(1).Status.LastIndex);
    }

    [Fact]
    public void A_read_does_not_wait()
    {
        var read = _leader.Group(1).ReadAsync(new byte[1], ReadConsistency.Local, CancellationToken.None).AsTask();
        _cluster.Settle();

        Assert.True(read.IsCompletedSuccessfully);
    }
}
