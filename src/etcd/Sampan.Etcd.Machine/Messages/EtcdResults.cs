using Google.Protobuf;
using Sampan.Base;
using Sampan.Etcd.Machine.Keys;
using Sampan.Mvcc;
using Sampan.Protocol.Etcd;
using Sampan.Protocol.Mvcc;

namespace Sampan.Etcd.Machine.Messages;

/// <summary>
/// Encodes results: the error code, then the response with its header. For speed, it writes responses of puts and
/// ranges without an object for each key. Generated code writes the others.
/// </summary>
internal sealed class EtcdResults
{
    // gRPC implementations do not accept larger messages.
    private const long ResponseBytesMax = int.MaxValue - 1024;

    private readonly EtcdMachineOptions _options;

    /// <summary>Creates an encoder for this store.</summary>
    public EtcdResults(EtcdMachineOptions options) => _options = options;

    /// <summary>Encodes an error.</summary>
    public static byte[] Error(EtcdError error)
    {
        Invariant.Holds(error != EtcdError.None);
        return [(byte)error];
    }

    /// <summary>Adds the header to a response and encodes it.</summary>
    public byte[] Response(IMessage response, HeaderValues header) =>
        TryAddHeader(response, header) ? BytesOf(response) : Error(EtcdError.ResponseTooLarge);

    /// <summary>Adds the header to a response, and returns it as a <see cref="SizedAnswer"/>.</summary>
    public ReadOnlyMemory<byte> SizedResponse(IMessage response, HeaderValues header) => TryAddHeader(response, header)
        ? SizedAnswer.Of(1 + response.CalculateSize(), () => BytesOf(response))
        : Error(EtcdError.ResponseTooLarge);

    /// <summary>Encodes the response to a put.</summary>
    public byte[] Put(ReadOnlySpan<byte> key, in KeyVersion? previous, HeaderValues header)
    {
        var headerBytes = HeaderBytes(header);
        var previousBytes = previous is { } counted ? PairBytes(key.Length, counted, withValue: true) : 0;
        var result = new byte[
            1 + WireWriter.BlockBytes(headerBytes) + (previous is null ? 0 : WireWriter.BlockBytes(previousBytes))];
        var writer = new WireWriter(result.AsSpan(1));
        WriteHeader(ref writer, PutResponse.HeaderFieldNumber, headerBytes, header);
        if (previous is { } version)
        {
            writer.WriteStart(PutResponse.PrevKvFieldNumber, previousBytes);
            WritePair(ref writer, key, version, withValue: true);
        }

        Invariant.Holds(writer.IsFull);
        return result;
    }

    /// <summary>Returns the response to a put that asks for the previous value, which can be large.</summary>
    public ReadOnlyMemory<byte> SizedPut(ReadOnlySpan<byte> key, in KeyVersion previous, HeaderValues header)
    {
        var pair = RangeRequests.ToKeyValue(previous with { Key = key.ToArray() }, withValue: true);
        return SizedResponse(new PutResponse { PrevKv = pair }, header);
    }

    /// <summary>Encodes the response to a range request for one key.</summary>
    public byte[] Range(in KeyVersion? found, RangeFields fields, HeaderValues header)
    {
        var headerBytes = HeaderBytes(header);
        var isShown = found is not null && !fields.CountOnly;
        var pairBytes = isShown ? PairBytes(fields.Key.Length, found.GetValueOrDefault(), !fields.KeysOnly) : 0;
        var count = found is null ? 0UL : 1UL;
        var result = new byte[
            1 + WireWriter.BlockBytes(headerBytes) + (isShown ? WireWriter.BlockBytes(pairBytes) : 0)
            + WireWriter.NumberBytes(count)];
        var writer = new WireWriter(result.AsSpan(1));
        WriteHeader(ref writer, RangeResponse.HeaderFieldNumber, headerBytes, header);
        if (isShown)
        {
            writer.WriteStart(RangeResponse.KvsFieldNumber, pairBytes);
            WritePair(ref writer, fields.Key, found.GetValueOrDefault(), !fields.KeysOnly);
        }

        writer.WriteNumber(RangeResponse.CountFieldNumber, count);
        Invariant.Holds(writer.IsFull);
        return result;
    }

