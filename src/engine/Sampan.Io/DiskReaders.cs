using Sampan.Base;

namespace Sampan.Io;

/// <summary>
/// Runs reads that can wait for the disk, on a limited number of threads. On the thread pool, such reads would overlap
/// only as far as there are processors, and would delay all other requests. Any thread.
/// </summary>
/// <remarks>
/// Only one thread at a time is woken or started. When it takes a read and finds more, it calls the next thread. So a
/// few threads serve reads that the operating system has cached, and all of them serve a slow disk. A thread without
/// work exits after a while, so nothing needs to be disposed. Why no read is left in the queue:
/// <list type="number">
/// <item>After each change of the queue, a thread is called, unless one was called before and has not arrived, or all
/// are busy.</item>
/// <item>A thread that arrives, or that ends a read, checks the queue under the lock before it waits or exits.</item>
/// </list>
/// </remarks>
internal sealed class DiskReaders(int threadsMax, TimeProvider time) : ICompletionQueue
{
    private static readonly TimeSpan _idleMax = TimeSpan.FromSeconds(20);

    // Guards the fields below, and is signaled for an idle thread. The code that enqueues limits the queue.
    private readonly object _gate = new();
    private readonly Queue<ICompletion> _reads = new();
    private int _threads;
    private int _idle;
    private bool _isCalled;
    private TimeSpan _readTime;

    /// <summary>The sum of the durations of all reads that have ended.</summary>
    public TimeSpan ReadTime
    {
        get
        {
            lock (_gate)
            {
                return _readTime;
            }
        }
    }

    /// <inheritdoc/>
    public void Enqueue(ICompletion completion)
    {
        lock (_gate)
        {
            _reads.Enqueue(completion);
            CallThread();
        }
    }

    // The caller holds the lock.
    private void CallThread()
    {
        if (_isCalled || _reads.Count == 0)
        {
            return;
        }

        if (_idle > 0)
        {
            _isCalled = true;
            Monitor.Pulse(_gate);
        }
        else if (_threads < threadsMax)
        {
            // The thread must not keep the context of the request that started it.
            new Thread(Run) { IsBackground = true, Name = "disk-reader" }.UnsafeStart();
            (_isCalled, _threads) = (true, _threads + 1);
        }
    }

    private void Run()
    {
        var lastRead = TimeSpan.Zero;
        for (var isNew = true; Take(isNew, lastRead) is { } read; isNew = false)
        {
            var begun = time.GetTimestamp();
            read.Complete();
            lastRead = time.GetElapsedTime(begun);
        }
    }

    // Returns null if the thread must exit.
    private ICompletion? Take(bool isNew, TimeSpan lastRead)
    {
        lock (_gate)
        {
            _readTime += lastRead;
            _isCalled &= !isNew;
            for (var isNeeded = true; _reads.Count == 0;)
            {
                if (!isNeeded)
                {
                    _threads--;
                    return null;
                }

                _idle++;
                isNeeded = Monitor.Wait(_gate, _idleMax);
                (_idle, _isCalled) = (_idle - 1, false);
            }

            var read = _reads.Dequeue();
            CallThread();
            return read;
        }
    }
}
