using Sampan.Etcd.Machine;
using Sampan.Etcd.Machine.Users;
using Sampan.Grpc;

namespace Sampan.Etcd.Users;

/// <summary>Finds out who sends a call, and what a caller may do outside the state machine.</summary>
internal sealed class Callers
{
    // etcd's clients send the token under the first name, its JSON gateway passes on the header with the second one.
    private const string Token = "token";
    private const string Authorization = "authorization";
    private const string Bearer = "Bearer ";

    private readonly UserDirectory _users;
    private readonly ITokens _tokens;
    private readonly AuditLog _audit;

    /// <summary>Creates it for the users of this store.</summary>
    public Callers(UserDirectory users, ITokens tokens, AuditLog audit)
    {
        _users = users;
        _tokens = tokens;
        _audit = audit;
    }

    /// <summary>The present users and roles.</summary>
    public AuthState Users => _users.Current;

    /// <summary>
    /// Returns who sends a call: the user of its token or, without one, of its client certificate; null while requests
    /// need no user. Throws <see cref="EtcdErrors"/> for an invalid token.
    /// </summary>
    public Caller? Of(GrpcCall call)
    {
        // The state machine would still accept any caller.
        var state = _users.IsAwaited ? throw EtcdErrors.UsersAwaited : _users.Current;
        if (!state.IsEnabled)
        {
            return null;
        }

        // The layer has verified the token before it read the request.
        if (call.Caller is Caller known)
        {
            return known;
        }

        if (call.TryGetMetadata(Token, out var token) || call.TryGetMetadata(Authorization, out token))
        {
            token = token.StartsWith(Bearer, StringComparison.OrdinalIgnoreCase) ? token[Bearer.Length..] : token;
            return _tokens.Read(token, state) ?? throw EtcdErrors.Of(EtcdError.InvalidToken);
        }

        return new Caller(call.ClientName ?? string.Empty, Caller.ByCertificate);
    }

    /// <summary>
    /// Returns the user whose token opens a stream, or null. The stream keeps this caller when the token expires,
    /// because a client cannot send another token on it.
    /// </summary>
    public Caller? FindOpener(GrpcCall call)
    {
        try
        {
            return Of(call);
        }
        catch (GrpcException)
        {
            // Each request of the stream reports the refusal.
            return null;
        }
    }

    /// <summary>Returns the name of the caller for the log.</summary>
    public string Describe(GrpcCall call) => AuditLog.Describe(Of(call)?.Name, call.Peer);

    /// <summary>Writes a request to the audit log.</summary>
    public void Audit(GrpcCall call, string kind, string subject, bool isFrequent = false)
    {
        // A request without the required user fails, and must not use up the lines of other callers.
        if (Of(call)?.Name is var user and not "")
        {
            _audit.Requested(user, call.Peer, kind, subject, isFrequent);
        }
    }

    /// <summary>Writes to the audit log that the caller lacks a permission.</summary>
    public void AuditDenial(GrpcCall call) => _audit.Denied(Of(call)?.Name, call.Peer, call.Method);

    /// <summary>Refuses a call that only the role <c>root</c> may send.</summary>
    public void RequireRoot(GrpcCall call)
    {
        if (FindUser(call) is { IsRoot: false })
        {
            AuditDenial(call);
            throw EtcdErrors.Of(EtcdError.PermissionDenied);
        }
    }

    /// <summary>
    /// Returns the user that sends a call; null while requests need no user. Throws <see cref="EtcdErrors"/> if the
    /// call has none.
    /// </summary>
    public AuthUser? FindUser(GrpcCall call) => UserOf(Of(call));

    /// <summary>The same for a stream, with the result of <see cref="FindOpener"/>.</summary>
    public AuthUser? FindUser(GrpcCall call, Caller? opener) =>
        opener is not null && _users.Current.IsEnabled ? UserOf(opener) : FindUser(call);

    private AuthUser? UserOf(Caller? found)
    {
        if (found is not { } caller)
        {
            return null;
        }

        return _users.Current.Find(caller) ?? throw EtcdErrors.Of(
            caller.Name.Length == 0 ? EtcdError.UserNameEmpty
            : caller.CredentialRevision == Caller.ByCertificate ? EtcdError.PermissionDenied
            : EtcdError.InvalidToken);
    }
}
