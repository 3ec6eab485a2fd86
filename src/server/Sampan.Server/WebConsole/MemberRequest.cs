using Sampan.Etcd;
using Sampan.Etcd.Machine.Users;
using Sampan.Etcd.Users;
using Sampan.Grpc;
using Sampan.Operations.Views;
using Sampan.Queue.Kafka;
using Sampan.Server.Queue;

namespace Sampan.Server.WebConsole;

/// <summary>A request for a <see cref="MemberView"/>. Its user has the same rights as with a Kafka client.</summary>
internal sealed class MemberRequest(
    IReadOnlyDictionary<string, string> fields, GrpcCall call, AuditLog audit, CancellationToken cancellation)
    : ViewFields(fields)
{
    /// <summary>The user; null if the cluster has none.</summary>
    public AuthUser? User => call.Caller as AuthUser;

    /// <summary>What the user may do with topics and consumer groups.</summary>
    public KafkaRights Rights => field ??= User is { } user ? KafkaUsers.RightsOf(user) : KafkaRights.All;

    /// <summary>Ends the request.</summary>
    public CancellationToken Cancellation => cancellation;

    /// <summary>Refuses the request unless a check of <see cref="Rights"/> has succeeded.</summary>
    public void RequirePermission(bool isPermitted)
    {
        if (!isPermitted)
        {
            audit.Denied(User?.Name, call.Peer, call.Method);
            throw new GrpcException(
                GrpcStatusCode.PermissionDenied,
                $"The user {PlainText.Name(User?.Name)} lacks a permission for {PlainText.Name(Rights.Denied)}.");
        }
    }

    /// <summary>Writes a change to the audit log.</summary>
    public void Audit(string kind, string subject) =>
        audit.Requested(User?.Name, call.Peer, kind, PlainText.Line(subject), isFrequent: false);
}
