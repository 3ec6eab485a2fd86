namespace Sampan.Linearizability.Transactions;

/// <summary>
/// Adds the process order and the real-time order to a graph. All real-time pairs would be quadratic in the number of
/// transactions. So an edge is added only if no other transaction lies completely between the two; the others follow
/// from these. Each transaction gets an edge from each transaction of the frontier, the ones that returned last. The
/// frontier is not larger than the number of clients.
/// </summary>
internal static class TransactionOrders
{
    /// <summary>Adds both orders for the transactions that took effect.</summary>
    public static void AddTo(
        DependencyGraph graph,
        ReadOnlySpan<Operation<Transaction, Transaction>> operations,
        ReadOnlySpan<bool> hasHappened)
    {
        var byReturn = new List<int>();
        for (var i = 0; i < operations.Length; i++)
        {
            if (hasHappened[i] && operations[i].IsAnswered)
            {
                byReturn.Add(i);
            }
        }

        var returns = byReturn.ConvertAll(_ => 0L);
        for (var i = 0; i < returns.Count; i++)
        {
            returns[i] = operations[byReturn[i]].ReturnPosition;
        }

        var order = byReturn.ToArray();
        Array.Sort(returns.ToArray(), order);
        var lastOfProcess = new Dictionary<int, int>();
        var frontier = new List<int>();
        var returned = 0;
        for (var i = 0; i < operations.Length; i++)
        {
            if (!hasHappened[i])
            {
                continue;
            }

            for (; returned < order.Length
                && operations[order[returned]].ReturnPosition < operations[i].InvokePosition; returned++)
            {
                Advance(frontier, order[returned], operations);
            }

            foreach (var before in frontier)
            {
                graph.Add(new Edge(before, i, DependencyKind.RealTime, Key: -1, Value: 0));
            }

            ref readonly var operation = ref operations[i];
            if (lastOfProcess.TryGetValue(operation.Process, out var previous)
                && operations[previous].ReturnPosition < operation.InvokePosition)
            {
                graph.Add(new Edge(previous, i, DependencyKind.Process, Key: -1, Value: 0));
            }

            if (operation.IsAnswered)
            {
                lastOfProcess[operation.Process] = i;
            }
        }
    }

    // Adds a returned transaction to the frontier, and removes those that had returned before it was invoked.
    private static void Advance(
        List<int> frontier,
        int returned,
        ReadOnlySpan<Operation<Transaction, Transaction>> operations)
    {
        var kept = 0;
        for (var i = 0; i < frontier.Count; i++)
        {
            if (operations[frontier[i]].ReturnPosition > operations[returned].InvokePosition)
            {
                frontier[kept++] = frontier[i];
            }
        }

        frontier.RemoveRange(kept, frontier.Count - kept);
        frontier.Add(returned);
    }
}
