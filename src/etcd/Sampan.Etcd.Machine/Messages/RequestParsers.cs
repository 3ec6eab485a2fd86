using Google.Protobuf;
using Sampan.Protocol.Etcd;

namespace Sampan.Etcd.Machine.Messages;

/// <summary>
/// Parsers of client requests. They drop unknown fields: the generated code would keep them, which needs up to fifty
/// times their size, and nothing reads them.
/// </summary>
internal static class RequestParsers
{
    /// <summary>Parses range requests.</summary>
    public static MessageParser<RangeRequest> Range { get; } = Lean(RangeRequest.Parser);

    /// <summary>Parses puts.</summary>
    public static MessageParser<PutRequest> Put { get; } = Lean(PutRequest.Parser);

    /// <summary>Parses deletes.</summary>
    public static MessageParser<DeleteRangeRequest> DeleteRange { get; } = Lean(DeleteRangeRequest.Parser);

    /// <summary>Parses transactions.</summary>
    public static MessageParser<TxnRequest> Txn { get; } = Lean(TxnRequest.Parser);

    /// <summary>Parses compactions.</summary>
    public static MessageParser<CompactionRequest> Compaction { get; } = Lean(CompactionRequest.Parser);

    /// <summary>Parses hash requests.</summary>
    public static MessageParser<HashKVRequest> HashKv { get; } = Lean(HashKVRequest.Parser);

    /// <summary>Parses grants of leases.</summary>
    public static MessageParser<LeaseGrantRequest> LeaseGrant { get; } = Lean(LeaseGrantRequest.Parser);

    /// <summary>Parses revocations of leases.</summary>
    public static MessageParser<LeaseRevokeRequest> LeaseRevoke { get; } = Lean(LeaseRevokeRequest.Parser);

    /// <summary>Parses requests for the time to live of a lease.</summary>
    public static MessageParser<LeaseTimeToLiveRequest> LeaseTimeToLive { get; } = Lean(LeaseTimeToLiveRequest.Parser);

    /// <summary>Parses a message. If it is invalid, <paramref name="message"/> is empty.</summary>
    public static bool TryParse<T>(MessageParser<T> parser, ReadOnlySpan<byte> bytes, out T message)
        where T : IMessage<T>, new()
    {
        try
        {
            message = parser.ParseFrom(bytes);
            return true;
        }
        catch (InvalidProtocolBufferException)
        {
            message = new T();
            return false;
        }
        catch (IndexOutOfRangeException)
        {
            // If a length near 2^31 is added to the position, the library overflows and reads outside its buffer.
            message = new T();
            return false;
        }
    }

    /// <summary>Returns a parser that drops unknown fields.</summary>
    public static MessageParser<T> Lean<T>(MessageParser<T> parser)
        where T : IMessage<T> => parser.WithDiscardUnknownFields(discardUnknownFields: true);
}
