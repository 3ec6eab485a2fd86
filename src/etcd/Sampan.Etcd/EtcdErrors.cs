using Sampan.Etcd.Machine;
using Sampan.Grpc;
using Sampan.Grpc.Responses;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Etcd;

/// <summary>
/// etcd's error codes and texts. Clients compare the texts, so they must be exact. Clients retry a write after "no
/// leader" and "too many requests", so these errors are only used if the write was certainly not applied.
/// </summary>
internal static class EtcdErrors
{
    /// <summary>The request is larger than allowed.</summary>
    public static GrpcException TooLarge => Error(GrpcStatusCode.InvalidArgument, "etcdserver: request is too large");

    /// <summary>The data exceeds the quota.</summary>
    public static GrpcException NoSpace =>
        Error(GrpcStatusCode.ResourceExhausted, "etcdserver: mvcc: database space exceeded");

    /// <summary>An operator has activated the alarm that the data is damaged.</summary>
    public static GrpcException Corrupt => Error(GrpcStatusCode.DataLoss, "etcdserver: corrupt cluster");

    /// <summary>The settings require users, and this member does not have them yet.</summary>
    public static GrpcException UsersAwaited =>
        Error(GrpcStatusCode.Unavailable, "sampan: this member waits for its users");

    /// <summary>The settings require users.</summary>
    public static GrpcException UsersRequired => Error(
        GrpcStatusCode.FailedPrecondition, "sampan: the setting users-dir keeps authentication enabled");

    /// <summary>There is no leader, and the request was not forwarded.</summary>
    public static GrpcException NoLeader => Error(GrpcStatusCode.Unavailable, "etcdserver: no leader");

    /// <summary>The request timed out. It may still be applied.</summary>
    public static GrpcException TimedOut => Error(GrpcStatusCode.Unavailable, "etcdserver: request timed out");

    /// <summary>
    /// The request timed out, and this store has no connection to a leader. The request may still be applied.
    /// </summary>
    public static GrpcException ConnectionLost => Error(
        GrpcStatusCode.Unavailable, "etcdserver: request timed out, possibly due to connection lost");

    /// <summary>
    /// The leadership transfer timed out. etcd maps this error to no code, so clients receive UNKNOWN.
    /// </summary>
    public static GrpcException TransferTimedOut => Error(
        GrpcStatusCode.Unknown, "etcdserver: request timed out, leader transfer took too long");

    /// <summary>
    /// The answer to a request for a token. Go clients continue without a token after this exact text.
    /// </summary>
    public static GrpcException AuthNotEnabled =>
        Error(GrpcStatusCode.FailedPrecondition, "etcdserver: authentication is not enabled");

    /// <summary>The user does not exist or has another password.</summary>
    public static GrpcException AuthFailed => Error(
        GrpcStatusCode.InvalidArgument, "etcdserver: authentication failed, invalid user ID or password");

    /// <summary>This store has only the public key of JSON Web Tokens.</summary>
    public static GrpcException TokensAreOnlyRead => Error(
        GrpcStatusCode.Unknown, "auth: token signing attempted with verify-only key");

    /// <summary>The request must be sent to the leader.</summary>
    public static GrpcException NotLeader => Error(GrpcStatusCode.FailedPrecondition, "etcdserver: not leader");

    /// <summary>The target of a leadership transfer cannot become leader.</summary>
    public static GrpcException BadTransferee =>
        Error(GrpcStatusCode.FailedPrecondition, "etcdserver: bad leader transferee");

    /// <summary>The peer URLs of a member are missing or invalid.</summary>
    public static GrpcException BadPeerUrls =>
        Error(GrpcStatusCode.InvalidArgument, "etcdserver: given member URLs are invalid");

    /// <summary>Another member has a peer URL.</summary>
    public static GrpcException PeerUrlExists =>
        Error(GrpcStatusCode.FailedPrecondition, "etcdserver: Peer URLs already exists");

    /// <summary>There is no such member.</summary>
    public static GrpcException MemberNotFound => Error(GrpcStatusCode.NotFound, "etcdserver: member not found");

    /// <summary>Too few voters would remain that have ever started.</summary>
    public static GrpcException TooFewStarted => Error(
        GrpcStatusCode.FailedPrecondition,
        "etcdserver: re-configuration failed due to not enough started members");

    /// <summary>Too few voters would remain that are connected.</summary>
    public static GrpcException Unhealthy => Error(GrpcStatusCode.Unavailable, "etcdserver: unhealthy cluster");

    /// <summary>The cluster has a learner already.</summary>
    public static GrpcException TooManyLearners =>
        Error(GrpcStatusCode.FailedPrecondition, "etcdserver: too many learner members in cluster");

