namespace Sampan.Linearizability.Transactions;

/// <summary>
/// Finds and names the cycles of a graph of transactions (Kingsbury and Alvaro, "Elle: Inferring Isolation Anomalies
/// from Experimental Observations", 2020, section 6). For each strongly connected component, it returns one cycle: the
/// shortest one of the kind that the weakest level forbids. All stronger levels forbid it too. A component is reported
/// as a real-time anomaly only if it contains no cycle without real-time edges.
/// </summary>
internal sealed class CycleSearch
{
    private const DependencyKind Versions = DependencyKind.WriteWrite | DependencyKind.WriteRead;

    private readonly DependencyGraph _graph;
    private readonly StrongComponents _components;
    private readonly ShortestPath _paths;

    public CycleSearch(DependencyGraph graph, long stepsMax)
    {
        _graph = graph;
        _components = new StrongComponents(graph);
        _paths = new ShortestPath(graph, stepsMax);
    }

    /// <summary>Whether the step limit never affected the result.</summary>
    public bool IsExact { get; private set; } = true;

    /// <summary>Returns one cycle for each strongly connected component.</summary>
    public List<FoundCycle> FindAll()
    {
        var found = new List<FoundCycle>();
        var all = Enumerable.Range(0, _graph.NodeCount).ToArray();
        FindWithin(all, CycleOrder.RealTime, found);
        return found;
    }

    // Searches first for components that depend on fewer orders. Returns whether these nodes contain any component.
    private bool FindWithin(int[] nodes, CycleOrder order, List<FoundCycle> found)
    {
        var components = _components.Find(nodes, DependencyGraph.Data | KindsOf(order));
        foreach (var component in components)
        {
            if (order == CycleOrder.Data || !FindWithin(component, order - 1, found))
            {
                found.Add(Name(component, order));
            }
        }

        return components.Count > 0;
    }

    private FoundCycle Name(int[] component, CycleOrder order)
    {
        var extra = KindsOf(order);
        if (ShortestIn(component, DependencyKind.WriteWrite | extra, DependencyKind.WriteWrite) is { } dirtyWrite)
        {
            return new FoundCycle(AnomalyKind.G0, order, dirtyWrite);
        }

        if (ShortestIn(component, Versions | extra, DependencyKind.WriteRead) is { } circular)
        {
            return new FoundCycle(AnomalyKind.G1c, order, circular);
        }

        if (ShortestThrough(component, Versions | extra, DependencyKind.ReadWrite) is { } single)
        {
            return new FoundCycle(AnomalyKind.GSingle, order, single);
        }

        if (ShortestNonadjacent(component, DependencyGraph.Data | extra) is { } nonadjacent)
        {
            return new FoundCycle(AnomalyKind.GNonadjacent, order, nonadjacent);
        }

        // The rest is a G2, or the step limit was reached. In the second case, any cycle is returned, named by its
        // edges.
        var cycle = ShortestThrough(component, DependencyGraph.Data | extra, DependencyKind.ReadWrite)
            ?? _paths.AnyCycle(component, DependencyGraph.Data | extra);
        var kind = cycle.Count(edge => edge.Kind == DependencyKind.ReadWrite) switch
        {
            0 => cycle.Exists(edge => edge.Kind == DependencyKind.WriteRead) ? AnomalyKind.G1c : AnomalyKind.G0,
            1 => AnomalyKind.GSingle,
            _ => AnomalyKind.G2,
        };
        return new FoundCycle(kind, order, cycle);
    }

    // The shortest cycle with edges of these kinds and at least one edge of the last one. Searches only components that
    // are strongly connected by these edges alone.
    private List<Edge>? ShortestIn(int[] component, DependencyKind kinds, DependencyKind through)
    {
        List<Edge>? best = null;
        foreach (var smaller in _components.Find(component, kinds))
        {
            best = Shorter(best, ShortestThrough(smaller, kinds, through));
        }

        return best;
    }

    // The shortest cycle that starts with one edge of the last kind and continues with edges of the other kinds.
    private List<Edge>? ShortestThrough(int[] component, DependencyKind kinds, DependencyKind through)
    {
        _paths.Enter(component);
        List<Edge>? best = null;
        foreach (var node in component)
        {
            foreach (var edge in _graph.From(node))
            {
                if (edge.Kind == through && _paths.IsInside(edge.To) && (best is null || best.Count > 2))
                {
                    best = Shorter(best, _paths.Close(edge, kinds, best?.Count ?? int.MaxValue));
                }
            }
        }

        IsExact &= !_paths.IsOutOfSteps;
        return best;
    }

    private List<Edge>? ShortestNonadjacent(int[] component, DependencyKind kinds)
    {
        _paths.Enter(component);
        List<Edge>? best = null;
        foreach (var node in component)
        {
            foreach (var edge in _graph.From(node))
            {
                if (edge.Kind == DependencyKind.ReadWrite && _paths.IsInside(edge.To))
                {
                    best = Shorter(best, _paths.CloseNonadjacent(edge, kinds));
                }
            }
        }

        IsExact &= !_paths.IsOutOfSteps;
        return best;
    }

    private static List<Edge>? Shorter(List<Edge>? left, List<Edge>? right) =>
        left is null || (right is not null && right.Count < left.Count) ? right : left;

    private static DependencyKind KindsOf(CycleOrder order) => order switch
    {
        CycleOrder.RealTime => DependencyKind.RealTime | DependencyKind.Process,
        CycleOrder.Process => DependencyKind.Process,
        _ => DependencyKind.None,
    };
}
