using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.MultiRaft.Peers;

/// <summary>
/// The recovery generation of this store and the incarnation that started it (docs/internals/identity.md). Stores with
/// different values exchange only handshakes.
/// </summary>
/// <remarks>
/// <para>
/// Why nothing of an excluded majority returns (I-36). 1. Only a recovery raises a generation, by a record that becomes
/// durable before, or together with, the configurations that the recovery writes. 2. A store with a replica that has
/// taken part in its group keeps its generation. No connection opens between different generations, so no vote, entry
/// or snapshot passes. 3. A store without a replica contradicts no other store. It adopts the generation of the first
/// store that has one, by a record. Until then it creates no replica (<see cref="PeerView.MayCreate"/>), and records
/// reach the disk in order. Only facts on an open connection count: a handshake alone may be of a fenced store, which
/// refuses all others. A group that is then created on such a store with its first configuration takes no part: with
/// other empty stores it would be a second majority. 4. Two recoveries on different stores reach the same generation,
/// so the incarnation is compared, too.
/// </para>
/// <para>
/// A store that receives a higher generation is fenced until its process ends, because clients that know its address
/// must not be served by both sides. It is not permanent, so that an operator can undo a mistaken recovery by stopping
/// the store on which it was done.
/// </para>
/// </remarks>
internal sealed class RecoveryState
{
    private ulong _generation;
    private Incarnation _by;

    /// <summary>Reads the newest record. A store without one was never recovered.</summary>
    public RecoveryState(IReadOnlyList<StoreRecord> records)
    {
        foreach (var record in records)
        {
            if (record.Kind == StoreRecordKind.RecoveryGeneration)
            {
                (_generation, _by) = (record.RecoveryGeneration, record.Incarnation);
            }
        }
    }

    /// <summary>The recovery generation.</summary>
    public ulong Generation => _generation;

    /// <summary>Whether it may still adopt the generation of another store.</summary>
    public bool IsOpen { get; private set; } = true;

    /// <summary>Why the store is fenced; null if it is not.</summary>
    public string? Fenced { get; private set; }

    /// <summary>Reports a local replica whose configuration has this generation.</summary>
    public void Holds(ulong generation)
    {
        IsOpen = false;
        if (generation > _generation)
        {
            (_generation, _by) = (generation, Incarnation.Unbound);
        }
    }

    /// <summary>Lets a store adopt a generation, although it has replicas. They must never have taken part.</summary>
    public void Reopen() => IsOpen = true;

    /// <summary>Adds the recovery facts to a handshake.</summary>
    public Handshake Sign(Handshake self) => self with
    {
        RecoveryGeneration = _generation,
        RecoveredBy = _by,
        HoldsNothing = IsOpen,
    };

    /// <summary>
    /// Why another store of this cluster is refused; null if it is not. After a higher generation, all stores are
    /// refused.
    /// </summary>
    public string? RefusalOf(Handshake self, Handshake other)
    {
        if (Fenced is not null)
        {
            return Fenced;
        }

        if (IsSame(other)
            || (IsOpen && other.RecoveryGeneration > _generation)
            || (other.HoldsNothing && other.RecoveryGeneration < _generation))
        {
            return null;
        }

        var signed = Sign(self);
        if (other.RecoveryGeneration > _generation)
        {
            Fenced ??= Refusals.Fenced(signed, other);
        }

        return other.RecoveryGeneration == _generation
            ? Refusals.RecoveredApart(signed, other)
            : Refusals.Generation(signed, other);
    }

    /// <summary>
    /// Processes facts on an open connection: a store without data adopts the generation of a store with data. Returns
    /// the record to write if the generation changed.
    /// </summary>
    public StoreRecord? Join(Handshake other)
    {
        var isHigher = other.RecoveryGeneration > _generation;
        if (!IsOpen || other.HoldsNothing || !(isHigher || IsSame(other)))
        {
            return null;
        }

        IsOpen = false;
        if (!isHigher)
        {
            return null;
        }

        (_generation, _by) = (other.RecoveryGeneration, other.RecoveredBy);
        return new StoreRecord
        {
            Kind = StoreRecordKind.RecoveryGeneration,
            RecoveryGeneration = _generation,
            Incarnation = _by,
        };
    }

    private bool IsSame(Handshake other) => other.RecoveryGeneration == _generation && other.RecoveredBy == _by;
}
