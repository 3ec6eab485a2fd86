using System.Globalization;
using Sampan.Base;
using Sampan.Linearizability;
using Sampan.Linearizability.Transactions;
using Sampan.MultiRaft.Abstractions;
using Sampan.Robustness.Tests.Regions;

namespace Sampan.Robustness.Tests.Transactions;

/// <summary>Appends to lists and reads them, and records the history for <see cref="ListAppendChecker"/>.</summary>
internal sealed class AppendedLists
{
    private const int Lists = 10;

    // Afterwards, new lists replace the old ones, so that reads stay short.
    private const int StepsPerGeneration = 1000;

    // Guards the history.
    private readonly Lock _gate = new();
    private readonly History<Transaction, Transaction> _history = new();
    private int _steps;

    /// <summary>Runs a transaction of two to four steps. Any thread.</summary>
    public Task UseAsync(KeyValueStore store, Prng prng)
    {
        var steps = new HistoryStep[prng.NextBetween(2, 4)];
        for (var i = 0; i < steps.Length; i++)
        {
            var number = Interlocked.Increment(ref _steps);
            var key = KeyOf(prng.NextBelow(Lists), number / StepsPerGeneration);
            steps[i] = prng.Chance(1, 2) ? HistoryStep.Append(key, number) : HistoryStep.ReadList(key, null);
        }

        return RunAsync(store, steps, isInteractive: prng.Chance(1, 2));
    }

    /// <summary>Reads all lists once more, and checks that the history is strictly serializable.</summary>
    public async Task CheckAsync(KeyValueStore store)
    {
        for (var generation = 0; generation <= _steps / StepsPerGeneration; generation++)
        {
            var keys = Enumerable.Range(0, Lists).Select(list => KeyOf(list, generation));
            await RunAsync(store, [.. keys.Select(key => HistoryStep.ReadList(key, null))], isInteractive: false);
        }

        lock (_gate)
        {
            var report = ListAppendChecker.Check(_history);
            Assert.True(
                report.OutcomeAt(ConsistencyLevel.StrictSerializable) == ConsistencyResult.Holds,
                string.Join('\n', report.Anomalies.Take(5)));
        }
    }

    private static string KeyOf(int list, int generation) =>
        $"{RegionWriters.KeyOf(list * RegionWriters.Keys / Lists)}/list{generation}";

    private static KeyWrite WriteOf(HistoryStep step) => step.Value is { } element
        ? KeyWrite.Append(step.Key, $"{element} ")
        : KeyWrite.Check(step.Key).ReturnPrevious();

    private static HistoryStep Complete(HistoryStep step, KeyValue? found) => step.Value is not null
        ? step
        : HistoryStep.ReadList(step.Key, $"{found?.Value}".Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Select(element => long.Parse(element, CultureInfo.InvariantCulture)));

    private static async Task<IReadOnlyList<KeyValue?>> InteractAsync(KeyTransaction keys, HistoryStep[] steps)
    {
        var found = new KeyValue?[steps.Length];
        foreach (var (i, step) in steps.Index())
        {
            if (step.Value is null)
            {
                found[i] = await keys.GetAsync(step.Key);
            }
            else
            {
                keys.Write(WriteOf(step));
            }
        }

        return found;
    }

    private async Task RunAsync(KeyValueStore store, HistoryStep[] steps, bool isInteractive)
    {
        OperationId id;
        lock (_gate)
        {
            id = _history.Invoke(process: _history.Count, new Transaction(steps));
        }

        try
        {
            var found = isInteractive
                ? await store.TransactAsync(keys => InteractAsync(keys, steps))
                : (await store.WriteAsync([.. steps.Select(WriteOf)])).Previous;
            lock (_gate)
            {
                _history.Complete(id, new Transaction(steps.Zip(found, Complete)));
            }
        }
        catch (RaftException failure) when (failure.Outcome == RequestOutcome.NotApplied)
        {
            lock (_gate)
            {
                _history.Fail(id);
            }

            throw;
        }
    }
}
