using Sampan.Base;

namespace Sampan.Linearizability.Search;

/// <summary>
/// The calls and returns of unplaced operations, in the order of the history, as a doubly linked list in two arrays
/// (Lowe 2017, section 3, after Wing and Gong). Placing an operation removes its two events. Undoing it inserts them at
/// the same position, which is correct only in the reverse order of the removals. Events are numbered: operation i has
/// the call 2i + 1 and the return 2i + 2. 0 is the end of the list, before the first and after the last event.
/// </summary>
internal sealed class EventList
{
    private readonly int[] _next;
    private readonly int[] _previous;

    /// <summary>Creates a list of all events.</summary>
    /// <param name="callKeys">The key of each call, ascending.</param>
    /// <param name="returnKeys">The key of each return. None is equal to that of a call.</param>
    public EventList(ReadOnlySpan<long> callKeys, ReadOnlySpan<long> returnKeys)
    {
        Invariant.Holds(callKeys.Length == returnKeys.Length);
        _next = new int[(callKeys.Length * 2) + 1];
        _previous = new int[_next.Length];
        var order = new int[callKeys.Length];
        for (var i = 0; i < order.Length; i++)
        {
            order[i] = i;
        }

        Array.Sort(returnKeys.ToArray(), order);
        var last = 0;
        var called = 0;
        foreach (var returning in order)
        {
            while (called < callKeys.Length && callKeys[called] < returnKeys[returning])
            {
                last = Append(last, CallOf(called));
                called++;
            }

            Invariant.Holds(returning < called);
            last = Append(last, ReturnOf(returning));
        }

        Append(last, 0);
    }

    /// <summary>The first event; 0 if there is none.</summary>
    public int First => _next[0];

    public static int CallOf(int operation) => (operation * 2) + 1;

    public static int OperationOf(int e) => (e - 1) >> 1;

    public static bool IsCall(int e) => (e & 1) != 0;

    /// <summary>The next event; 0 at the end.</summary>
    public int Next(int e) => _next[e];

    /// <summary>The event that now follows the position of the most recently removed call.</summary>
    public int NextOfRemoved(int call) => _next[_previous[call]];

    /// <summary>Removes both events of an operation.</summary>
    public void Remove(int operation)
    {
        TakeOut(CallOf(operation));
        TakeOut(ReturnOf(operation));
    }

    /// <summary>Inserts the most recently removed events again.</summary>
    public void Restore(int operation)
    {
        PutBack(ReturnOf(operation));
        PutBack(CallOf(operation));
    }

    private static int ReturnOf(int operation) => (operation * 2) + 2;

    private int Append(int last, int e)
    {
        _next[last] = e;
        _previous[e] = last;
        return e;
    }

    private void TakeOut(int e)
    {
        _next[_previous[e]] = _next[e];
        _previous[_next[e]] = _previous[e];
    }

    private void PutBack(int e)
    {
        _next[_previous[e]] = e;
        _previous[_next[e]] = e;
    }
}
