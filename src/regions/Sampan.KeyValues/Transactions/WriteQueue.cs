using System.Runtime.InteropServices;

namespace Sampan.Transactions;

/// <summary>
/// Runs the writes of one client that would conflict in the order of their calls. Otherwise hundreds of them would poll
/// a busy key, and slow down the one that has it. Correctness does not depend on this. Any thread.
/// </summary>
internal sealed class WriteQueue(TimeProvider time)
{
    // A write that takes longer may wait for an unavailable region, which the next write does not need.
    private static readonly TimeSpan _turnMax = TimeSpan.FromMilliseconds(500);

    // Guards the latest write that needs each key alone, and the later ones that can share it.
    private readonly Lock _gate = new();
    private readonly Dictionary<Bytes, (Place? Alone, HashSet<Place>? Sharing)> _keys = [];

    /// <summary>Queues a write for all its keys at once, so there is no cycle. The caller must leave later.</summary>
    public Place Enter((Bytes Key, bool IsShared)[] keys)
    {
        var place = new Place(keys);
        lock (_gate)
        {
            foreach (var (key, isShared) in keys)
            {
                ref var last = ref CollectionsMarshal.GetValueRefOrAddDefault(_keys, key, out _);
                place.Follow(last.Alone, key);
                if (isShared)
                {
                    (last.Sharing ??= []).Add(place);
                    continue;
                }

                foreach (var other in last.Sharing ?? Enumerable.Empty<Place>())
                {
                    place.Follow(other, key);
                }

                last = (place, null);
            }
        }

        return place;
    }

    /// <summary>Waits for the earlier writes. Returns a key that one of them needed; null if there were none.</summary>
    public async ValueTask<Bytes?> WaitAsync(Place place)
    {
        Bytes? busy = null;
        while (place.Earlier is { } all && all.TryDequeue(out var earlier))
        {
            // With a task of its own, each caller continues on this thread and in its order, as the simulator needs.
            var begun = await Task.WhenAny([earlier.Place.Begun.Task]).Unwrap().ConfigureAwait(false);
            var left = _turnMax - time.GetElapsedTime(begun);
            await earlier.Place.Ended.Task.WaitAsync(left > TimeSpan.Zero ? left : TimeSpan.Zero, time)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            busy = earlier.Key;
        }

        place.Begun.SetResult(time.GetTimestamp());
        return busy;
    }

    /// <summary>Lets the next writes begin.</summary>
    public void Leave(Place place)
    {
        lock (_gate)
        {
            foreach (var (key, _) in place.Keys)
            {
                _keys.Remove(key, out var last);
                last.Sharing?.Remove(place);
                last.Alone = last.Alone == place ? null : last.Alone;
                if (last.Alone is not null || last.Sharing?.Count > 0)
                {
                    _keys.Add(key, last);
                }
            }
        }

        place.Ended.SetResult();
    }

    /// <summary>A write in the queue.</summary>
    internal sealed class Place((Bytes Key, bool IsShared)[] keys)
    {
        /// <summary>Its keys.</summary>
        public (Bytes Key, bool IsShared)[] Keys => keys;

        /// <summary>The writes for which it still waits.</summary>
        public Queue<(Place Place, Bytes Key)>? Earlier { get; private set; }

        /// <summary>Completes with the time at which it stops waiting.</summary>
        public TaskCompletionSource<long> Begun { get; } = new();

        /// <summary>Completes when it has its result.</summary>
        public TaskCompletionSource Ended { get; } = new();

        /// <summary>Makes it wait for another write.</summary>
        public void Follow(Place? other, Bytes key)
        {
            if (other is not null && other != this)
            {
                (Earlier ??= new()).Enqueue((other, key));
            }
        }
    }
}