    /// <summary>The promoted member is a voter.</summary>
    public static GrpcException NotLearner =>
        Error(GrpcStatusCode.FailedPrecondition, "etcdserver: can only promote a learner member");

    /// <summary>The promoted learner lacks entries of the log.</summary>
    public static GrpcException LearnerNotReady => Error(
        GrpcStatusCode.FailedPrecondition,
        "etcdserver: can only promote a learner member which is in sync with leader");

    /// <summary>
    /// The lease ended while its call waited for a lock. etcd maps this error and the next ones to no code.
    /// </summary>
    public static GrpcException SessionExpired => Error(GrpcStatusCode.Unknown, "mutex: session is expired");

    /// <summary>The election has no leader.</summary>
    public static GrpcException NoElected => Error(GrpcStatusCode.Unknown, "election: no leader");

    /// <summary>The caller does not lead the election.</summary>
    public static GrpcException NotElected => Error(GrpcStatusCode.Unknown, "election: not leader");

    /// <summary>A request of the Election service without the leader.</summary>
    public static GrpcException LeaderMissing =>
        Error(GrpcStatusCode.Unknown, "\"leader\" field must be provided");

    /// <summary>Too many bytes of large responses have not been sent to their clients yet.</summary>
    public static GrpcException TooManyAnswers =>
        Error(GrpcStatusCode.ResourceExhausted, $"sampan: {ResponseLease.Refusal}");

    /// <summary>The member is overloaded, and the request had no effect.</summary>
    public static GrpcException TooManyRequests =>
        Error(GrpcStatusCode.ResourceExhausted, "etcdserver: too many requests");

    /// <summary>Too many clients receive a snapshot at the same time.</summary>
    public static GrpcException TooManyBackups => Error(
        GrpcStatusCode.ResourceExhausted, "sampan: too many snapshots are being sent; try again later");

    /// <summary>A client that receives a snapshot has stopped reading.</summary>
    public static GrpcException UnreadBackup => Error(
        GrpcStatusCode.DeadlineExceeded,
        "sampan: the client has read nothing of the snapshot for a minute, so the server stopped sending it");

    /// <summary>The request is not a valid message.</summary>
    public static GrpcException Malformed =>
        Error(
            GrpcStatusCode.Internal,
            "grpc: error unmarshalling request: the bytes are no message of the method, or are nested too deep");

    /// <summary>Converts an error of the state machine.</summary>
    public static GrpcException Of(EtcdError error) => error switch
    {
        EtcdError.EmptyKey => Error(GrpcStatusCode.InvalidArgument, "etcdserver: key is not provided"),
        EtcdError.KeyNotFound => Error(GrpcStatusCode.InvalidArgument, "etcdserver: key not found"),
        EtcdError.ValueProvided => Error(GrpcStatusCode.InvalidArgument, "etcdserver: value is provided"),
        EtcdError.LeaseProvided => Error(GrpcStatusCode.InvalidArgument, "etcdserver: lease is provided"),
        EtcdError.LeaseNotFound => Error(GrpcStatusCode.NotFound, "etcdserver: requested lease not found"),
        EtcdError.LeaseExists => Error(GrpcStatusCode.FailedPrecondition, "etcdserver: lease already exists"),
        EtcdError.TtlTooLarge => Error(GrpcStatusCode.OutOfRange, "etcdserver: too large lease TTL"),
        EtcdError.TooManyOperations =>
            Error(GrpcStatusCode.InvalidArgument, "etcdserver: too many operations in txn request"),
        EtcdError.DuplicateKey =>
            Error(GrpcStatusCode.InvalidArgument, "etcdserver: duplicate key given in txn request"),
        EtcdError.Compacted =>
            Error(GrpcStatusCode.OutOfRange, "etcdserver: mvcc: required revision has been compacted"),
        EtcdError.FutureRevision =>
            Error(GrpcStatusCode.OutOfRange, "etcdserver: mvcc: required revision is a future revision"),
        EtcdError.UserNameEmpty => Error(GrpcStatusCode.InvalidArgument, "etcdserver: user name is empty"),
        EtcdError.PermissionDenied => Error(GrpcStatusCode.PermissionDenied, "etcdserver: permission denied"),
        EtcdError.InvalidToken => Error(GrpcStatusCode.Unauthenticated, "etcdserver: invalid auth token"),
        EtcdError.RootUserMissing =>
            Error(GrpcStatusCode.FailedPrecondition, "etcdserver: root user does not exist"),
        EtcdError.RootRoleMissing =>
            Error(GrpcStatusCode.FailedPrecondition, "etcdserver: root user does not have root role"),
        EtcdError.UserExists => Error(GrpcStatusCode.FailedPrecondition, "etcdserver: user name already exists"),
        EtcdError.UserNotFound => Error(GrpcStatusCode.FailedPrecondition, "etcdserver: user name not found"),
        EtcdError.RoleNameEmpty => Error(GrpcStatusCode.InvalidArgument, "etcdserver: role name is empty"),
        EtcdError.RoleExists => Error(GrpcStatusCode.FailedPrecondition, "etcdserver: role name already exists"),
        EtcdError.RoleNotFound => Error(GrpcStatusCode.FailedPrecondition, "etcdserver: role name not found"),
        EtcdError.RoleNotGranted =>
            Error(GrpcStatusCode.FailedPrecondition, "etcdserver: role is not granted to the user"),
        EtcdError.PermissionNotGranted =>
            Error(GrpcStatusCode.FailedPrecondition, "etcdserver: permission is not granted to the role"),
        EtcdError.PermissionNotGiven => Error(GrpcStatusCode.InvalidArgument, "etcdserver: permission not given"),
        EtcdError.InvalidAuthManagement =>
            Error(GrpcStatusCode.InvalidArgument, "etcdserver: invalid auth management"),
        EtcdError.InvalidSort => Error(GrpcStatusCode.InvalidArgument, "etcdserver: invalid sort option"),
        EtcdError.TooManyKeys => Error(
            GrpcStatusCode.InvalidArgument,
            "sampan: the compares and ranges of the transaction read too many keys"),
        EtcdError.ResponseTooLarge =>
            Error(GrpcStatusCode.ResourceExhausted, "grpc: trying to send message larger than max"),
        _ => Malformed,
    };

