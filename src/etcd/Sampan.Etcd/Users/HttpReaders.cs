using Microsoft.AspNetCore.Http;
using Sampan.Base;
using Sampan.Etcd.Machine.Users;
using Sampan.Grpc.Serving;

namespace Sampan.Etcd.Users;

/// <summary>
/// Decides whether a plain HTTP request may read keys. It accepts a token or a client certificate, as the API does, and
/// also a name with a password, because many programs have settings for these only. Any thread.
/// </summary>
internal sealed class HttpReaders : IDisposable
{
    private const string Bearer = "Bearer ";

    private readonly UserDirectory _users;
    private readonly ITokens _tokens;
    private readonly BasicLogins _logins;
    private readonly bool _areCertificatesUsers;

    /// <summary>Creates it for the users of a store.</summary>
    /// <param name="options">The options of the API.</param>
    /// <param name="users">The users.</param>
    /// <param name="audit">Gets the names of users whose password was refused.</param>
    /// <param name="areCertificatesUsers">Whether the common name of a client's certificate is a user.</param>
    /// <param name="time">The clock, by which tokens expire.</param>
    public HttpReaders(
        EtcdServiceOptions options, UserDirectory users, AuditLog audit, bool areCertificatesUsers, TimeProvider time)
    {
        (_users, _areCertificatesUsers) = (users, areCertificatesUsers);
        _logins = new BasicLogins(audit);
        _tokens = EtcdServices.TokensOf(options, users, time);
    }

    /// <summary>
    /// Returns the status of the response: 200 if the request may read all these keys, 401 if it needs a user, 403 if
    /// the user lacks the permission.
    /// </summary>
    public async ValueTask<int> CheckAsync(HttpContext http, KeyRange keys)
    {
        if (_users.IsAwaited)
        {
            return StatusCodes.Status503ServiceUnavailable;
        }

        var state = _users.Current;
        if (!state.IsEnabled)
        {
            return StatusCodes.Status200OK;
        }

        if (await FindAsync(http, state).ConfigureAwait(false) is not { } user)
        {
            http.Response.Headers.WWWAuthenticate = "Basic realm=\"sampan\"";
            return StatusCodes.Status401Unauthorized;
        }

        return user.IsRoot || user.Reads.Covers(keys) ? StatusCodes.Status200OK : StatusCodes.Status403Forbidden;
    }

    /// <summary>Whether the request may read all these ranges. It does not change the response.</summary>
    public async ValueTask<bool> MayReadAsync(HttpContext http, IReadOnlyList<KeyRange> ranges)
    {
        var state = _users.Current;
        if (!state.IsEnabled)
        {
            return true;
        }

        return await FindAsync(http, state).ConfigureAwait(false) is { } user
            && (user.IsRoot || ranges.All(keys => user.Reads.Covers(keys)));
    }

    /// <inheritdoc/>
    public void Dispose() => _logins.Dispose();

    private async ValueTask<AuthUser?> FindAsync(HttpContext http, AuthState state)
    {
        var given = http.Request.Headers.Authorization.ToString();
        if (BasicLogins.Has(given))
        {
            return await _logins.FindAsync(
                given, state, $"{http.Connection.RemoteIpAddress}", http.RequestAborted).ConfigureAwait(false);
        }

        if (given.Length > 0)
        {
            var token = given.StartsWith(Bearer, StringComparison.OrdinalIgnoreCase) ? given[Bearer.Length..] : given;
            return _tokens.Read(token, state) is { } caller ? state.Find(caller) : null;
        }

        return _areCertificatesUsers && http.Connection.ClientCertificate is { } certificate
            && ClientCertificate.NameOf(certificate) is { } name
                ? state.Find(new Caller(name, Caller.ByCertificate))
                : null;
    }
}
