using Sampan.Regions.Protocol;

namespace Sampan.Simulation.Transactions;

/// <summary>
/// The numbers of a few keys to which many writes add at once (I-105). It executes each write at its decision, as if
/// there were no intents. Each condition and each read must fit that order.
/// </summary>
internal sealed class BusyKeys
{
    private readonly Dictionary<UInt128, List<WriteOperation>> _prepared = [];

    // While these writes have intents, their last operation must stay the first one that fails.
    private readonly List<(UInt128 Id, WriteOperation[] Operations)> _failed = [];

    // The values of all keys after each write.
    private readonly List<StoredValue[]> _states = [new StoredValue[All.Count]];

    /// <summary>The keys, which lie between those of the lists.</summary>
    public static IReadOnlyList<string> All { get; } = ["b#", "f#", "k#"];

    /// <summary>A region has executed a step.</summary>
    public void Executed(TransactionStep step, RegionResult result)
    {
        if (result.Status == RegionStatus.ConditionFailed)
        {
            var operations = step.Operations[..(result.Failed + 1)];
            RequireFailure(operations);
            var hasIntent = step.Kind == TransactionStepKind.Prepare;
            _failed.AddRange(hasIntent ? [(step.Id, operations)] : []);
        }
        else if (step.Kind == TransactionStepKind.Resolve)
        {
            _failed.RemoveAll(one => one.Id == step.Id);
        }
        else if (result.Status == RegionStatus.Done && step.Kind == TransactionStepKind.Prepare)
        {
            _prepared[step.Id] = [.. _prepared.GetValueOrDefault(step.Id, []), .. step.Operations];
        }
        else if (result.Status == RegionStatus.Done
            && step.Kind is TransactionStepKind.Write or TransactionStepKind.Decide)
        {
            Commit([.. _prepared.GetValueOrDefault(step.Id, []), .. step.Operations], result.Revision);
        }
    }

    /// <summary>A write has taken effect.</summary>
    public void Commit(IEnumerable<WriteOperation> operations, ulong revision)
    {
        var next = Run(operations, revision);
        _states.AddRange(next.SequenceEqual(_states[^1]) ? [] : [next]);
        _failed.ForEach(one => RequireFailure(one.Operations));
    }

    /// <summary>Begins a read of some keys at one point in time, and returns the check of what it has found.</summary>
    public Action<IEnumerable<FoundKey>> BeginRead(string reader, IReadOnlyList<string> keys)
    {
        var first = _states.Count - 1;
        return found =>
        {
            var seen = keys.Select(key => (
                Key: PositionOf(((Bytes)key).Memory),
                Found: found.FirstOrDefault(one => new Bytes(one.Key) == key))).ToArray();
            if (!_states.Skip(first).Any(state => Array.TrueForAll(seen, one =>
                one.Found.Value.Span.SequenceEqual(state[one.Key].Value.Span)
                && one.Found.Revision >= state[one.Key].Revision)))
            {
                var values = seen.Select(one => $"{All[one.Key]}={new Bytes(one.Found.Value)}@{one.Found.Revision}");
                throw new SimulationFailedException(
                    $"{reader} has {string.Join(", ", values)}, which the writes never left (I-105)");
            }
        };
    }

    private static int PositionOf(ReadOnlyMemory<byte> key) => All.ToList().IndexOf($"{new Bytes(key)}");

    private StoredValue[] Run(IEnumerable<WriteOperation> operations, ulong revision)
    {
        var next = _states[^1].ToArray();
        foreach (var operation in operations)
        {
            Require(next, operation, holds: true);
            if (PositionOf(operation.Key) is >= 0 and var key && operation.IsChange)
            {
                var value = OperationEffects.ValueAfter(operation, next[key]).GetValueOrDefault();
                var highest = Math.Max(revision, next[key].Revision);
                next[key] = operation.Kind == OperationKind.Delete ? default : new(highest, value);
            }
        }

        return next;
    }

    private void RequireFailure(WriteOperation[] operations) =>
        Require(Run(operations[..^1], revision: 1), operations[^1], holds: false);

    private static void Require(StoredValue[] state, in WriteOperation operation, bool holds)
    {
        if (PositionOf(operation.Key) is >= 0 and var key && !operation.ReadsRange
            && OperationEffects.Judge(operation, state[key]) == RegionStatus.Done != holds)
        {
            throw new SimulationFailedException(
                $"the condition {operation.Condition} {unchecked((long)operation.Revision)} on {All[key]} has "
                + $"{(holds ? "held" : "failed")} at {new Bytes(state[key].Value)} (I-105)");
        }
    }
}
