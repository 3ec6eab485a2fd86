using Sampan.Etcd.Machine.Users;
using Sampan.Grpc;

namespace Sampan.Etcd.Users;

/// <summary>
/// Finds the users who call other services than etcd's. It accepts tokens and client certificates, as etcd's API does,
/// and also a name with a password, so that clients need no login. Any thread.
/// </summary>
internal sealed class GrpcUsers : IDisposable
{
    private readonly UserDirectory _users;
    private readonly Callers _callers;
    private readonly BasicLogins _logins;

    /// <summary>Creates it for the users of a store.</summary>
    /// <param name="options">The options of etcd's API.</param>
    /// <param name="users">The users.</param>
    /// <param name="audit">Gets the names of users whose password was refused.</param>
    /// <param name="time">The clock, by which tokens expire.</param>
    public GrpcUsers(EtcdServiceOptions options, UserDirectory users, AuditLog audit, TimeProvider time)
    {
        _users = users;
        _callers = new Callers(users, EtcdServices.TokensOf(options, users, time), audit);
        _logins = new BasicLogins(audit);
        Audit = audit;
    }

    /// <summary>The log for the requests of these users.</summary>
    public AuditLog Audit { get; }

    /// <summary>
    /// Returns the user who sends a call; null while requests need no user. Throws a <see cref="GrpcException"/> with
    /// <see cref="GrpcStatusCode.Unauthenticated"/> if there is none.
    /// </summary>
    public async ValueTask<AuthUser?> FindAsync(GrpcCall call)
    {
        var state = _users.IsAwaited ? throw EtcdErrors.UsersAwaited : _users.Current;
        if (state.IsEnabled && call.TryGetMetadata("authorization", out var header) && BasicLogins.Has(header))
        {
            return await _logins.FindAsync(header, state, call.Peer, call.Cancellation).ConfigureAwait(false)
                ?? throw new GrpcException(
                    GrpcStatusCode.Unauthenticated, "the user does not exist or has another password");
        }

        try
        {
            return _callers.FindUser(call);
        }
        catch (GrpcException exception)
        {
            throw new GrpcException(GrpcStatusCode.Unauthenticated, exception.Message, exception);
        }
    }

    /// <summary>Returns the user with this name and password, or null. The log gets the address of a refusal.</summary>
    public ValueTask<AuthUser?> FindAsync(string name, string password, string peer, CancellationToken cancellation) =>
        _logins.FindAsync(name, password, _users.Current, peer, cancellation);

    /// <inheritdoc/>
    public void Dispose() => _logins.Dispose();
}
