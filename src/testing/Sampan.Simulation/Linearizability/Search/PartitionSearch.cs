using System.Runtime.InteropServices;
using Sampan.Base;

namespace Sampan.Linearizability.Search;

/// <summary>
/// Searches for an order of one partition's operations that explains their answers. The search is depth-first and
/// places one operation after the other (Wing and Gong 1993), with a cache of configurations (Lowe 2017). An operation
/// can be placed next if every operation that returned before its call is placed, so if its call is before the first
/// return of an unplaced operation (the open return).
/// <para>
/// Three reductions keep the search small. (1) An operation that changes no state is placed as soon as it is possible.
/// Any order with it at a later position stays legal with it here, because no other operation depends on it. (2)
/// Unanswered operations are tried last, and those with equal inputs in the order of their calls. They are not used if
/// the next operation would lead to the same state without them. The search ends when all required operations are
/// placed. (3) A configuration is skipped if the cache contains one with at least the same possibilities
/// (<see cref="ConfigurationCache"/>).
/// </para>
/// <para>Deterministic: two runs with the same limits take the same steps.</para>
/// </summary>
internal sealed class PartitionSearch<TState, TInput, TOutput>
    where TInput : notnull
{
    // Steps between two calls of the options' GiveUp; a power of two.
    private const int GiveUpInterval = 1024;

    private readonly IModel<TState, TInput, TOutput> _model;
    private readonly PreparedPartition<TInput, TOutput> _partition;
    private readonly ConfigurationCache _cache;
    private readonly CheckOptions _options;
    private readonly SearchWitness _witness;
    private readonly StateNumbers<TState> _states;
    private readonly int[] _placedOfClass;
    private readonly Move[] _moves;
    private readonly List<int> _missing = [];
    private readonly List<int> _unanswered = [];
    private EventList _events;
    private int _usedClassCount;
    private int _moveCount;
    private int _state;
    private ulong _setHash;
    private long _statesBytes;
    private long _stepsLeft;
    private SearchEnd _end;

    /// <summary>Creates a search.</summary>
    /// <param name="model">The model.</param>
    /// <param name="partition">The operations to order.</param>
    /// <param name="cache">A cache that no other search uses at the same time.</param>
    /// <param name="options">The memory limit and the callback that ends the check.</param>
    public PartitionSearch(
        IModel<TState, TInput, TOutput> model,
        PreparedPartition<TInput, TOutput> partition,
        ConfigurationCache cache,
        CheckOptions options)
    {
        _model = model;
        _partition = partition;
        _cache = cache;
        _options = options;
        _witness = new SearchWitness();
        _states = new StateNumbers<TState>(model.StateComparer);
        _placedOfClass = new int[partition.ClassCount];
        _moves = new Move[partition.Count];
        _events = new EventList(partition.CallKeys, partition.ReturnKeys);
    }

    /// <summary>Model steps over all runs.</summary>
    public long Steps { get; private set; }

    /// <summary>The largest memory use, in bytes.</summary>
    public long CacheBytesPeak { get; private set; }

    /// <summary>Searches from the start, for at most <paramref name="stepsMax"/> steps.</summary>
    public SearchEnd Run(long stepsMax)
    {
        Restart(stepsMax);
        var cursor = Enter();
        while (_end == SearchEnd.None)
        {
            if (cursor != 0 && TryPlace(cursor))
            {
                cursor = Enter();
            }
            else if (_end == SearchEnd.None)
            {
                cursor = TakeBack();
            }
        }

        CacheBytesPeak = Math.Max(CacheBytesPeak, _cache.SizeBytes + _states.OverheadBytes + _statesBytes);
        return _end;
    }

    /// <summary>
    /// Writes the result after <see cref="SearchEnd.Found"/> or <see cref="SearchEnd.Exhausted"/>. After the second,
    /// the search runs again to collect the longest order, because copying each longest order during the first run
    /// would take quadratic time. If the caller ends this run early, the order and the states are those found until
    /// then.
    /// </summary>
    public void Report(PartitionVerdict result, SearchEnd end)
    {
        if (end == SearchEnd.Found)
        {
            result.Order = Placed();
            return;
        }

        Invariant.Holds(end == SearchEnd.Exhausted);
        Invariant.Holds(_witness.FurthestKey > 0);
        result.Unplaced = OwnerOf(_witness.FurthestKey);
        _witness.IsWatching = true;
        Run(long.MaxValue);
        result.Order = _witness.Order;
        result.States = [.. _witness.States.Select(state => _model.DescribeState(_states[state]))];
    }

    private void Restart(long stepsMax)
    {
        _cache.Clear();
        _states.Clear();
        if (_moveCount > 0)
        {
            _events = new EventList(_partition.CallKeys, _partition.ReturnKeys);
        }

        Array.Clear(_placedOfClass);
        _usedClassCount = 0;
        _moveCount = 0;
        _statesBytes = 0;
        _setHash = 0;
        _stepsLeft = stepsMax;
        _end = SearchEnd.None;
        _state = NumberOf(_model.InitialState);
    }

    // Enters a new configuration: places the operations that change nothing, and returns the event at which to look for
    // the next operation. Returns 0 if all operations are placed or the configuration is covered.
    private int Enter()
    {
        var openReturn = PlaceReadOnly();
        if (_end != SearchEnd.None)
        {
            return 0;
        }

        if (openReturn == 0)
        {
            _end = SearchEnd.Found;
            return 0;
        }

        var key = _partition.ReturnKeys[EventList.OperationOf(openReturn)];
        if (_witness.Sees(key, _state, _moveCount))
        {
            _witness.Order = Placed();
        }

        switch (_cache.Visit(Describe(openReturn), _options.CacheBytesMax - _states.OverheadBytes - _statesBytes))
        {
            case CacheAnswer.Covered:
                return 0;
            case CacheAnswer.Full:
                _end = SearchEnd.OutOfMemory;
                return 0;
            default:
                return _events.First;
        }
    }

    // Returns the open return; 0 if there is none. Operations that are impossible in this state stay in the list until
    // another state allows them.
    private int PlaceReadOnly()
    {
        var e = _events.First;
        while (e != 0 && EventList.IsCall(e) && _end == SearchEnd.None)
        {
            var operation = EventList.OperationOf(e);
            if (_partition.IsReadOnly[operation] && CanStep(_partition.Required[operation], out var next))
            {
                Invariant.Holds(next == _state);
                Push(new Move(operation, _state, IsForced: true), next);
                e = _events.NextOfRemoved(e);
            }
            else
            {
                e = _events.Next(e);
            }
        }

        return e;
    }

    // Places the first possible operation at the cursor or after it: first calls up to the open return, then classes of
    // unanswered operations.
    private bool TryPlace(int cursor)
    {
        var openReturn = cursor < 0 ? FirstReturn(_events.First) : cursor;
        while (openReturn > 0 && EventList.IsCall(openReturn))
        {
            var operation = EventList.OperationOf(openReturn);
            if (!_partition.IsReadOnly[operation] && CanStep(_partition.Required[operation], out var next)
                && !WastesOptional(_partition.Required[operation], next))
            {
                Push(new Move(operation, _state, IsForced: false), next);
                return true;
            }

            openReturn = _events.Next(openReturn);
        }

        return _end == SearchEnd.None && TryPlaceOptional(cursor < 0 ? ~cursor : 0, openReturn);
    }

    private bool TryPlaceOptional(int firstClass, int openReturn)
    {
        var key = _partition.ReturnKeys[EventList.OperationOf(openReturn)];
        for (var c = firstClass; c < _partition.ClassCount && _end == SearchEnd.None; c++)
        {
            var index = _partition.ClassStarts[c] + _placedOfClass[c];
            if (index == _partition.ClassStarts[c + 1])
            {
                continue;
            }

            ref readonly var operation = ref _partition.Optional[index];
            // An unanswered operation that changes nothing would only be used up.
            if (PreparedPartition<TInput, TOutput>.KeyOf(operation.InvokePosition) < key
                && CanStep(operation, out var next) && next != _state && !WastesOptional(operation, next))
            {
                Push(new Move(~c, _state, IsForced: false), next);
                return true;
            }
        }

        return false;
    }

    // Undoes operations up to the last choice, and returns the position from which to look for an alternative; 0 ends
    // the search.
    private int TakeBack()
    {
        while (_moveCount > 0)
        {
            var move = _moves[--_moveCount];
            _state = move.State;
            if (move.IsOptional)
            {
                _usedClassCount -= --_placedOfClass[move.Class] == 0 ? 1 : 0;
                if (move.Class + 1 < _partition.ClassCount)
                {
                    return ~(move.Class + 1);
                }

                continue;
            }

            _events.Restore(move.Operation);
            _setHash ^= Zobrist.OfOperation(move.Operation);
            if (!move.IsForced)
            {
                return _events.Next(EventList.CallOf(move.Operation));
            }
        }

        _end = SearchEnd.Exhausted;
        return 0;
    }

    private void Push(Move move, int next)
    {
        if (move.IsOptional)
        {
            _usedClassCount += _placedOfClass[move.Class]++ == 0 ? 1 : 0;
        }
        else
        {
            _events.Remove(move.Operation);
            _setHash ^= Zobrist.OfOperation(move.Operation);
        }

        _moves[_moveCount++] = move;
        _state = next;
    }

    private bool CanStep(in Operation<TInput, TOutput> operation, out int next)
    {
        next = 0;
        if (_stepsLeft-- <= 0)
        {
            _end = SearchEnd.OutOfSteps;
            return false;
        }

        if ((++Steps & (GiveUpInterval - 1)) == 0 && _options.GiveUp is { } giveUp && giveUp())
        {
            _end = SearchEnd.GivenUp;
            return false;
        }

        if (!_model.TryStep(_states[_state], operation, out var state))
        {
            return false;
        }

        next = NumberOf(state);
        return true;
    }

    // Whether the operation would lead to the same state without the unanswered operation that was placed just before
    // it. Then that one was placed for nothing. The search also tries the order without it, from the configuration
    // before it.
    private bool WastesOptional(in Operation<TInput, TOutput> operation, int next)
    {
        if (_moveCount == 0 || !_moves[_moveCount - 1].IsOptional)
        {
            return false;
        }

        Steps++;
        _stepsLeft--;
        return _model.TryStep(_states[_moves[_moveCount - 1].State], operation, out var direct)
            && _model.StateComparer.Equals(direct, _states[next]);
    }

    private int NumberOf(TState state)
    {
        var before = _states.Count;
        var number = _states.NumberOf(state);
        if (_states.Count > before)
        {
            _statesBytes += _model.SizeBytesOf(state);
        }

        return number;
    }

    private SearchConfiguration Describe(int openReturn)
    {
        _missing.Clear();
        for (var e = _events.First; EventList.IsCall(e); e = _events.Next(e))
        {
            _missing.Add(EventList.OperationOf(e));
        }

        _unanswered.Clear();
        for (var c = 0; _unanswered.Count < _usedClassCount * 2; c++)
        {
            if (_placedOfClass[c] > 0)
            {
                _unanswered.Add(c);
                _unanswered.Add(_placedOfClass[c]);
            }
        }

        return new SearchConfiguration
        {
            Hash = _setHash ^ Zobrist.OfState(_state),
            State = _state,
            OpenReturn = openReturn,
            Missing = CollectionsMarshal.AsSpan(_missing),
            Unanswered = CollectionsMarshal.AsSpan(_unanswered),
        };
    }

    private int FirstReturn(int e)
    {
        while (EventList.IsCall(e))
        {
            e = _events.Next(e);
        }

        return e;
    }

    private List<OperationId> Placed()
    {
        var placed = new List<OperationId>(_moveCount);
        var ofClass = new int[_partition.ClassCount];
        foreach (var move in _moves.AsSpan(0, _moveCount))
        {
            placed.Add(move.IsOptional
                ? _partition.Optional[_partition.ClassStarts[move.Class] + ofClass[move.Class]++].Id
                : _partition.Required[move.Operation].Id);
        }

        return placed;
    }

    // The operation that returned at this key, or directly after it if the key is a deadline that the model set.
    private OperationId OwnerOf(long key)
    {
        foreach (var operation in _partition.Required)
        {
            if (operation.IsAnswered && PreparedPartition<TInput, TOutput>.KeyOf(operation.ReturnPosition) == (key | 1))
            {
                return operation.Id;
            }
        }

        Invariant.Unreachable("every key belongs to a return of the history");
        return default;
    }
}
