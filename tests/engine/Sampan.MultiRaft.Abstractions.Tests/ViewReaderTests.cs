using Sampan.MultiRaft.Tests.Fixture;

namespace Sampan.MultiRaft.Abstractions.Tests;

/// <summary>Tests that only the threads for disk reads wait for a view, and that it outlives its reads.</summary>
public sealed class ViewReaderTests
{
    private readonly QueuedCompletions _disk = new();
    private readonly QueuedCompletions _pool = new();
    private readonly ViewReader _reader;

    public ViewReaderTests() => _reader = new ViewReader(_disk, _pool);

    [Fact]
    public void An_answer_from_memory_needs_no_other_thread()
    {
        var view = new Answer(parts: 0);

        Assert.True(Begin(view).IsCompletedSuccessfully);
        Assert.True(view.IsDisposed);
    }

    [Theory]
    [InlineData(null, 1)]
    [InlineData(ViewReader.ReadsAtOnce, 1)]
    [InlineData(ViewReader.ReadsAtOnce + 1, 2)]
    public void Parts_are_read_at_the_same_time_and_the_caller_continues_on_the_pool(int? parts, int waves)
    {
        var view = new Answer(parts);
        var read = Begin(view);
        for (var wave = 0; wave < waves; wave++)
        {
            Assert.True(_disk.Drain());
            Assert.False(read.IsCompleted);
            _pool.Drain();
        }

        Assert.True(read.IsCompletedSuccessfully);
        Assert.Equal((parts ?? 0, true), (view.Reads, view.IsDisposed));
    }

    [Fact]
    public void A_canceled_call_skips_its_reads_and_does_not_return_before_its_view_is_disposed()
    {
        using var cancellation = new CancellationTokenSource();
        var view = new Answer(parts: 100);
        var read = Begin(view, cancellation.Token);

        cancellation.Cancel();
        Assert.Equal((false, false), (read.IsCompleted, view.IsDisposed));

        _disk.Drain();
        _pool.Drain();
        Assert.Equal((0, true, true), (view.Reads, view.IsDisposed, read.IsCanceled));
    }

    [Fact]
    public void A_page_that_has_been_read_is_returned_although_its_time_is_up()
    {
        using var limit = new CancellationTokenSource();
        var read = Begin(new Answer(parts: null), limit.Token);
        _disk.Drain();

        limit.Cancel();
        _pool.Drain();

        Assert.True(read.IsCompletedSuccessfully);
    }

    [Fact]
    public void The_caller_gets_the_failure_of_a_part()
    {
        var view = new Answer(parts: 3) { Failure = new IOException("damaged") };
        var read = Begin(view);

        _disk.Drain();
        _pool.Drain();

        Assert.Same(view.Failure, read.Exception?.InnerException);
        Assert.True(view.IsDisposed);
    }

    [Fact]
    public void A_busy_pool_collects_a_limited_number_of_answers()
    {
        Answer[] views = [.. Enumerable.Range(0, 50).Select(_ => new Answer(parts: 1))];
        var reads = Array.ConvertAll(views, view => Begin(view));
        _disk.Drain();
        Assert.Equal(ViewReader.ReadsAtOnce, views.Sum(view => view.Reads));

        _pool.Drain();
        _disk.Drain();
        _pool.Drain();
        Assert.All(reads, read => Assert.True(read.IsCompletedSuccessfully));
    }

    [Fact]
    public void A_disk_that_hangs_collects_a_limited_number_of_views()
    {
        Assert.All(Enumerable.Range(0, ViewReader.WaitingMax), _ => Assert.False(Begin(new Answer(1)).IsCompleted));
        var refused = new Answer(parts: 1);

        Assert.Equal(RaftErrorCode.Busy, Assert.IsType<RaftException>(Begin(refused).Exception?.InnerException).Code);
        Assert.True(refused.IsDisposed);
        Assert.True(Begin(new Answer(parts: 0)).IsCompletedSuccessfully);

        _disk.Drain();
        Assert.False(Begin(new Answer(parts: 1)).IsCompleted);
    }

    private Task<ReadResult> Begin(Answer view, CancellationToken cancellation = default)
    {
        // With the context of the test, continuations would run on the thread pool.
        SynchronizationContext.SetSynchronizationContext(null);
        return _reader.ReadAsync(new ReadResult(default, default, view), cancellation).AsTask();
    }

    // Without a number of parts, it cannot be divided.
    private sealed class Answer(int? parts) : IDividedAnswer
    {
        public int Reads { get; private set; }

        public bool IsDisposed { get; private set; }

        public Exception? Failure { get; init; }

        public IReadOnlyList<Action>? PlanReads(int readsMax) =>
            parts is { } all ? [.. Enumerable.Repeat(ReadPart, Math.Min(readsMax, all - Reads))] : null;

        public ReadOnlyMemory<byte> ReadAnswer() => new byte[1];

        public void Dispose() => IsDisposed = true;

        private void ReadPart()
        {
            ObjectDisposedException.ThrowIf(IsDisposed, this);
            Reads += Failure is null ? 1 : throw Failure;
        }
    }
}
