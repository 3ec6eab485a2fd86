using Sampan.Base;
using Sampan.Testing;

namespace Sampan.Io.Tests;

/// <summary>Tests that reads which wait for the disk overlap, on a limited number of threads.</summary>
public sealed class DiskReadersTests
{
    private static readonly TimeSpan _patience = TimeSpan.FromSeconds(60);

    [Fact]
    public void As_many_reads_wait_at_the_same_time_as_there_may_be_threads()
    {
        const int Threads = 8, Waves = 50;
        var readers = new DiskReaders(Threads, new ManualTime());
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
        var readers = new DiskReaders(threadsMax: 2, new ManualTime());
        using var done = new SemaphoreSlim(0);
        for (var round = 0; round < 2000; round++)
        {
            readers.Enqueue(new Read(() => done.Release()));
            Assert.True(done.Wait(TimeSpan.FromSeconds(15)));
        }
    }

    [Fact]
    public void The_durations_of_reads_add_up()
    {
        var time = new ManualTime();
        var readers = new DiskReaders(threadsMax: 1, time);
        using var done = new ManualResetEventSlim();

        readers.Enqueue(new Read(() => time.Advance(TimeSpan.FromSeconds(2))));
        readers.Enqueue(new Read(() => time.Advance(TimeSpan.FromSeconds(3))));
        readers.Enqueue(new Read(done.Set));

        Assert.True(done.Wait(_patience));
        Assert.Equal(TimeSpan.FromSeconds(5), readers.ReadTime);
    }

    private sealed class Read(Action run) : ICompletion
    {
        public void Complete() => run();
    }
}
