using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace Sampan.Lives.Tests.Machines;

/// <summary>
/// Stops the thread pool of this process, and hands its work to the simulation. So any await of the product or of .NET
/// continues as an event, and the seed decides its place. The runtime has no public way to read the pool's queue.
/// </summary>
internal static class CapturedPool
{
    private const BindingFlags Hidden = BindingFlags.NonPublic | BindingFlags.Static | BindingFlags.Instance;

    private static ConcurrentQueue<object>? _queue;

    /// <summary>Limits the pool to one thread, and blocks that thread for good.</summary>
    public static void Capture()
    {
        Assert.True(ThreadPool.SetMinThreads(1, 1) && ThreadPool.SetMaxThreads(1, 1));
        var blocked = new Barrier(2);
        ThreadPool.QueueUserWorkItem(_ =>
        {
            blocked.SignalAndWait();
            blocked.SignalAndWait();
        });
        blocked.SignalAndWait();

        var pool = typeof(ThreadPool).GetField("s_workQueue", Hidden)?.GetValue(null);
        _queue = pool?.GetType().GetField("workItems", Hidden)?.GetValue(pool) as ConcurrentQueue<object>
            ?? throw new InvalidOperationException($"The thread pool of .NET {Environment.Version} has another queue.");
    }

    /// <summary>Returns the oldest work that waits; null if there is none.</summary>
    public static Action? Take() => _queue is null
        ? throw new InvalidOperationException($"A world must run in the process of a {nameof(Simulator)}.")
        : _queue.TryDequeue(out var work) ? ActionOf(work) : null;

    /// <summary>Keeps the finalizer of an abandoned <see cref="PeriodicTimer"/> from continuing a dead job.</summary>
    public static void Abandon(object timerState)
    {
#pragma warning disable CA1816 // The timer must be neither disposed nor finalized.
        timerState.GetType().GetFields(Hidden).Select(field => field.GetValue(timerState)).OfType<PeriodicTimer>()
            .ToList().ForEach(GC.SuppressFinalize);
#pragma warning restore CA1816
    }

    private static Action ActionOf(object work) => work is Task task
        ? () => ExecuteDirectly(task, Thread.CurrentThread)
        : ((IThreadPoolWorkItem)work).Execute;

    [UnsafeAccessor(UnsafeAccessorKind.Method)]
    private static extern void ExecuteDirectly(Task task, Thread thread);
}
