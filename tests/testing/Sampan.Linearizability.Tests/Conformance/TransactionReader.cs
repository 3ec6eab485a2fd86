using Sampan.Linearizability.Transactions;

namespace Sampan.Linearizability.Tests.Conformance;

/// <summary>
/// Converts recorded values such as <c>[[:append 4 2] [:r 3 nil]]</c> to transactions. Values that are not numbers get
/// unique numbers outside of the range of real ones.
/// </summary>
internal sealed class TransactionReader
{
    private readonly Dictionary<string, long> _numbers = new(StringComparer.Ordinal);

    /// <summary>Reads a history of transactions.</summary>
    public History<Transaction, Transaction> Read(IReadOnlyList<RecordedEvent> events) =>
        HistoryRecorder.RecordAny<Transaction, Transaction>(
            events,
            asked => asked.Value.Kind == EdnKind.Sequence ? [TransactionOf(asked.Value, isAnswered: false)] : [],
            (history, id, answer) =>
            {
                if (answer.Type == "ok")
                {
                    history.Complete(id, TransactionOf(answer.Value, isAnswered: true));
                }
                else
                {
                    history.Fail(id);
                }
            });

    private Transaction TransactionOf(EdnValue value, bool isAnswered)
    {
        var steps = new List<HistoryStep>();
        foreach (var step in value.Items)
        {
            var (action, key, operand) = (step.Items[0].Content, step.Items[1].Content, step.Items[2]);
            switch (action)
            {
                case "append":
                    steps.Add(HistoryStep.Append(key, NumberOf(operand) ?? 0));
                    break;
                case "r" or "read":
                    var elements = operand.Items.Select(item => NumberOf(item) ?? 0);
                    steps.Add(HistoryStep.ReadList(key, isAnswered ? elements : null));
                    break;
                default:
                    throw new FormatException($"unknown step {action}");
            }
        }

        return new Transaction(steps);
    }

    private long? NumberOf(EdnValue value)
    {
        if (value.IsNil || value.Number is not null)
        {
            return value.Number;
        }

        if (!_numbers.TryGetValue(value.Text, out var number))
        {
            _numbers[value.Text] = number = long.MinValue + _numbers.Count;
        }

        return number;
    }
}
