using Sampan.Linearizability.Transactions;

namespace Sampan.Linearizability.Tests.Transactions;

/// <summary>A correct store of lists. Immutable.</summary>
internal sealed class ListStore
{
    private readonly Dictionary<string, long[]> _lists;

    private ListStore(Dictionary<string, long[]> lists) => _lists = lists;

    /// <summary>The store with empty lists.</summary>
    public static ListStore Empty { get; } = new([]);

    /// <summary>Returns the store after a transaction, and the answer.</summary>
    public (ListStore State, Transaction Output) Apply(Transaction input)
    {
        var lists = new Dictionary<string, long[]>(_lists);
        var steps = new List<HistoryStep>();
        foreach (var step in input.Steps)
        {
            var list = lists.GetValueOrDefault(step.Key, []);
            if (step.Action == TransactionAction.Append)
            {
                lists[step.Key] = [.. list, step.Value!.Value];
                steps.Add(step);
            }
            else
            {
                steps.Add(HistoryStep.ReadList(step.Key, list));
            }
        }

        return (new ListStore(lists), new Transaction(steps));
    }
}
