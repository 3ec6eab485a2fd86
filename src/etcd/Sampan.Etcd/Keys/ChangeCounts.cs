using Sampan.Etcd.Machine.Watches;
using Sampan.Mvcc;

namespace Sampan.Etcd.Keys;

/// <summary>Counts the keys that this store has written and deleted since its start, for metrics. Any thread.</summary>
internal sealed class ChangeCounts : IRevisionObserver
{
    // Guards the fields below.
    private readonly Lock _gate = new();
    private long _puts;
    private long _deletes;

    /// <inheritdoc/>
    public void OnReset(long revision)
    {
        // The counts are those of applied changes.
    }

    /// <inheritdoc/>
    public void OnRevision(long revision, ReadOnlyMemory<KeyChange> changes)
    {
        var deletes = 0;
        foreach (var change in changes.Span)
        {
            deletes += change.Version.IsTombstone ? 1 : 0;
        }

        lock (_gate)
        {
            _puts += changes.Length - deletes;
            _deletes += deletes;
        }
    }

    /// <summary>Returns the present counts.</summary>
    public (long Puts, long Deletes) Read()
    {
        lock (_gate)
        {
            return (_puts, _deletes);
        }
    }
}
