using System.Text;
using Sampan.Etcd.Machine.Users;

namespace Sampan.Etcd.Users;

/// <summary>
/// Finds users by the name and password in the header <c>authorization: Basic</c>. Programs can send it with each
/// request, because a correct password is remembered. Any thread.
/// </summary>
internal sealed class BasicLogins : IDisposable
{
    private const string Basic = "Basic ";

    private readonly PasswordChecks _passwords = new();
    private readonly AuditLog _audit;

    /// <summary>Creates it. The log gets the names of users whose password was refused.</summary>
    public BasicLogins(AuditLog audit) => _audit = audit;

    /// <summary>Whether the header has a name and a password.</summary>
    public static bool Has(string header) => header.StartsWith(Basic, StringComparison.OrdinalIgnoreCase);

    /// <summary>Returns the user; null if it does not exist or has another password.</summary>
    /// <param name="header">A header with a name and a password.</param>
    /// <param name="state">The users.</param>
    /// <param name="peer">The address of the client, for the log.</param>
    /// <param name="cancellation">Ends the wait.</param>
    public async ValueTask<AuthUser?> FindAsync(
        string header, AuthState state, string peer, CancellationToken cancellation)
    {
        // The text is name:password in Base64.
        var encoded = header[Basic.Length..].Trim();
        var bytes = new byte[encoded.Length];
        if (!Convert.TryFromBase64String(encoded, bytes, out var length))
        {
            return null;
        }

        var text = Encoding.UTF8.GetString(bytes.AsSpan(0, length));
        var colon = text.IndexOf(':', StringComparison.Ordinal);
        var (name, password) = colon < 0 ? (text, null) : (text[..colon], text[(colon + 1)..]);
        return await FindAsync(name, password, state, peer, cancellation).ConfigureAwait(false);
    }

    /// <summary>Returns the user with this name and password, or null.</summary>
    public async ValueTask<AuthUser?> FindAsync(
        string name, string? password, AuthState state, string peer, CancellationToken cancellation)
    {
        if (password is not null && state.Users.GetValueOrDefault(name) is { PasswordHash.IsEmpty: false } user
            && await _passwords.CheckAsync(user, password, cancellation).ConfigureAwait(false))
        {
            return user;
        }

        _audit.Refused(name, peer);
        return null;
    }

    /// <inheritdoc/>
    public void Dispose() => _passwords.Dispose();
}
