using System.Text;
using Sampan.Base;
using Sampan.Json;

namespace Sampan.Sessions;

/// <summary>
/// The results that a group remembers for the IDs of callers. It is a part of the replicated state, and its clock is
/// the time stamps of the log.
/// </summary>
internal sealed class CommandIdTable
{
    /// <summary>No ID is added above this size. All replicas must agree on it, so it belongs to the format.</summary>
    public const long BytesMax = 128 * 1024 * 1024;

    private const int OverheadBytes = 64;

    // Invariant: both contain the same IDs.
    private readonly Dictionary<string, Kept> _byId = new(StringComparer.Ordinal);
    private readonly PriorityQueue<string, long> _byEnd = new();
    private readonly List<KeyValuePair<string, Kept>> _added = [];
    private long _bytes;

    /// <summary>Whether new IDs are collected for <see cref="TakeAdded"/>.</summary>
    public bool TracksAdded { get; init; }

    /// <summary>Forgets the IDs whose retention has ended.</summary>
    public void EndOld(long timeTicks)
    {
        while (_byEnd.TryPeek(out var id, out var endTicks) && endTicks < timeTicks)
        {
            _byEnd.Dequeue();
            _byId.Remove(id, out var kept);
            _bytes -= SizeOf(id, kept.Result);
        }
    }

    /// <summary>Returns the result of a command that must not run; null if it runs.</summary>
    public byte[]? FindResult(IdClaim claim)
    {
        if (_byId.TryGetValue(claim.Id, out var kept))
        {
            return kept.Hash == claim.Hash ? kept.Result : [(byte)ResultKind.IdConflict];
        }

        return _bytes < BytesMax ? null : [(byte)ResultKind.IdsFull];
    }

    /// <summary>Remembers the result of a command that has run.</summary>
    public void Add(IdClaim claim, byte[] result, long timeTicks)
    {
        var kept = new Kept(timeTicks + claim.RetentionTicks, claim.Hash, result);
        Add(claim.Id, kept);
        if (TracksAdded)
        {
            _added.Add(new(claim.Id, kept));
        }
    }

    /// <summary>
    /// Encodes the IDs since the last call as <see cref="Encode()"/> does, in their order, and returns the end of the
    /// latest retention. Returns null if there are none.
    /// </summary>
    public (byte[] Bytes, long EndTicks)? TakeAdded()
    {
        if (_added.Count == 0)
        {
            return null;
        }

        var taken = (Encode(_added), _added.Max(pair => pair.Value.EndTicks));
        _added.Clear();
        return taken;
    }

    /// <summary>
    /// Encodes the number of IDs (4), and for each, in the order of their bytes: length (4), ID, end of the retention
    /// (8), hash (16), length (4), result.
    /// </summary>
    public byte[] Encode() => Encode([.. _byId.OrderBy(pair => pair.Key, StringComparer.Ordinal)]);

    /// <summary>Reads what <see cref="Encode()"/> has written.</summary>
    public static CommandIdTable Decode(ref ByteReader reader)
    {
        var table = new CommandIdTable();
        table.Read(ref reader, long.MinValue);
        return table;
    }

    /// <summary>Adds the encoded IDs whose retention has not ended at this time.</summary>
    public void Read(ref ByteReader reader, long timeTicks)
    {
        for (var left = reader.Count(); left > 0 && !reader.IsDamaged; left--)
        {
            var id = Encoding.Latin1.GetString(reader.Raw(reader.Count()));
            var kept = new Kept(reader.Int64(), reader.UInt128(), reader.Raw(reader.Count()).ToArray());
            if (kept.EndTicks < timeTicks)
            {
                continue;
            }

            if (_byId.ContainsKey(id))
            {
                reader.Fail();
            }
            else
            {
                Add(id, kept);
            }
        }
    }

    private static byte[] Encode(List<KeyValuePair<string, Kept>> ids)
    {
        var writer = new ByteWriter();
        writer.Int32(ids.Count);
        foreach (var (id, kept) in ids)
        {
            writer.Bytes(Encoding.Latin1.GetBytes(id));
            writer.Int64(kept.EndTicks);
            writer.UInt128(kept.Hash);
            writer.Bytes(kept.Result);
        }

        return writer.Finish();
    }

    private static long SizeOf(string id, byte[] result) => OverheadBytes + id.Length + result.Length;

    private void Add(string id, Kept kept)
    {
        _byId.Add(id, kept);
        _byEnd.Enqueue(id, kept.EndTicks);
        _bytes += SizeOf(id, kept.Result);
    }

    private readonly record struct Kept(long EndTicks, UInt128 Hash, byte[] Result);
}
