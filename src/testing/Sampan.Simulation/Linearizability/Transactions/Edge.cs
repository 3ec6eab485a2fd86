namespace Sampan.Linearizability.Transactions;

/// <summary>An edge in a graph of transactions. The key is a number; -1 if there is none.</summary>
internal readonly record struct Edge(int From, int To, DependencyKind Kind, int Key, long Value);
