using System.Security.Cryptography;
using Sampan.Etcd.Machine.Users;

namespace Sampan.Etcd.Users;

/// <summary>The users and roles as this store's state machine has them. Any thread can read them.</summary>
internal sealed class UserDirectory : IAuthObserver
{
    private const int TokenKeyBytes = 32;

    private static readonly AuthState _closed = AuthState.Restore(isEnabled: true, revision: 1, NewTokenKey(), [], []);

    private readonly ReadOnlyMemory<byte> _unknownKey = NewTokenKey();
    private volatile AuthState _current = AuthState.Empty;

    /// <summary>The current users and roles. While they are awaited, requests need a user, and none exists.</summary>
    public AuthState Current => _current is { IsEnabled: false } && IsRequired ? _closed : _current;

    /// <summary>
    /// Whether the settings of this member require users, even before the cluster has enabled them. Set it before the
    /// first request.
    /// </summary>
    public bool IsRequired { get; set; }

    /// <summary>Whether users are required, but this member's state does not have them yet.</summary>
    public bool IsAwaited => IsRequired && !_current.IsEnabled;

    /// <summary>When the tokens of these users were last used at this member.</summary>
    internal TokenUses TokenUses { get; } = new();

    /// <summary>The users and roles of the state machine, whatever the settings require.</summary>
    internal AuthState Stored => _current;

    /// <summary>
    /// Whether no key signs tokens yet, although requests need a user: the cluster was restored from a snapshot file.
    /// </summary>
    public bool NeedsTokenKey => LacksTokenKey(_current);

    /// <summary>Returns a new key that signs tokens.</summary>
    public static byte[] NewTokenKey() => RandomNumberGenerator.GetBytes(TokenKeyBytes);

    /// <summary>Whether a state, which may no longer be the current one, has no key that members share.</summary>
    internal bool LacksTokenKey(AuthState state) => state.TokenKey.Equals(_unknownKey);

    /// <summary>
    /// Takes the state after a change. Everyone could sign tokens with an empty key, so a random one replaces it here,
    /// and no token is valid.
    /// </summary>
    public void OnChange(AuthState state) =>
        _current = state.IsEnabled && state.TokenKey.IsEmpty ? state.WithTokenKey(_unknownKey) : state;
}
