using Sampan.Etcd.Machine.Watches;
using Sampan.Mvcc;
using Sampan.Queue.Hosting;

namespace Sampan.Server.Queue;

/// <summary>
/// Tells the queue when the cluster was restored or recovered. The revision of the etcd keys then continued at the time
/// in microseconds, and a million writes add only a second to it.
/// </summary>
internal sealed class RestoreTime(OffsetSkip skips) : IRevisionObserver
{
    /// <inheritdoc/>
    public void OnReset(long revision) => skips.RestoredMs = revision / TimeSpan.MicrosecondsPerMillisecond;

    /// <inheritdoc/>
    public void OnRevision(long revision, ReadOnlyMemory<KeyChange> changes)
    {
    }
}
