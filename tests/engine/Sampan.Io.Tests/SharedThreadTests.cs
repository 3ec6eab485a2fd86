using System.Collections.Concurrent;
using Sampan.Base;
using Sampan.Testing;

namespace Sampan.Io.Tests;

/// <summary>Tests that late workers share one thread, and get more while they are busy or slow.</summary>
public sealed class SharedThreadTests : IDisposable
{
    private static readonly TimeSpan _limit = TimeSpan.FromSeconds(60);

    private static readonly WorkerThreadOptions _options = new()
    {
        SlowCallLimit = TimeSpan.FromDays(1000),
        StallLimit = TimeSpan.FromDays(3000),
    };

    private readonly ManualTime _time = new();
    private readonly RecordingAlarm _alarm = new();
    private readonly WorkerThreadRunner _runner;

    public SharedThreadTests() => _runner = new WorkerThreadRunner(_time, _options, _alarm);

    [Theory]
    [InlineData("0.7 0.7 0.7", 1)]
    [InlineData("0.8", 2)]
    [InlineData("1 1 1", 2)]
    [InlineData("1 2 4 6", 6)]
    [InlineData("slow", 6)]
    [InlineData("slow 0 0 0 0 0 0 0 0 0", 6)]
    [InlineData("slow 0 0 0 0 0 0 0 0 0 0", 3)]
    [InlineData("slow 0 0 0 0 0 2 0 0 0 0 0", 6)]
    [InlineData("0 0 0 0 0 0 0 0 0 0 0", 1)]
    public void The_number_of_threads_follows_the_busy_ones_in_each_period(string periods, int expected)
    {
        var (load, now) = (new ThreadDemand(), Instant.Zero);
        load.Check(now, isAnySlow: false, threadsMax: 6);
        foreach (var busy in periods.Split(' '))
        {
            var (isSlow, before) = (busy is "slow", load.Threads);
            var threads = isSlow ? 0 : double.Parse(busy, System.Globalization.CultureInfo.InvariantCulture);
            load.Add(ThreadDemand.Period * threads);
            now = isSlow ? now : now.After(ThreadDemand.Period);
            Assert.Equal(load.Check(now, isSlow, threadsMax: 6), load.Threads != before);
        }

        Assert.Equal(expected, load.Threads);
    }

    [Fact]
    public void Late_workers_share_a_thread_until_they_keep_it_busy_and_again_when_they_are_idle()
    {
        // The watchdog of the runner does not know this thread, so only the test checks it.
        _runner.Start(new RecordingOwner());
        var shared = new WorkerThread(_time, _options, _alarm, _runner) { IsLate = true };
        using var threads = new BlockingCollection<string?>();
        var handles = Enumerable.Range(0, 2).Select(number => shared.Add(
            new ScriptedWorker($"{number}", call =>
            {
                _time.Advance(number == 0 && call == 2 ? ThreadDemand.Period : TimeSpan.Zero);
                threads.Add(Thread.CurrentThread.Name);
                return Instant.Never;
            }),
            $"thread {number}")).ToArray();
        shared.Check();
        handles[0].Wake();
        shared.Start();
        Assert.Equal(("thread 0", "thread 0"), (Take(), Take()));

        // The round of the second worker begins when that of the first has been counted.
        Assert.Equal(("thread 0", "thread 0"), (Run(0), Run(1)));
        shared.Check();
        Assert.Equal(("thread 0", "thread 1"), (Run(0), Run(1)));

        // Time that passes before the last round has ended counts as its duration, so this may need several attempts.
        Assert.Contains("thread 0", Enumerable.Range(0, 1000).Select(_ => RunAfterIdleTime()));
        shared.Quit();
        shared.Join();

        string? RunAfterIdleTime()
        {
            for (var period = 0; period < 2 * ThreadDemand.PeriodsUntilIdle; period++)
            {
                _time.Advance(ThreadDemand.Period);
                shared.Check();
            }

            return Run(1);
        }

        string? Take() => threads.TryTake(out var name, _limit) ? name : "none";

        string? Run(int worker)
        {
            handles[worker].Wake();
            return Take();
        }
    }

    [Fact]
    public void After_one_slow_round_all_late_workers_can_wait_at_the_same_time()
    {
        const int Workers = 4;
        using var began = new ManualResetEventSlim();
        using var meeting = new Barrier(Workers);
        using var done = new CountdownEvent(Workers);
        for (var number = 0; number < Workers; number++)
        {
            var worker = new ScriptedWorker($"{number}", _ =>
            {
                began.Set();
                Assert.True(meeting.SignalAndWait(_limit));
                done.Signal();
                return Instant.Never;
            });
            _runner.AddLate(worker, $"thread {number}").Wake();
        }

        _runner.Start(new RecordingOwner());
        Assert.True(began.Wait(_limit));
        for (var check = 0; check <= WorkerThread.ChecksUntilSlow; check++)
        {
            _runner.Check(1);
        }

        Assert.True(done.Wait(_limit));
        _runner.Stop();
    }

    [Fact]
    public void No_wake_up_is_lost_and_no_worker_runs_twice_at_a_time_while_threads_are_added_and_given_up()
    {
        const int Workers = 4;
        var (handles, rounds, periods) = (new IWorkerHandle[Workers], 0, 0);
        using var done = new ManualResetEventSlim();
        for (var number = 0; number < Workers; number++)
        {
            var next = (number + 1) % Workers;
            var worker = new ScriptedWorker($"{number}", _ =>
            {
                // Each worker passes one token on. Busy and idle phases alternate.
                if (Volatile.Read(ref rounds) % Workers == (next + Workers - 1) % Workers)
                {
                    Interlocked.Increment(ref rounds);
                    handles[next].Wake();
                    if (Volatile.Read(ref rounds) > 20_000 && Volatile.Read(ref periods) > 200)
                    {
                        done.Set();
                    }
                }

                _time.Advance(Volatile.Read(ref periods) % 50 < 3 ? TimeSpan.FromMilliseconds(10) : TimeSpan.Zero);
                return Instant.Never;
            });
            handles[number] = _runner.AddLate(worker, $"thread {number}");
        }

        handles[0].Wake();
        _runner.Start(new RecordingOwner());
        while (!done.IsSet && !_alarm.HasFailed.IsSet)
        {
            var seen = Volatile.Read(ref rounds);
            Assert.True(
                SpinWait.SpinUntil(() => Volatile.Read(ref rounds) > seen + 50 || _alarm.HasFailed.IsSet, _limit),
                $"stopped after {seen} rounds");
            Interlocked.Increment(ref periods);
            _time.Advance(ThreadDemand.Period);
            _runner.Check(1);
        }

        _runner.Stop();
        Assert.False(_alarm.HasFailed.IsSet, string.Join(' ', _alarm.Told));
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _runner.Stop();
        _alarm.HasFailed.Dispose();
    }
}
