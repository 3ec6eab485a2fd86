using Sampan.Regions.Protocol;

namespace Sampan;

/// <summary>
/// The parts in which a store sends keys from one point in time. Each is a <see cref="RegionResult"/>: the first has
/// the highest revision, and the others have the keys in their order.
/// </summary>
internal static class KeyExport
{
    // Clients limit the size of a message.
    private const int PartBytes = 256 << 10;

    /// <summary>Encodes the first part.</summary>
    public static byte[] EncodeStart(ulong revision) =>
        new RegionResult { Status = RegionStatus.Done, Revision = revision }.Encode();

    /// <summary>Encodes the parts with these keys; at least one.</summary>
    public static IEnumerable<byte[]> Encode(IReadOnlyList<FoundKey> keys)
    {
        var (part, bytes) = (new List<FoundKey>(), 0);
        foreach (var found in keys)
        {
            if (bytes >= PartBytes)
            {
                yield return new RegionResult { Status = RegionStatus.Done, Found = part }.Encode();
                (part, bytes) = ([], 0);
            }

            part.Add(found);
            bytes += found.Key.Length + found.Value.Length;
        }

        yield return new RegionResult { Status = RegionStatus.Done, Found = part }.Encode();
    }

    /// <summary>Decodes a part.</summary>
    public static ExportPart Decode(ReadOnlyMemory<byte> part) =>
        RegionResult.TryDecode(part) is { } result
            ? new ExportPart(result.Revision, result.Found.Select(found => KeyValue.Of(found.Key, found)))
            : throw new CommandException("The export is unreadable: the store runs a different version of Sampan.");
}
