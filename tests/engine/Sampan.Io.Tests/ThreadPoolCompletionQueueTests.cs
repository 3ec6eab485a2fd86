using Sampan.Base;

namespace Sampan.Io.Tests;

/// <summary>Tests that completions run side by side, and never on the thread that adds them.</summary>
public sealed class ThreadPoolCompletionQueueTests
{
    private readonly ThreadPoolCompletionQueue _queue = new();

    [Fact]
    public void Each_completion_runs_once_and_on_the_thread_pool()
    {
        const int Count = 20_000;
        using var done = new CountdownEvent(Count);
        var runs = new int[Count];

        // A separate thread, which does not belong to the thread pool.
        var worker = new Thread(() =>
        {
            foreach (var number in Enumerable.Range(0, Count))
            {
                _queue.Enqueue(new Completion(() =>
                {
                    Interlocked.Add(ref runs[number], Thread.CurrentThread.IsThreadPoolThread ? 1 : 100);
                    done.Signal();
                }));
            }
        });
        worker.Start();
        Assert.True(done.Wait(TimeSpan.FromSeconds(60)));
        worker.Join();

        Assert.All(runs, count => Assert.Equal(1, count));
    }

    /// <summary>
    /// I-54: the code of a caller after its await may block, but the other requests must still be completed.
    /// </summary>
    [Fact]
    public void A_completion_that_takes_long_does_not_keep_the_others_waiting()
    {
        using var told = new CountdownEvent(100);
        using var ended = new CountdownEvent(3);
        for (var i = 0; i < 3; i++)
        {
            _queue.Enqueue(new Completion(() =>
            {
                Assert.True(told.Wait(TimeSpan.FromSeconds(60)));
                ended.Signal();
            }));
        }

        for (var i = 0; i < 100; i++)
        {
            _queue.Enqueue(new Completion(() => told.Signal()));
        }

        Assert.True(ended.Wait(TimeSpan.FromSeconds(120)));
    }

    private sealed class Completion(Action action) : ICompletion
    {
        public void Complete() => action();
    }
}
