using Sampan.Base;
using Sampan.Json;

namespace Sampan.Sessions;

/// <summary>The IDs of a state in memory.</summary>
internal sealed class CommandIdTable : ICommandIds
{
    // Invariant: both contain the same IDs.
    private readonly Dictionary<string, KeptId> _byId = new(StringComparer.Ordinal);
    private readonly PriorityQueue<string, long> _byEnd = new();
    private long _bytes;

    /// <summary>Reads what <see cref="Write"/> has written.</summary>
    public static CommandIdTable Decode(ref ByteReader reader)
    {
        var table = new CommandIdTable();
        foreach (var kept in KeptId.ReadAll(ref reader))
        {
            if (table._byId.ContainsKey(kept.Id))
            {
                reader.Fail();
            }
            else
            {
                table.Add(kept);
            }
        }

        return table;
    }

    /// <inheritdoc/>
    public void EndOld(long timeTicks)
    {
        while (_byEnd.TryPeek(out var id, out var endTicks) && endTicks < timeTicks)
        {
            _byEnd.Dequeue();
            _byId.Remove(id, out var kept);
            _bytes -= kept.SizeBytes;
        }
    }

    /// <inheritdoc/>
    public byte[]? FindResult(IdClaim claim)
    {
        if (_byId.TryGetValue(claim.Id, out var kept))
        {
            return kept.ResultFor(claim);
        }

        return _bytes < KeptId.BytesMax ? null : [(byte)ResultKind.IdsFull];
    }

    /// <inheritdoc/>
    public void Add(KeptId kept)
    {
        _byId.Add(kept.Id, kept);
        _byEnd.Enqueue(kept.Id, kept.EndTicks);
        _bytes += kept.SizeBytes;
    }

    /// <summary>Writes the IDs in the order of their bytes.</summary>
    public void Write(ByteWriter writer) =>
        KeptId.WriteAll(writer, [.. _byId.Values.OrderBy(kept => kept.Id, StringComparer.Ordinal)]);
}
