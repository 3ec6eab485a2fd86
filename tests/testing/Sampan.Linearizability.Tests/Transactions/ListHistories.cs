using Sampan.Base;
using Sampan.Linearizability.Transactions;

namespace Sampan.Linearizability.Tests.Transactions;

/// <summary>Creates random histories of transactions on lists.</summary>
internal static class ListHistories
{
    private const int KeysAtOnce = 4;
    private const int AppendsAKey = 30;

    /// <summary>
    /// Creates a history with this number of transactions and a last one that reads all keys. If the number of keys is
    /// 0, a few keys are used at a time, each until it has some dozens of elements, and there is no last transaction.
    /// </summary>
    public static History<Transaction, Transaction> Draw(Prng prng, int transactions, int keys, uint lies, uint losses)
    {
        var next = 0L;
        var rotation = 0;
        string Key() => keys > 0
            ? $"k{prng.NextBelow(keys)}"
            : $"k{rotation / AppendsAKey}.{prng.NextBelow(KeysAtOnce)}";
        HistoryStep Step()
        {
            rotation++;
            return prng.Chance(1, 2)
                ? HistoryStep.Append(Key(), next++)
                : HistoryStep.ReadList(Key(), null);
        }

        var lists = new Dictionary<string, List<long>>();
        var history = new RandomHistory<Dictionary<string, List<long>>, Transaction, Transaction>
        {
            Prng = prng,
            Initial = lists,
            Draw = random => new Transaction(
                Enumerable.Range(0, random.NextBetween(1, 3)).Select(_ => Step()).ToArray()),
            Apply = (state, input) => (state, Apply(state, input)),
            Lie = (random, _, truth) => Lie(random, truth),
            LiesInHundred = lies,
            LossesInHundred = losses,
        }.Make(transactions, clients: keys > 0 ? 3 : 10);
        if (keys > 0)
        {
            var all = Enumerable.Range(0, keys).Select(key => HistoryStep.ReadList($"k{key}", null)).ToArray();
            var id = history.Invoke(99, new Transaction(all));
            history.Complete(id, Apply(lists, new Transaction(all)));
        }

        return history;
    }

    private static Transaction Apply(Dictionary<string, List<long>> lists, Transaction input)
    {
        var steps = new List<HistoryStep>();
        foreach (var step in input.Steps)
        {
            if (!lists.TryGetValue(step.Key, out var list))
            {
                lists[step.Key] = list = [];
            }

            if (step.Action == TransactionAction.Append)
            {
                list.Add(step.Value!.Value);
                steps.Add(step);
            }
            else
            {
                steps.Add(HistoryStep.ReadList(step.Key, list));
            }
        }

        return new Transaction(steps);
    }

    // Returns a slightly outdated read, or one in reverse order.
    private static Transaction Lie(Prng prng, Transaction truth) => new(truth.Steps.Select(step =>
        step.Elements is { Count: > 0 } elements && prng.Chance(2, 3)
            ? HistoryStep.ReadList(
                step.Key, prng.Chance(3, 4) ? elements.SkipLast(1) : elements.Reverse())
            : step));
}
