namespace Sampan.Linearizability.Transactions;

/// <summary>A violation of transaction isolation.</summary>
internal sealed class Anomaly
{
    internal Anomaly(AnomalyKind kind, string description)
    {
        Kind = kind;
        Description = description;
    }

    /// <summary>The kind of violation.</summary>
    public AnomalyKind Kind { get; }

    /// <summary>For a cycle, the order that it depends on; otherwise <see cref="CycleOrder.Data"/>.</summary>
    public CycleOrder Order { get; internal init; }

    /// <summary>
    /// For a cycle, its edges. Each one starts where the previous one ends. It is the shortest cycle of its kind that
    /// the search found. Otherwise empty.
    /// </summary>
    public IReadOnlyList<Dependency> Cycle { get; internal init; } = [];

    /// <summary>Describes the transactions and their contradiction, in several lines.</summary>
    public string Description { get; }

    /// <summary>Its name in the literature, such as "G-single-realtime".</summary>
    public string Name
    {
        get
        {
            var kind = Kind switch
            {
                AnomalyKind.GSingle => "G-single",
                AnomalyKind.GNonadjacent => "G-nonadjacent",
                AnomalyKind.Internal => "internal",
                AnomalyKind.IncompatibleOrder => "incompatible-order",
                AnomalyKind.DuplicateElement => "duplicate-element",
                AnomalyKind.GarbageRead => "garbage-read",
                _ => Kind.ToString(),
            };
            return Order switch
            {
                CycleOrder.Process => kind + "-process",
                CycleOrder.RealTime => kind + "-realtime",
                _ => kind,
            };
        }
    }

    /// <summary>The weakest consistency level that forbids it.</summary>
    public ConsistencyLevel ForbiddenFrom => Order switch
    {
        CycleOrder.Process => ConsistencyLevel.StrongSessionSerializable,
        CycleOrder.RealTime => ConsistencyLevel.StrictSerializable,
        _ => Kind switch
        {
            AnomalyKind.G2 => ConsistencyLevel.Serializable,
            AnomalyKind.GSingle or AnomalyKind.GNonadjacent or AnomalyKind.Internal =>
                ConsistencyLevel.SnapshotIsolation,
            AnomalyKind.G1a or AnomalyKind.G1b or AnomalyKind.G1c or AnomalyKind.IncompatibleOrder =>
                ConsistencyLevel.ReadCommitted,
            _ => ConsistencyLevel.ReadUncommitted,
        },
    };

    /// <inheritdoc/>
    public override string ToString() => $"{Name}: {Description}";
}
