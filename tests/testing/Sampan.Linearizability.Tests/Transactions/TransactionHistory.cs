using System.Globalization;
using Sampan.Linearizability.Transactions;

namespace Sampan.Linearizability.Tests.Transactions;

/// <summary>
/// Creates histories of transactions from text. "append x 1; r x 1 2; r y" reads x as the list 1 2 and y as an empty
/// list.
/// </summary>
internal sealed class TransactionHistory
{
    /// <summary>The history.</summary>
    public History<Transaction, Transaction> History { get; } = new();

    /// <summary>Adds a transaction that returns immediately.</summary>
    public OperationId Run(string steps, int process = 0)
    {
        var id = Invoke(steps, process);
        Complete(id, steps);
        return id;
    }

    /// <summary>Adds concurrent transactions, each in its own process.</summary>
    public void RunAtOnce(params string[] transactions)
    {
        var ids = transactions.Select((steps, process) => Invoke(steps, process + 100)).ToArray();
        for (var i = 0; i < ids.Length; i++)
        {
            Complete(ids[i], transactions[i]);
        }
    }

    /// <summary>Invokes a transaction. The results of its reads are ignored.</summary>
    public OperationId Invoke(string steps, int process = 0) =>
        History.Invoke(process, new Transaction(Parse(steps).Select(
            step => step.Action == TransactionAction.ReadList ? HistoryStep.ReadList(step.Key, null) : step)));

    /// <summary>Completes a transaction.</summary>
    public void Complete(OperationId id, string steps) => History.Complete(id, new Transaction(Parse(steps)));

    /// <summary>Returns the names of the anomalies that the check of lists finds.</summary>
    public IEnumerable<string> ListAnomalies() =>
        ListAppendChecker.Check(History).Anomalies.Select(anomaly => anomaly.Name);

    private static IEnumerable<HistoryStep> Parse(string steps)
    {
        foreach (var step in steps.Split(';', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            var words = step.Split(' ');
            var numbers = words.Skip(2).Select(word => long.Parse(word, CultureInfo.InvariantCulture)).ToArray();
            yield return words[0] switch
            {
                "append" => HistoryStep.Append(words[1], numbers[0]),
                "r" => HistoryStep.ReadList(words[1], numbers),
                _ => throw new FormatException(step),
            };
        }
    }
}
