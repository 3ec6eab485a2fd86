using Google.Protobuf;
using Sampan.Base;
using Sampan.Etcd.Machine.Messages;
using Sampan.Protocol.Etcd;

namespace Sampan.Etcd.Machine.Keys;

/// <summary>
/// Converts etcd's ranges: a key and an end. Without an end, the range is this key. An end that is one zero byte means
/// no upper limit.
/// </summary>
internal static class EtcdRanges
{
    private static readonly byte[] _zeroByteEnd = [(RangeRequest.RangeEndFieldNumber << 3) | 2, 1, 0];

    /// <summary>Returns the range of a request.</summary>
    public static KeyRange Of(ByteString key, ByteString rangeEnd) =>
        rangeEnd.IsEmpty ? KeyRange.Of(key.Span)
        : IsWithoutEnd(rangeEnd) ? KeyRange.From(key.Memory)
        : KeyRange.Between(key.Memory, rangeEnd.Memory);

    /// <summary>
    /// Returns the bytes of a range request with etcd's meaning. For etcd, a <c>range_end</c> that is present but empty
    /// means all keys from the key on. Generated parsers cannot distinguish it from an absent one, so this method
    /// replaces it with a zero byte.
    /// </summary>
    public static ReadOnlyMemory<byte> WithExplicitEnd(ReadOnlyMemory<byte> rangeRequest)
    {
        var isSentEmpty = false;
        var reader = new WireReader(rangeRequest.Span);
        while (reader.TryReadField(out var field))
        {
            // If a field occurs several times, the last one is valid.
            isSentEmpty = field.Number == RangeRequest.RangeEndFieldNumber ? field.Bytes.IsEmpty : isSentEmpty;
        }

        return isSentEmpty && reader.IsAtEnd ? (byte[])[.. rangeRequest.Span, .. _zeroByteEnd] : rangeRequest;
    }

    /// <summary>Whether this end means no upper limit.</summary>
    internal static bool IsWithoutEnd(ByteString rangeEnd) => rangeEnd.Length == 1 && rangeEnd[0] == 0;
}
