using Sampan.Regions.Protocol;

namespace Sampan.Transactions;

/// <summary>The operations of an attempt that one step takes to one region.</summary>
/// <param name="positions">Their positions in the whole write. The pieces of a range have the same position.</param>
/// <param name="operations">The operations.</param>
internal sealed class WritePart(List<int> positions, WriteOperation[] operations)
{
    private static readonly RegionResult _unanswered = new() { Status = RegionStatus.Unchanged };

    /// <summary>The position of each operation in the whole write.</summary>
    public List<int> Positions => positions;

    /// <summary>The operations.</summary>
    public WriteOperation[] Operations => operations;

    /// <summary>The result of its latest step.</summary>
    public RegionResult Result { get; set; } = _unanswered;

    /// <summary>Whether it may have intents or, at the home, may have committed.</summary>
    public bool MayHaveEffect { get; set; }

    /// <summary>The parts that have replaced it, because no region served all its keys; otherwise null.</summary>
    public List<WritePart>? Successors { get; set; }

    /// <summary>Whether an operation has failed.</summary>
    public bool HasFailed =>
        Result.Status is RegionStatus.ConditionFailed or RegionStatus.NotANumber or RegionStatus.TooLarge;

    /// <summary>The position in the whole write of the operation that has failed or must wait.</summary>
    public int Failed => positions[Result.Failed];

    /// <summary>A part with some operations of a write.</summary>
    public static WritePart Of(List<int> positions, IReadOnlyList<WriteOperation> writes)
    {
        var operations = new WriteOperation[positions.Count];
        for (var i = 0; i < operations.Length; i++)
        {
            operations[i] = writes[positions[i]];
        }

        return new WritePart(positions, operations);
    }

    /// <summary>Puts the successors of parts in their place.</summary>
    public static void Replace(List<WritePart> parts)
    {
        for (var i = 0; i < parts.Count; i++)
        {
            while (parts[i].Successors is { } successors)
            {
                parts.RemoveAt(i);
                parts.InsertRange(i, successors);
            }
        }
    }

    /// <summary>Whether it has the operation at a position or, for a range, the piece that begins with a key.</summary>
    public bool Has(int position, ReadOnlySpan<byte> key) =>
        positions.IndexOf(position) is >= 0 and var i && operations[i].Key.Span.SequenceEqual(key);

    /// <summary>Lists the keys that it changes, and optionally those that it checks.</summary>
    public void AddKeys(List<ReadOnlyMemory<byte>> keys, bool hasChecks)
    {
        foreach (var operation in operations)
        {
            if (hasChecks || operation.IsChange)
            {
                keys.Add(operation.Key);
            }
        }
    }

    /// <summary>Copies what its operations have found to their positions.</summary>
    public void CopyFound(FoundKey[] found)
    {
        for (var i = 0; i < positions.Count; i++)
        {
            found[positions[i]] = Result.Found[i];
        }
    }
}
