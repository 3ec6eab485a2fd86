using Sampan.Etcd.Machine.Watches;

namespace Sampan.Etcd.Machine.Maintenance;

/// <summary>
/// Receives the hashes that members report, in the order of the log. The rules are those of
/// <see cref="IRevisionObserver"/>.
/// </summary>
internal interface IHashObserver
{
    /// <summary>A member has reported the hash of its keys.</summary>
    void OnReport(HashReport report);
}
