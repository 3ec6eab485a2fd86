using Sampan.Regions.Machine.Transactions;
using Sampan.Regions.Protocol;

namespace Sampan.Simulation.Transactions;

/// <summary>Counts what happens to writes across regions. It judges nothing: only the callers' answers do.</summary>
internal sealed class TransactionCounts
{
    private readonly SortedDictionary<string, long> _counts = new(StringComparer.Ordinal);
    private readonly HashSet<UInt128> _decided = [], _unapplied = [];

    /// <summary>The number of each <see cref="TransactionEvent"/> that has occurred, by its name.</summary>
    public IReadOnlyDictionary<string, long> All => _counts;

    /// <summary>Whether a write has committed whose intents no process has begun to apply.</summary>
    public bool HasUnappliedCommit => _unapplied.Count > 0;

    /// <summary>Counts an event.</summary>
    public void Add(TransactionEvent kind) => _counts[$"{kind}"] = _counts.GetValueOrDefault($"{kind}") + 1;

    /// <summary>A caller or a member sends a command.</summary>
    public void Sent(ReadOnlyMemory<byte> command, bool isCaller)
    {
        foreach (var step in RegionFormat.StepsOf(command) ?? [])
        {
            if (step is { Kind: TransactionStepKind.Resolve, Revision: > 0 } && _unapplied.Remove(step.Id) && !isCaller)
            {
                Add(TransactionEvent.CompletedByMember);
            }
        }
    }

    /// <summary>A region has executed a step at a time of its log.</summary>
    public void Executed(TransactionStep step, RegionResult result, long timeTicks)
    {
        switch (step.Kind, result.Status)
        {
            case (TransactionStepKind.Decide, RegionStatus.Done):
                _decided.Add(step.Id);
                _unapplied.UnionWith(step.Keys.Count > 0 ? [step.Id] : []);
                Add(TransactionEvent.Committed);
                break;
            case (TransactionStepKind.Decide, RegionStatus.Aborted):
                Add(step.DeadlineTicks <= timeTicks ? TransactionEvent.RefusedByDeadline
                    : step.DeadlineTicks <= result.DeadlineTicks ? TransactionEvent.RefusedByFence
                    : TransactionEvent.RefusedByAbort);
                break;
            case (TransactionStepKind.Resolve, RegionStatus.Done):
                _decided.Add(step.Id);
                break;
            case (TransactionStepKind.Ask, RegionStatus.Done) when _decided.Add(step.Id):
                Add(TransactionEvent.AbortedByMember);
                break;
            case (_, RegionStatus.ConditionFailed) when step.Operations[result.Failed].ReadsRange:
                Add(TransactionEvent.RangeChanged);
                break;
            case (_, RegionStatus.Wait or RegionStatus.Yield or RegionStatus.Queued):
                Add(TransactionEvent.Conflict);
                break;
            default:
                break;
        }
    }

    /// <summary>A region has accepted a chunk with these rows.</summary>
    public void Moved(MovingRows? rows)
    {
        foreach (var row in rows?.Rows ?? [])
        {
            Add(row.Kind switch
            {
                RowKind.Committed or RowKind.Aborted => TransactionEvent.RecordMoved,
                RowKind.Range => TransactionEvent.RangeMoved,
                _ => TransactionEvent.IntentMoved,
            });
        }
    }
}
