using Sampan.Base;

namespace Sampan.Linearizability.Transactions;

/// <summary>
/// Breadth-first searches within one strongly connected component. All searches share one limit of followed edges. Each
/// node has two indexes: the odd one means that an anti-dependency reached it. Only the non-adjacent search uses the
/// odd ones.
/// </summary>
internal sealed class ShortestPath
{
    private readonly DependencyGraph _graph;
    private readonly int[] _componentOf;
    private readonly int[] _searchOf;
    private readonly int[] _edgeTo;
    private readonly int[] _distance;
    private readonly Queue<int> _open = new();
    private long _stepsLeft;
    private int _component;
    private int _search;

    public ShortestPath(DependencyGraph graph, long stepsMax)
    {
        _graph = graph;
        _stepsLeft = stepsMax;
        _componentOf = new int[graph.NodeCount];
        _searchOf = new int[graph.NodeCount * 2];
        _edgeTo = new int[graph.NodeCount * 2];
        _distance = new int[graph.NodeCount * 2];
    }

    /// <summary>Whether the limit ended a search early.</summary>
    public bool IsOutOfSteps => _stepsLeft < 0;

    /// <summary>Restricts searches to these nodes.</summary>
    public void Enter(int[] component)
    {
        _component++;
        foreach (var node in component)
        {
            _componentOf[node] = _component;
        }
    }

    /// <summary>Whether the current searches may visit the node.</summary>
    public bool IsInside(int node) => _componentOf[node] == _component;

    /// <summary>
    /// Returns the edge and the shortest path of these kinds from its end back to its start. Returns null if the cycle
    /// would not be shorter than <paramref name="lengthBelow"/>.
    /// </summary>
    public List<Edge>? Close(in Edge edge, DependencyKind kinds, int lengthBelow) =>
        Search(edge, kinds, lengthBelow, isNonadjacent: false);

    /// <summary>Like <see cref="Close"/>, but no two anti-dependencies in the cycle are adjacent.</summary>
    public List<Edge>? CloseNonadjacent(in Edge edge, DependencyKind kinds) =>
        Search(edge, kinds, int.MaxValue, isNonadjacent: true);

    /// <summary>Returns any cycle, found by one search without the limit.</summary>
    public List<Edge> AnyCycle(int[] component, DependencyKind kinds)
    {
        Enter(component);
        var left = _stepsLeft;
        _stepsLeft = long.MaxValue;
        foreach (var edge in _graph.From(component[0]))
        {
            if ((edge.Kind & kinds) != DependencyKind.None && IsInside(edge.To)
                && Search(edge, kinds, int.MaxValue, isNonadjacent: false) is { } cycle)
            {
                _stepsLeft = left;
                return cycle;
            }
        }

        Invariant.Unreachable("every node of a strongly connected component lies on a cycle");
        return [];
    }

    private List<Edge>? Search(in Edge first, DependencyKind kinds, int lengthBelow, bool isNonadjacent)
    {
        _search++;
        _open.Clear();
        Reach((first.To * 2) + (isNonadjacent ? 1 : 0), edge: -1, distance: 1);
        while (_stepsLeft >= 0 && _open.TryDequeue(out var at))
        {
            if (at == first.From * 2)
            {
                return Path(first, at);
            }

            if (_distance[at] + 1 >= lengthBelow)
            {
                return null;
            }

            var end = _graph.StartOf((at / 2) + 1);
            for (var i = _graph.StartOf(at / 2); i < end; i++)
            {
                ref readonly var edge = ref _graph[i];
                _stepsLeft--;
                var isAnti = isNonadjacent && edge.Kind == DependencyKind.ReadWrite;
                if ((edge.Kind & kinds) == DependencyKind.None || !IsInside(edge.To) || (isAnti && (at & 1) != 0))
                {
                    continue;
                }

                Reach((edge.To * 2) + (isAnti ? 1 : 0), i, _distance[at] + 1);
            }
        }

        return null;
    }

    private void Reach(int at, int edge, int distance)
    {
        if (_searchOf[at] != _search)
        {
            _searchOf[at] = _search;
            _edgeTo[at] = edge;
            _distance[at] = distance;
            _open.Enqueue(at);
        }
    }

    private List<Edge> Path(in Edge first, int at)
    {
        var path = new List<Edge>();
        while (_edgeTo[at] >= 0)
        {
            ref readonly var edge = ref _graph[_edgeTo[at]];
            path.Add(edge);
            at = Before(edge, at);
        }

        path.Add(first);
        path.Reverse();
        return path;
    }

    // Which of the two indexes of the source the edge was followed from: the one that was reached one step earlier.
    private int Before(in Edge edge, int at)
    {
        var even = edge.From * 2;
        var isEven = _searchOf[even] == _search && _distance[even] == _distance[at] - 1;
        return isEven ? even : even + 1;
    }
}
