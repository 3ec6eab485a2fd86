namespace Sampan.Linearizability.Search;

/// <summary>
/// Records how far an unsuccessful search got. The first run only records the latest open return. All operations that
/// returned before it can be explained. The operation itself cannot, because a search that had placed it would have
/// reached a later return. A second run collects the states and the longest order at this return.
/// </summary>
internal sealed class SearchWitness
{
    private const int StatesMax = 16;

    private readonly List<int> _states = [];
    private int _moveCountBest = -1;

    /// <summary>The key of the latest open return.</summary>
    public long FurthestKey { get; private set; }

    /// <summary>Whether to collect states and orders; otherwise, only the key is recorded.</summary>
    public bool IsWatching { get; set; }

    /// <summary>The numbers of the states that were reached there.</summary>
    public IReadOnlyList<int> States => _states;

    /// <summary>The longest order that leads there.</summary>
    public IReadOnlyList<OperationId> Order { get; set; } = [];

    /// <summary>Records a configuration. Returns true if its order is the longest so far and must be kept.</summary>
    public bool Sees(long openReturnKey, int state, int moveCount)
    {
        if (!IsWatching)
        {
            FurthestKey = Math.Max(FurthestKey, openReturnKey);
            return false;
        }

        if (openReturnKey != FurthestKey)
        {
            return false;
        }

        if (_states.Count < StatesMax && !_states.Contains(state))
        {
            _states.Add(state);
        }

        if (moveCount <= _moveCountBest)
        {
            return false;
        }

        _moveCountBest = moveCount;
        return true;
    }
}
