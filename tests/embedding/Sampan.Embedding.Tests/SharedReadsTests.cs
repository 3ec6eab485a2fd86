using Sampan.Base;
using Sampan.GroupAccess;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Embedding.Tests;

/// <summary>Purpose: reads that share a request keep their own result, failure and cancellation.</summary>
public sealed class SharedReadsTests : ICompletionQueue, IAsyncLifetime
{
    private readonly Queue<ICompletion> _completions = new();
    private readonly List<(IReadRun Run, TaskCompletionSource Sending)> _sent = [];
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-reads-").FullName;
    private readonly SharedReads _reads;
    private SampanStore _store = null!; // InitializeAsync sets it.
    private bool _hasWaitingCallers;

    public SharedReadsTests() => _reads = new SharedReads(Send, this, () => _hasWaitingCallers);

    private Group<Counter> Group => _store.Group<Counter>();

    [Fact]
    public void Only_a_read_among_others_waits_for_them()
    {
        Assert.False(_reads.IsWorthJoining);
        _hasWaitingCallers = true;
        Assert.True(_reads.IsWorthJoining);

        _ = Begin(_ => 0);
        _hasWaitingCallers = false;
        Assert.True(_reads.IsWorthJoining);

        Drain();
        Assert.False(_reads.IsWorthJoining);
    }

    [Fact]
    public async Task A_read_never_joins_a_run_that_was_sent_before_it_began()
    {
        Task<long>[] early = [.. Enumerable.Range(0, 300).Select(_ => Begin(state => state.Sum))];
        Drain();
        await AnswerAsync(0);
        await AnswerAsync(1);
        await Group.ProposeAsync(new Counter.Add(5));
        var late = Begin(state => state.Sum);
        Drain();
        await AnswerAsync(2);

        Assert.Equal([256, 44, 1], _sent.Select(sent => sent.Run.Count));
        Assert.Equal(new long[300], await Task.WhenAll(early));
        Assert.Equal(5, await late);
    }

    [Fact]
    public async Task A_cancellation_or_an_exception_ends_only_its_own_read()
    {
        using var cancellation = new CancellationTokenSource();
        var canceled = Begin(_ => 1, cancellation.Token);
        var wrong = Begin(_ => throw new FormatException());
        var right = Begin(_ => 3);
        Drain();

        await cancellation.CancelAsync();
        Assert.True(canceled.IsCanceled);
        await AnswerAsync(0);

        await Assert.ThrowsAsync<FormatException>(() => wrong);
        Assert.Equal(3, await right);
    }

    [Fact]
    public async Task When_the_time_is_up_only_the_reads_without_an_answer_fail()
    {
        var run = default(IReadRun);
        var answered = Begin(_ => 1);
        var second = Begin(_ =>
        {
            run?.Deliver();
            _sent[0].Sending.SetException(new RaftException(RaftErrorCode.TimedOut, RequestOutcome.NotApplied, "late"));
            return 2;
        });
        var third = Begin(_ => 3);
        Drain();
        run = _sent[0].Run;

        // The worker runs the remaining reads, although their callers have a failure.
        await AnswerAsync(0);

        Assert.Equal(1, await answered);
        var one = await Assert.ThrowsAsync<RaftException>(() => second);
        var other = await Assert.ThrowsAsync<RaftException>(() => third);
        Assert.NotSame(one, other);
        Assert.True(other is { Code: RaftErrorCode.TimedOut, IsRetryable: true });
    }

    void ICompletionQueue.Enqueue(ICompletion completion) => _completions.Enqueue(completion);

    public async Task InitializeAsync() => _store = await SampanStore.StartAsync(
        new SampanOptions { DataPath = _folder, RequestTimeout = TimeSpan.FromMinutes(1) },
        groups => groups.AddGroup<Counter>(1).Command<Counter.Add>("add"));

    public async Task DisposeAsync()
    {
        await _store.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    private Task Send(IStateReader run)
    {
        _sent.Add((Assert.IsType<IReadRun>(run, exactMatch: false), new TaskCompletionSource()));
        return _sent[^1].Sending.Task;
    }

    private Task<long> Begin(Func<Counter, long> read, CancellationToken cancellation = default)
    {
        var shared = new SharedRead<Counter, long>(new StateReader<Counter, long>(read), cancellation);
        _reads.Add(shared);
        return shared.Task;
    }

    private async Task AnswerAsync(int run)
    {
        await Group.ReadAsync(_ => 0);
        await Group.Raft.ReadAsync(_sent[run].Run, ReadConsistency.Linearizable, CancellationToken.None);
        Drain();
    }

    private void Drain()
    {
        while (_completions.TryDequeue(out var completion))
        {
            completion.Complete();
        }
    }
}
