namespace Sampan.Linearizability.Transactions;

/// <summary>A cycle with the name of its anomaly.</summary>
internal sealed record FoundCycle(AnomalyKind Kind, CycleOrder Order, IReadOnlyList<Edge> Edges);
