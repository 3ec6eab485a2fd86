using System.Text;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Tests.Fixture;

namespace Sampan.MultiRaft.Tests;

/// <summary>Tests that reads share their index, and keep their own answer, failure, cancellation and limit.</summary>
public sealed class ReadBatchTests
{
    private readonly HostCluster _cluster = new(3, options => options with { RequestsMax = 100 });
    private readonly HostUnderTest _leader;
    private readonly HostUnderTest _follower;
    private readonly List<StoreMessage> _heldAnswers = [];
    private int _questions;

    public ReadBatchTests()
    {
        _cluster.Create(1);
        _leader = _cluster.Leader(1)!; // Create waits for it.
        _follower = _cluster[_leader.Store.Value == 3 ? 2 : 3];
        _cluster.Fill(_leader, 1);
        _cluster.Run(TimeSpan.FromMilliseconds(200));
    }

    private ListMachine Machine => _follower.Machines[new GroupId(1)];

    [Fact]
    public void Reads_that_begin_while_an_index_is_on_its_way_share_the_next_one()
    {
        HoldAnswers();
        var reads = Enumerable.Range(0, 20).Select(_ => BeginAndSettle()).ToArray();
        Assert.Equal(1, _questions);

        ReleaseAnswers();
        Assert.Equal(2, _questions);
        Assert.Equal([true, .. new bool[19]], reads.Select(read => read.IsCompleted));

        ReleaseAnswers();
        Assert.All(reads, read => Assert.Equal(1, CountOf(read)));
    }

    [Fact]
    public void A_read_does_not_use_an_index_that_was_determined_before_it_began()
    {
        HoldAnswers();
        var early = BeginAndSettle();
        var hold = _cluster.Network.Tap!; // It was set above.
        _cluster.Network.Tap = (to, message) =>
            to == _follower.Store && message.Raft?.Kind == MessageKind.Append ? null : hold(to, message);
        _cluster.Fill(_leader, 1);
        var late = BeginAndSettle();

        ReleaseAnswers();
        Assert.Equal(1, CountOf(early));
        Assert.False(late.IsCompleted);

        ReleaseAnswers();
        _cluster.Network.Tap = null;
        _cluster.RunUntil(() => late.IsCompleted);
        Assert.Equal(2, CountOf(late));
    }

    [Fact]
    public void A_lost_answer_delays_later_reads_only_for_milliseconds()
    {
        HoldAnswers();
        var (lost, later) = (BeginAndSettle(), BeginAndSettle());
        _cluster.Network.Tap = null;

        _cluster.Run(TimeSpan.FromMilliseconds(10));

        Assert.Equal(1, CountOf(later));
        Assert.False(lost.IsCompleted);
    }

    [Theory]
    [InlineData(ReadConsistency.Linearizable)]
    [InlineData(ReadConsistency.Local)]
    public void A_cancellation_or_an_exception_ends_only_its_own_read(ReadConsistency consistency)
    {
        Machine.OnRead = query => _ = query is "wrong" ? throw new FormatException("wrong query") : 0;
        using var cancellation = new CancellationTokenSource();
        var canceled = Begin("a", consistency, cancellation.Token);
        var (wrong, right) = (Begin("wrong", consistency), Begin("b", consistency));
        cancellation.Cancel();

        _cluster.Settle();

        Assert.True(canceled.IsCanceled);
        Assert.Equal(RaftErrorCode.ReadFailed, CodeOf(wrong));
        Assert.Equal(1, CountOf(right));
    }

    [Fact]
    public void The_view_of_a_canceled_read_is_disposed()
    {
        using var view = new MemoryStream();
        using var cancellation = new CancellationTokenSource();
        Machine.View = view;
        _ = Begin(cancellation: cancellation.Token);
        cancellation.Cancel();

        _cluster.Settle();

        Assert.False(view.CanRead);
    }

