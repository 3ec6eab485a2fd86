using Sampan.Mvcc;

namespace Sampan.Etcd.Machine.Watches;

/// <summary>Passes each revision to several observers, in their order.</summary>
internal sealed class RevisionObservers : IRevisionObserver
{
    private readonly IReadOnlyList<IRevisionObserver> _observers;

    /// <summary>Creates an observer that calls these.</summary>
    public RevisionObservers(params IReadOnlyList<IRevisionObserver> observers) => _observers = observers;

    /// <inheritdoc/>
    public void OnReset(long revision)
    {
        foreach (var observer in _observers)
        {
            observer.OnReset(revision);
        }
    }

    /// <inheritdoc/>
    public void OnRevision(long revision, ReadOnlyMemory<KeyChange> changes)
    {
        foreach (var observer in _observers)
        {
            observer.OnRevision(revision, changes);
        }
    }
}
