using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.MultiRaft.Peers;

/// <summary>Compares the recovery generations of two stores, and adopts that of another store.</summary>
internal sealed partial class PeerTable
{
    /// <inheritdoc cref="StoreOptions.MayBeReadmitted"/>
    public bool MayBeReadmitted { get; init; }

    // The store has created groups, but none of its replicas was ever active. It may have accepted a handshake.
    private bool HasNeverTakenPart => _own.Count > 0 && _own.Count == _groups.Count
        && !_own.Keys.Except(_activation.Groups).Except(_overtaken.Keys).Any();

    private string? FencingRefusalOf(Handshake other)
    {
        if (_impostor is not null)
        {
            return _impostor;
        }

        if (other.RecoveryGeneration > _recovery.Generation && MayBeReadmitted && HasNeverTakenPart)
        {
            // A founder that has lost its disk was not excluded. It joins the recovery like any other empty store.
            foreach (var group in _activation.Groups.ToArray())
            {
                _activation.Settle(group);
                Overtake(group, _recovery.Generation, other.RecoveryGeneration);
            }

            _recovery.Reopen();
            _view = null;
        }

        var refusal = _recovery.RefusalOf(_self, other);
        _view = refusal is null ? _view : null;
        return refusal;
    }

    private void Overtake(GroupId group, ulong initial, ulong generation) =>
        _overtaken[group] = Refusals.Overtaken(_self.Store, group, initial, generation, MayBeReadmitted);

    // Stores without data wait for a store to join, so they are notified at once.
    private void Hold(ulong recoveryGeneration)
    {
        var wasOpen = _recovery.IsOpen;
        _recovery.Holds(recoveryGeneration);
        if (wasOpen)
        {
            QueueUpdates();
        }
    }

    private void Join(Handshake other)
    {
        var wasOpen = _recovery.IsOpen;
        if (_recovery.Join(other) is { } record)
        {
            _log.Enqueue(record);
        }

        if (wasOpen && !_recovery.IsOpen)
        {
            QueueUpdates();
        }
    }
}