    [Fact]
    public void Each_read_counts_as_a_request_until_it_is_answered_also_if_its_batch_takes_several_rounds()
    {
        Machine.OnRead = _ => _cluster.Time.Advance(TimeSpan.FromMilliseconds(1));
        for (var round = 0; round < 3; round++)
        {
            var reads = Enumerable.Range(0, 100).Select(_ => Begin()).ToArray();
            _cluster.RunUntil(() => reads.All(read => read.IsCompleted));

            // One group can use 8/9 of the limit.
            Assert.All(reads[..89], read => Assert.Equal(1, CountOf(read)));
            Assert.All(reads[89..], read => Assert.Equal(RaftErrorCode.Busy, CodeOf(read)));
        }
    }

    [Fact]
    public void A_run_counts_all_its_reads_and_delivers_its_answers_whenever_other_groups_have_their_turn()
    {
        for (var round = 0; round < 2; round++)
        {
            var run = new SlowRun(_cluster, count: 95);
            var all = _follower.Group(1).ReadAsync(run, ReadConsistency.Linearizable, CancellationToken.None).AsTask();
            var excess = Begin();

            _cluster.RunUntil(() => all.IsCompleted);

            Assert.True(all.IsCompletedSuccessfully);
            Assert.Equal(RaftErrorCode.Busy, CodeOf(excess));

            // A turn lasts a millisecond.
            Assert.Equal(95, run.Deliveries.Sum());
            Assert.InRange(run.Deliveries.Max(), 2, 10);
        }
    }

    [Fact]
    public void A_store_that_stops_fails_each_read_of_open_and_closed_batches()
    {
        HoldAnswers();
        Task<ReadResult>[] reads = [BeginAndSettle(), BeginAndSettle(), Begin(), Begin("", ReadConsistency.Local)];
        var group = _follower.Group(1);

        _follower.Stop();
        var late = group.ReadAsync(new byte[1], ReadConsistency.Linearizable, CancellationToken.None).AsTask();
        _cluster.Settle();

        Assert.All([.. reads, late], read => Assert.Equal(RaftErrorCode.Stopped, CodeOf(read)));
    }

    private static int CountOf(Task<ReadResult> read)
    {
        Assert.True(read.IsCompletedSuccessfully, $"{read.Status}: {read.Exception?.InnerException?.Message}");
        return BitConverter.ToInt32(read.Result.Answer.Span);
    }

    private static RaftErrorCode CodeOf(Task read) => Assert.IsType<RaftException>(read.Exception?.InnerException).Code;

    private void HoldAnswers() => _cluster.Network.Tap = (_, message) =>
    {
        _questions += message.Raft?.Kind == MessageKind.ReadIndex ? 1 : 0;
        if (message.Raft?.Kind != MessageKind.ReadIndexResponse)
        {
            return message;
        }

        _heldAnswers.Add(message);
        return null;
    };

    private void ReleaseAnswers()
    {
        _heldAnswers.ForEach(answer => _cluster.Network.Arrive(_leader.Store, _follower.Store, answer));
        _heldAnswers.Clear();
        _cluster.Settle();
    }

    private Task<ReadResult> BeginAndSettle()
    {
        var read = Begin();
        _cluster.Settle();
        return read;
    }

    private Task<ReadResult> Begin(
        string query = "",
        ReadConsistency consistency = ReadConsistency.Linearizable,
        CancellationToken cancellation = default) =>
        _follower.Group(1).ReadAsync(Encoding.UTF8.GetBytes(query), consistency, cancellation).AsTask();

    private sealed class SlowRun(HostCluster cluster, int count) : IReadRun
    {
        private int _answered;

        public int Count => count;

        public bool HasMore => _answered < count;

        public List<int> Deliveries { get; } = [];

        public void Read(IStateMachine machine, LogId applied)
        {
            _answered++;
            cluster.Time.Advance(TimeSpan.FromMicroseconds(100));
        }

        public void Deliver() => Deliveries.Add(_answered - Deliveries.Sum());
    }
}
