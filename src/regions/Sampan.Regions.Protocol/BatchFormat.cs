using System.Buffers.Binary;
using Sampan.Base;
using Sampan.Sessions;

namespace Sampan.Regions.Protocol;

/// <summary>
/// The requests <c>WriteEach</c>, <c>Steps</c> and <c>GetEach</c>, which carry the items of several callers: their
/// number (4), and each of them. The region stops when it has handled many bytes; the callers send the rest again.
/// </summary>
internal static class BatchFormat
{
    /// <summary>Begins a request, to which the caller adds its items.</summary>
    public static ByteWriter Begin(bool isWrite, int capacity, RegionCommandKind kind = RegionCommandKind.WriteEach)
    {
        var request = new ByteWriter(capacity);
        request.Raw(isWrite
            ? RequestFormat.EncodeCommand([RegionFormat.Version, (byte)kind], [0, 0, 0, 0])
            : RequestFormat.EncodeQuery([RegionFormat.Version, (byte)RegionQueryKind.GetEach], [0, 0, 0, 0]));
        return request;
    }

    /// <summary>Completes a request with the number of its items.</summary>
    public static Memory<byte> End(ByteWriter request, bool isWrite, int count)
    {
        var bytes = request.Memory;
        BinaryPrimitives.WriteInt32LittleEndian(bytes.Span[^BodyOf(bytes, isWrite).Length..], count);
        return bytes;
    }

    /// <summary>Returns for how many callers a request stands: 1, unless it is a batch.</summary>
    public static int CountOf(ReadOnlyMemory<byte> request, bool isWrite) =>
        BinaryPrimitives.TryReadInt32LittleEndian(BodyOf(request, isWrite).Span, out var count)
            ? Math.Clamp(count, 1, RegionLimits.OperationsMax)
            : 1;

    /// <summary>Reads the keys of a <c>GetEach</c>; null if they cannot be read.</summary>
    public static ReadOnlyMemory<byte>[]? TryReadKeys(ByteReader body)
    {
        var count = body.Int32();
        var keys = new ReadOnlyMemory<byte>[Math.Clamp(count, 1, RegionLimits.OperationsMax)];
        for (var i = 0; i < keys.Length; i++)
        {
            keys[i] = body.Bytes();
        }

        return body.IsComplete && keys.Length == count ? keys : null;
    }

    /// <summary>
    /// Returns the result of one operation; null if it was not executed. The result of the batch has each result as a
    /// value. If all consist only of a revision, it is the result of the first operation instead.
    /// </summary>
    public static RegionResult? ResultOfWrite(RegionResult batch, int position) =>
        batch.Status != RegionStatus.Done ? batch
        : batch.Found is [{ Value.IsEmpty: true }] ? RegionResult.OfRevision(batch.Revision + (ulong)position)
        : position >= batch.Found.Count ? null
        : RegionResult.TryDecode(batch.Found[position].Value) ?? new RegionResult { Status = RegionStatus.Invalid };

    /// <summary>
    /// Returns the result of one key; null if it was not read. A region that lacks one of the keys describes itself.
    /// The value is a copy, so that a caller who keeps it does not keep the values of other callers.
    /// </summary>
    public static RegionResult? ResultOfGet(RegionResult batch, int position, ReadOnlySpan<byte> key) =>
        batch.Status != RegionStatus.Done || position >= batch.Found.Count ? null
        : batch.Region?.Serves(key) == false ? new RegionResult { Status = RegionStatus.NotHere, Region = batch.Region }
        : new RegionResult
        {
            Status = RegionStatus.Done,
            Found = [batch.Found[position] with { Value = batch.Found[position].Value.ToArray() }],
        };

    private static ReadOnlyMemory<byte> BodyOf(ReadOnlyMemory<byte> request, bool isWrite) => isWrite
        ? RegionFormat.SplitCommand(request) is var (kind, items)
            && (kind == RegionCommandKind.WriteEach || RegionFormat.HasSteps(kind))
            ? items
            : default
        : RegionFormat.SplitQuery(request) is (RegionQueryKind.GetEach, var keys) ? keys : default;
}
