using System.Text;
using Sampan.Base;
using Sampan.Json;

namespace Sampan.Sessions;

/// <summary>What a group remembers of a command with a <see cref="CommandId"/>.</summary>
/// <param name="Id">The bytes of the ID, each as one character.</param>
/// <param name="EndTicks">The end of the retention.</param>
/// <param name="Hash">The <see cref="CommandHash"/>.</param>
/// <param name="Result">The encoded result.</param>
internal readonly record struct KeptId(string Id, long EndTicks, UInt128 Hash, byte[] Result)
{
    /// <summary>No ID is added above this size. All replicas must agree on it, so it belongs to the format.</summary>
    public const long BytesMax = 128 * 1024 * 1024;

    private const int OverheadBytes = 64;

    /// <summary>What it counts toward <see cref="BytesMax"/>.</summary>
    public int SizeBytes => OverheadBytes + Id.Length + Result.Length;

    /// <summary>Describes a command that has just run.</summary>
    public static KeptId Of(IdClaim claim, byte[] result, long timeTicks) =>
        new(claim.Id, timeTicks + claim.RetentionTicks, claim.Hash, result);

    /// <summary>
    /// Writes the number of IDs (4), and for each: length (4), ID, end of the retention (8), hash (16), length (4),
    /// result.
    /// </summary>
    public static void WriteAll(ByteWriter writer, IReadOnlyCollection<KeptId> ids)
    {
        writer.Int32(ids.Count);
        foreach (var kept in ids)
        {
            writer.Bytes(Encoding.Latin1.GetBytes(kept.Id));
            writer.Int64(kept.EndTicks);
            writer.UInt128(kept.Hash);
            writer.Bytes(kept.Result);
        }
    }

    /// <summary>Reads what <see cref="WriteAll"/> has written.</summary>
    public static List<KeptId> ReadAll(ref ByteReader reader)
    {
        var ids = new List<KeptId>();
        for (var left = reader.Count(); left > 0 && !reader.IsDamaged; left--)
        {
            var id = Encoding.Latin1.GetString(reader.Raw(reader.Count()));
            ids.Add(new(id, reader.Int64(), reader.UInt128(), reader.Raw(reader.Count()).ToArray()));
        }

        return ids;
    }

    /// <summary>Returns the result for a later command with the same ID.</summary>
    public byte[] ResultFor(IdClaim claim) => Hash == claim.Hash ? Result : [(byte)ResultKind.IdConflict];
}