    /// <summary>A response does not fit into the memory of this member.</summary>
    public static GrpcException BeyondMemory(long sizeBytes, long bytesMax, bool isOfWrite) => Error(
        GrpcStatusCode.ResourceExhausted,
        $"sampan: {(isOfWrite ? "the write was applied, but its" : "the")} response has {sizeBytes} bytes, and the "
        + $"memory of this member allows {bytesMax}; read fewer keys at a time");

    /// <summary>Converts an error of the group.</summary>
    public static GrpcException Of(RaftException exception)
    {
        if (exception.Outcome == RequestOutcome.NotApplied)
        {
            return exception.Code switch
            {
                RaftErrorCode.Busy => TooManyRequests,
                RaftErrorCode.NoSpace => NoSpace,
                RaftErrorCode.TooLarge => TooLarge,
                RaftErrorCode.NotLeader => NotLeader,
                RaftErrorCode.BadTarget => BadTransferee,
                RaftErrorCode.LearnerNotReady => LearnerNotReady,
                // etcd has no such error: it has no limit for the number of members.
                RaftErrorCode.InvalidChange =>
                    Error(GrpcStatusCode.FailedPrecondition, $"sampan: {exception.Message}"),
                RaftErrorCode.ChangeInProgress =>
                    Error(GrpcStatusCode.Unavailable, "sampan: another change of members is in progress"),
                RaftErrorCode.Stopped or RaftErrorCode.Poisoned => Stopped,
                RaftErrorCode.LeaderChanged => Error(GrpcStatusCode.Unavailable, "etcdserver: leader changed"),
                RaftErrorCode.TimedOut => TimedOut,
                RaftErrorCode.ConnectionLost => ConnectionLost,
                // etcd has no such error. After this code, whatever the text, clients retry a read at another member.
                RaftErrorCode.Unavailable or RaftErrorCode.UnknownCommand =>
                    Error(GrpcStatusCode.Unavailable, $"sampan: {exception.Message}"),
                RaftErrorCode.ReadFailed => Error(GrpcStatusCode.Unknown, "etcdserver: the read failed"),
                _ => NoLeader,
            };
        }

        // The write may still be applied, so these are texts after which clients do not retry it by themselves.
        return exception.Code switch
        {
            RaftErrorCode.LeaderChanged => Error(
                GrpcStatusCode.Unavailable,
                "etcdserver: request timed out, possibly due to previous leader failure"),
            RaftErrorCode.ConnectionLost => ConnectionLost,
            RaftErrorCode.Stopped or RaftErrorCode.Poisoned => Stopped,
            _ => TimedOut,
        };
    }

    /// <summary>This member cannot serve the request, so the client should ask another one.</summary>
    public static GrpcException Stopped => Error(GrpcStatusCode.Unavailable, "etcdserver: server stopped");

    private static GrpcException Error(GrpcStatusCode code, string text) => new(code, text);
}
