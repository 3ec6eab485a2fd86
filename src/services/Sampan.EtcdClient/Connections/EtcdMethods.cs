using Google.Protobuf;
using Grpc.Core;
using Sampan.Protocol.Etcd;

namespace Sampan.Connections;

/// <summary>The methods of etcd's API that the client calls.</summary>
internal static class EtcdMethods
{
    public static readonly Method<RangeRequest, RangeResponse> Range =
        Create(MethodType.Unary, "KV", "Range", RangeRequest.Parser, RangeResponse.Parser);

    public static readonly Method<TxnRequest, TxnResponse> Txn =
        Create(MethodType.Unary, "KV", "Txn", TxnRequest.Parser, TxnResponse.Parser);

    public static readonly Method<WatchRequest, WatchResponse> Watch =
        Create(MethodType.DuplexStreaming, "Watch", "Watch", WatchRequest.Parser, WatchResponse.Parser);

    public static readonly Method<LeaseGrantRequest, LeaseGrantResponse> LeaseGrant =
        Create(MethodType.Unary, "Lease", "LeaseGrant", LeaseGrantRequest.Parser, LeaseGrantResponse.Parser);

    public static readonly Method<LeaseRevokeRequest, LeaseRevokeResponse> LeaseRevoke =
        Create(MethodType.Unary, "Lease", "LeaseRevoke", LeaseRevokeRequest.Parser, LeaseRevokeResponse.Parser);

    public static readonly Method<LeaseKeepAliveRequest, LeaseKeepAliveResponse> LeaseKeepAlive = Create(
        MethodType.DuplexStreaming,
        "Lease",
        "LeaseKeepAlive",
        LeaseKeepAliveRequest.Parser,
        LeaseKeepAliveResponse.Parser);

    public static readonly Method<MemberListRequest, MemberListResponse> MemberList =
        Create(MethodType.Unary, "Cluster", "MemberList", MemberListRequest.Parser, MemberListResponse.Parser);

    public static readonly Method<AuthenticateRequest, AuthenticateResponse> Authenticate =
        Create(MethodType.Unary, "Auth", "Authenticate", AuthenticateRequest.Parser, AuthenticateResponse.Parser);

    /// <summary>Creates the method of another unary call.</summary>
    public static Method<TRequest, TResponse> Create<TRequest, TResponse>(
        MethodType type,
        string service,
        string name,
        MessageParser<TRequest> requests,
        MessageParser<TResponse> responses)
        where TRequest : class, IMessage<TRequest>
        where TResponse : class, IMessage<TResponse> => new(
            type, $"etcdserverpb.{service}", name, MarshallerOf(requests), MarshallerOf(responses));

    private static Marshaller<T> MarshallerOf<T>(MessageParser<T> parser)
        where T : class, IMessage<T> => Marshallers.Create(message => message.ToByteArray(), parser.ParseFrom);
}
