using System.Security.Cryptography;
using Sampan.MultiRaft.Abstractions;

namespace Sampan;

/// <summary>
/// Decides when the callers of one client ask for a lock, so that no caller starves. Any thread.
/// </summary>
/// <remarks>
/// <para>
/// The callers of this client form a queue, of which only the first one reads the key. Other clients do not learn of a
/// release, so the queue would keep the lock for ever. It therefore pauses after a second, for longer than the delay
/// between the reads of another client. These delays are random, so each client that waits has the same chance.
/// </para>
/// <para>
/// A stored queue would need a second key, for which the user may have no permission, or another format of the value.
/// </para>
/// </remarks>
internal sealed class LockQueues(TimeProvider time)
{
    private const int DelayMillisecondsMin = 20;
    private const int DelayMillisecondsMax = 100;

    private static readonly TimeSpan _pause = TimeSpan.FromMilliseconds(150);
    private static readonly TimeSpan _longestSeries = TimeSpan.FromSeconds(1);

    // Guards the queues and their members. A queue exists while it has callers, and for a pause after a release.
    private readonly Lock _gate = new();
    private readonly Dictionary<Bytes, Callers> _queues = [];

    /// <summary>The clock.</summary>
    public TimeProvider Time => time;

    /// <summary>Returns how long a caller waits before it reads the key again.</summary>
    public static TimeSpan DrawDelay() =>
        TimeSpan.FromMilliseconds(RandomNumberGenerator.GetInt32(DelayMillisecondsMin, DelayMillisecondsMax));

    /// <summary>Runs an attempt to take a lock, after those of all earlier callers have ended.</summary>
    public async Task<KeyLock?> RunAsync(Bytes key, Func<Callers, Task<KeyLock?>> take, CancellationToken cancellation)
    {
        var (queue, place) = Enter(key);
        try
        {
            await place.Value.Task.WaitAsync(cancellation).ConfigureAwait(false);
            return await take(queue).ConfigureAwait(false);
        }
        catch (RaftException exception) when (place.Value.Task.IsCompletedSuccessfully)
        {
            // Otherwise each caller would wait for the time limits of all callers before it.
            foreach (var other in ListWaiting(queue))
            {
                other.TrySetException(
                    new RaftException(exception.Code, RequestOutcome.NotApplied, exception.Message, exception));
            }

            throw;
        }
        finally
        {
            Leave(key, queue, place);
        }
    }

    /// <summary>
    /// Returns since when this client would have had a lock without a pause if it took the lock now; null if it must
    /// pause.
    /// </summary>
    public long? BeginOfSeries(Callers queue)
    {
        lock (_gate)
        {
            return queue.Series is not var (begin, end) || time.GetElapsedTime(end) >= _pause ? time.GetTimestamp()
                : time.GetElapsedTime(begin, end) < _longestSeries ? begin
                : null;
        }
    }

    /// <summary>Returns a task that completes when a holder of this client releases the lock.</summary>
    public Task NextRelease(Callers queue)
    {
        lock (_gate)
        {
            return queue.Release.Task;
        }
    }

    /// <summary>A holder has released a lock, which this client has had since a time.</summary>
    public void OnReleased(Bytes key, long begin)
    {
        Callers queue;
        TaskCompletionSource release;
        lock (_gate)
        {
            queue = Use(key);
            (queue.Series, release, queue.Release) = ((begin, time.GetTimestamp()), queue.Release, NewSignal());
        }

        release.SetResult();
        _ = LeaveAfterPauseAsync(key, queue);
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private async Task LeaveAfterPauseAsync(Bytes key, Callers queue)
    {
        await Task.Delay(_pause, time).ConfigureAwait(false);
        Leave(key, queue, place: null);
    }

    private Callers Use(Bytes key)
    {
        if (!_queues.TryGetValue(key, out var queue))
        {
            _queues.Add(key, queue = new Callers());
        }

        queue.Users++;
        return queue;
    }

    private (Callers Queue, LinkedListNode<TaskCompletionSource> Place) Enter(Bytes key)
    {
        lock (_gate)
        {
            var queue = Use(key);
            var place = queue.Places.AddLast(NewSignal());
            queue.Places.First?.Value.TrySetResult();
            return (queue, place);
        }
    }

    private TaskCompletionSource[] ListWaiting(Callers queue)
    {
        lock (_gate)
        {
            return [.. queue.Places];
        }
    }

    private void Leave(Bytes key, Callers queue, LinkedListNode<TaskCompletionSource>? place)
    {
        lock (_gate)
        {
            if (place is not null)
            {
                queue.Places.Remove(place);
                queue.Places.First?.Value.TrySetResult();
            }

            if (--queue.Users == 0)
            {
                _queues.Remove(key);
            }
        }
    }

    /// <summary>The callers that wait for one lock.</summary>
    internal sealed class Callers
    {
        /// <summary>A signal for each caller, in their order. It completes when the caller is the first.</summary>
        public LinkedList<TaskCompletionSource> Places { get; } = [];

        /// <summary>The number of callers and pauses.</summary>
        public int Users { get; set; }

        /// <summary>When this client last had the lock without a pause.</summary>
        public (long Begin, long End)? Series { get; set; }

        /// <summary>Completes with the next release.</summary>
        public TaskCompletionSource Release { get; set; } = NewSignal();

        /// <summary>
        /// The revision of the key, and when it was first seen. Only the first caller uses it. If that caller gives up,
        /// the next one does not wait for a whole lease again.
        /// </summary>
        public (ulong Revision, long Since) Seen { get; set; }
    }
}
