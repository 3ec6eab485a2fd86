using Sampan.Base;
using Sampan.Testing;

namespace Sampan.Io.Tests;

/// <summary>Tests that a worker continues on another thread when it leaves a slow call behind.</summary>
public sealed class DetachedRoundTests : IDisposable
{
    private static readonly TimeSpan _limit = TimeSpan.FromSeconds(60);

    // The runner's own watchdog does not know this thread, so only the test checks it.
    private static readonly WorkerThreadOptions _options = new()
    {
        SlowCallLimit = TimeSpan.FromDays(1000),
        StallLimit = TimeSpan.FromDays(3000),
    };

    private readonly RecordingAlarm _alarm = new();
    private readonly WorkerThreadRunner _runner;
    private readonly WorkerThread _thread;
    private readonly BlockedWorker _worker = new();

    public DetachedRoundTests()
    {
        var time = new ManualTime();
        _runner = new WorkerThreadRunner(time, _options, _alarm);
        _runner.Start(new RecordingOwner());
        _thread = new WorkerThread(time, _options, _alarm, _runner);
        _worker.Handle = _thread.Add(_worker, "thread");
    }

    public void Dispose()
    {
        _thread.Quit();
        _worker.Released.Set();
        _thread.Join();
        _runner.Stop();
        _worker.Dispose();
    }

    [Fact]
    public void The_watchdog_detaches_slow_calls_up_to_a_limit_and_still_reports_them()
    {
        _thread.Start();
        for (var round = 0; round <= WorkerThread.DetachedMax; round++)
        {
            Assert.True(_worker.Begun.Wait(_limit));
            for (var check = 0; check <= WorkerThread.ChecksUntilSlow; check++)
            {
                Assert.Equal(round, _worker.Detachments);
                _thread.Check();
            }
        }

        Assert.Equal(WorkerThread.DetachedMax, _worker.Detachments);
        Assert.Equal(WorkerThread.DetachedMax + 1, _alarm.Told.Count(told => told is "blocked slow"));
        Assert.Contains("blocked stalled", _alarm.Told, StringComparer.Ordinal);

        // The ends of the old rounds do not stop the worker.
        _worker.Released.Set();
        _worker.Handle?.Wake();
        Assert.True(_worker.Begun.Wait(_limit));
    }

    [Fact]
    public void A_worker_detaches_a_call_without_the_watchdog()
    {
        _worker.DetachesFirstCall = true;
        _thread.Start();
        Assert.True(_worker.Begun.Wait(_limit));
        Assert.True(_worker.Begun.Wait(_limit));
        Assert.Empty(_alarm.Told);
    }

    private sealed class BlockedWorker : IDetachableWorker, IDisposable
    {
        public string Name => "blocked";

        public IWorkerHandle? Handle { get; set; }

        public bool DetachesFirstCall { get; set; }

        public int Detachments { get; private set; }

        public SemaphoreSlim Begun { get; } = new(0);

        public ManualResetEventSlim Released { get; } = new();

        public bool TryDetach()
        {
            Detachments++;
            return true;
        }

        public Instant RunOnce()
        {
            if (DetachesFirstCall && Detachments == 0)
            {
                Handle?.Detach();
            }

            Begun.Release();
            Released.Wait(_limit * 2);
            return Instant.Never;
        }

        public void Dispose()
        {
            Begun.Dispose();
            Released.Dispose();
        }
    }
}
