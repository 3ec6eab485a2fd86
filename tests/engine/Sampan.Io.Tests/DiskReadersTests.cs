using Sampan.Base;

namespace Sampan.Io.Tests;

/// <summary>Tests that reads which wait for the disk overlap, on a limited number of threads.</summary>
public sealed class DiskReadersTests
{
    private static readonly TimeSpan _patience = TimeSpan.FromSeconds(60);

    [Fact]
    public void As_many_reads_wait_at_the_same_time_as_there_may_be_threads()
    {
        const int Threads = 8, Waves = 50;
        var readers = new DiskReaders(Threads);
        using var disk = new Barrier(Threads);
        using var done = new CountdownEvent(Threads * Waves);
        var threads = new Thread?[Threads * Waves];
        foreach (var number in Enumerable.Range(0, threads.Length))
        {
            readers.Enqueue(new Read(() =>
            {
                threads[number] = disk.SignalAndWait(_patience) ? Thread.CurrentThread : null;
                done.Signal();
            }));
        }

        Assert.True(done.Wait(_patience));
        Assert.Equal(Threads, threads.Distinct().Count());
        Assert.All(threads, thread => Assert.False(thread?.IsThreadPoolThread));
    }

    [Fact]
    public void A_read_that_arrives_while_the_threads_become_idle_is_not_left_behind()
    {
        var readers = new DiskReaders(threadsMax: 2);
        using var done = new SemaphoreSlim(0);
        for (var round = 0; round < 2000; round++)
        {
            readers.Enqueue(new Read(() => done.Release()));
            Assert.True(done.Wait(TimeSpan.FromSeconds(15)));
        }
    }

    private sealed class Read(Action run) : ICompletion
    {
        public void Complete() => run();
    }
}
