using Sampan.Etcd.Machine.Watches;

namespace Sampan.Etcd.Machine.Users;

/// <summary>
/// Receives the users and roles whenever they change on this store. The rules are those of
/// <see cref="IRevisionObserver"/>.
/// </summary>
internal interface IAuthObserver
{
    /// <summary>This is the current state.</summary>
    void OnChange(AuthState state);
}
