using System.Diagnostics.CodeAnalysis;
using Sampan.Base;

namespace Sampan.MultiRaft;

/// <summary>
/// The input queue of a worker: any thread posts, the worker takes in order. The code that posts must limit it; for
/// this purpose the mailbox adds up the cost of its items.
/// </summary>
internal sealed class Mailbox<T>
{
    // Guards all fields below. No other lock is taken while it is held.
    private readonly Lock _gate = new();
    private readonly Queue<(T Item, long Cost)> _items = new();
    private long _cost;
    private bool _isPolled;
    private IWorkerHandle? _handle;

    /// <summary>The total cost of the items.</summary>
    public long Cost
    {
        get
        {
            lock (_gate)
            {
                return _cost;
            }
        }
    }

    /// <summary>Whether the mailbox is empty.</summary>
    public bool IsEmpty
    {
        get
        {
            lock (_gate)
            {
                return _items.Count == 0;
            }
        }
    }

    /// <summary>Sets the worker that reads it, before the start.</summary>
    public void Bind(IWorkerHandle handle) => _handle = handle;

    /// <summary>
    /// The worker says whether it will run again soon without being woken. If not, it must check
    /// <see cref="IsEmpty"/> afterwards.
    /// </summary>
    public void SetPolled(bool isPolled)
    {
        lock (_gate)
        {
            _isPolled = isPolled;
        }
    }

    /// <summary>Adds an item and wakes the worker, unless the item may wait and the worker polls.</summary>
    public void Post(T item, long cost = 0, bool mayWait = false)
    {
        // The cost counts from here on, before the item is delivered.
        lock (_gate)
        {
            _cost += cost;
        }

        if (_handle is { IsDeferred: true })
        {
            Defer(_handle, item, cost, mayWait);
        }
        else
        {
            Put(item, cost, mayWait);
        }
    }

    private void Defer(IWorkerHandle handle, T item, long cost, bool mayWait) =>
        handle.Deliver(() => Put(item, cost, mayWait));

    private void Put(T item, long cost, bool mayWait)
    {
        lock (_gate)
        {
            _items.Enqueue((item, cost));
            if (mayWait && _isPolled)
            {
                return;
            }
        }

        _handle?.Wake();
    }

    /// <summary>Takes the oldest item.</summary>
    public bool TryTake([MaybeNullWhen(false)] out T item)
    {
        lock (_gate)
        {
            var isThere = _items.TryDequeue(out var taken);
            item = taken.Item;
            _cost -= taken.Cost;
            return isThere;
        }
    }

    /// <summary>Takes the items that a function accepts. It sees all in their order, and must take no lock.</summary>
    public void TakeSome(List<T> into, Func<T, bool> takes)
    {
        lock (_gate)
        {
            for (var left = _items.Count; left > 0; left--)
            {
                var next = _items.Dequeue();
                if (takes(next.Item))
                {
                    into.Add(next.Item);
                    _cost -= next.Cost;
                }
                else
                {
                    _items.Enqueue(next);
                }
            }
        }
    }

    /// <summary>Takes all items.</summary>
    public void TakeAll(List<T> into) => TakeSome(into, static _ => true);
}
