using Sampan.Etcd.Machine.Watches;
using Sampan.Mvcc;

namespace Sampan.Server.Stores;

/// <summary>
/// Notices that Sampan's own packages write etcd keys, under any root. Unlike etcd's clients, their users do not expect
/// to compact a history.
/// </summary>
internal sealed class PackageWrites : IRevisionObserver
{
    private readonly TaskCompletionSource _seen = new();

    /// <summary>Whether this process has applied such a write. Any thread.</summary>
    public bool WereSeen => _seen.Task.IsCompleted;

    /// <inheritdoc/>
    public void OnReset(long revision)
    {
    }

    /// <inheritdoc/>
    public void OnRevision(long revision, ReadOnlyMemory<KeyChange> changes)
    {
        for (var i = 0; i < changes.Length && !WereSeen; i++)
        {
            if (IsOfPackages(changes.Span[i].Version.Key.Span))
            {
                _seen.SetResult();
            }
        }
    }

    // Kubernetes has resources with these names. Alarms do not count, because the members write them too.
    private static bool IsOfPackages(ReadOnlySpan<byte> key) => key is [(byte)'/', ..]
        && !key.StartsWith("/registry/"u8)
        && (key.IndexOf("/services/"u8) > 0 || key.IndexOf("/config/"u8) > 0 || key.IndexOf("/applied/"u8) > 0
            || key.IndexOf("/locks/"u8) > 0 || key.IndexOf("/quotas/"u8) > 0 || key.IndexOf("/jobs/"u8) > 0
            || key.IndexOf("/sagas/"u8) > 0 || key.IndexOf("/consul/"u8) > 0 || key.IndexOf("/environments/"u8) > 0);
}