    /// <summary>Returns the response to any range request as a <see cref="SizedAnswer"/>.</summary>
    public ReadOnlyMemory<byte> Range(RangeAnswer answer, HeaderValues header)
    {
        var headerBytes = HeaderBytes(header);
        var bytes = WireWriter.BlockBytes(headerBytes) + (answer.More ? 2 : 0)
            + WireWriter.NumberBytes((ulong)answer.Count);
        foreach (var version in answer.Versions)
        {
            bytes += WireWriter.BlockBytes(PairBytes(version.Key.Length, version, !answer.KeysOnly));
        }

        return bytes > ResponseBytesMax
            ? Error(EtcdError.ResponseTooLarge)
            : SizedAnswer.Of(1 + bytes, () => BytesOf(answer, header, 1 + bytes));
    }

    private bool TryAddHeader(IMessage response, HeaderValues header)
    {
        if (ResponseSizes.Of(response) > ResponseBytesMax)
        {
            return false;
        }

        ResponseHeaders.Set(response, new ResponseHeader
        {
            ClusterId = _options.ClusterId,
            MemberId = _options.MemberId,
            Revision = header.Revision,
            RaftTerm = header.Term,
        });
        return true;
    }

    private static byte[] BytesOf(IMessage response)
    {
        var result = new byte[1 + response.CalculateSize()];
        response.WriteTo(result.AsSpan(1));
        return result;
    }

    private byte[] BytesOf(RangeAnswer answer, HeaderValues header, long sizeBytes)
    {
        var headerBytes = HeaderBytes(header);
        var result = new byte[sizeBytes];
        var writer = new WireWriter(result.AsSpan(1));
        WriteHeader(ref writer, RangeResponse.HeaderFieldNumber, headerBytes, header);
        foreach (var version in answer.Versions)
        {
            writer.WriteStart(
                RangeResponse.KvsFieldNumber, PairBytes(version.Key.Length, version, !answer.KeysOnly));
            WritePair(ref writer, version.Key.Span, version, !answer.KeysOnly);
        }

        writer.WriteNumber(RangeResponse.MoreFieldNumber, answer.More ? 1UL : 0UL);
        writer.WriteNumber(RangeResponse.CountFieldNumber, (ulong)answer.Count);
        Invariant.Holds(writer.IsFull);
        return result;
    }

    private long HeaderBytes(HeaderValues header) =>
        WireWriter.NumberBytes(_options.ClusterId)
        + WireWriter.NumberBytes(_options.MemberId)
        + WireWriter.NumberBytes((ulong)header.Revision)
        + WireWriter.NumberBytes(header.Term);

    private void WriteHeader(ref WireWriter writer, int field, long headerBytes, HeaderValues header)
    {
        writer.WriteStart(field, headerBytes);
        writer.WriteNumber(ResponseHeader.ClusterIdFieldNumber, _options.ClusterId);
        writer.WriteNumber(ResponseHeader.MemberIdFieldNumber, _options.MemberId);
        writer.WriteNumber(ResponseHeader.RevisionFieldNumber, (ulong)header.Revision);
        writer.WriteNumber(ResponseHeader.RaftTermFieldNumber, header.Term);
    }

    /// <summary>Returns the encoded size of a <see cref="KeyValue"/>.</summary>
    internal static long PairBytes(int keyBytes, in KeyVersion version, bool withValue) =>
        WireWriter.BlockBytes(keyBytes)
        + WireWriter.NumberBytes((ulong)version.CreateRevision)
        + WireWriter.NumberBytes((ulong)version.ModRevision)
        + WireWriter.NumberBytes((ulong)version.Version)
        + (withValue && !version.Value.IsEmpty ? WireWriter.BlockBytes(version.Value.Length) : 0)
        + WireWriter.NumberBytes((ulong)version.Lease);

    /// <summary>Writes the fields of a <see cref="KeyValue"/>.</summary>
    internal static void WritePair(
        ref WireWriter writer, ReadOnlySpan<byte> key, in KeyVersion version, bool withValue)
    {
        writer.WriteBytes(KeyValue.KeyFieldNumber, key);
        writer.WriteNumber(KeyValue.CreateRevisionFieldNumber, (ulong)version.CreateRevision);
        writer.WriteNumber(KeyValue.ModRevisionFieldNumber, (ulong)version.ModRevision);
        writer.WriteNumber(KeyValue.VersionFieldNumber, (ulong)version.Version);
        writer.WriteBytes(KeyValue.ValueFieldNumber, withValue ? version.Value.Span : default);
        writer.WriteNumber(KeyValue.LeaseFieldNumber, (ulong)version.Lease);
    }
}
