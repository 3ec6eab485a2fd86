using Sampan.Model;

namespace Sampan.Composition;

/// <summary>
/// The log of a store, in the words of its operators: those of a program with an embedded store, or of a server. Any
/// thread.
/// </summary>
internal interface IStoreLog
{
    /// <summary>What to do with a store whose data is damaged.</summary>
    string AfterDamage { get; }

    /// <summary>What to do when the process has no memory left.</summary>
    string AfterMemory { get; }

    /// <summary>Adds what operators know to a message about stores.</summary>
    string Translate(string message);

    /// <summary>Returns how operators name a store.</summary>
    string NameOf(StoreId store);

    /// <summary>A group has a leader.</summary>
    void Leader(ulong group, string leader, ulong term);

    /// <summary>This store transferred the leadership of a group.</summary>
    void HandedOver(ulong group);

    /// <summary>A warning of the store.</summary>
    void StoreWarning(string warning, Exception? cause = null);

    /// <summary>The store takes no part in a group.</summary>
    void Waiting(string reason);

    /// <summary>The store takes part in its groups.</summary>
    void Active();

    /// <summary>The disk has little space for the key-value store; null if it has enough again.</summary>
    void DiskSpace(string? warning);

    /// <summary>Data on disk is damaged.</summary>
    void Damage(string found);

    /// <summary>A connection was opened.</summary>
    void Connected(StoreId store, string address);

    /// <summary>A connection was closed.</summary>
    void Lost(StoreId store, string reason);

    /// <summary>A handshake was refused.</summary>
    void Refused(string whom, string reason);

    /// <summary>The same for a store without a group, which is refused until a change of members adds it.</summary>
    void WaitingToJoin(string whom, string reason);

    /// <summary>Further refusals were not logged.</summary>
    void Suppressed(string origin, long count);

    /// <summary>The connection of a program that is no member was closed.</summary>
    void UnknownPeer(string address, string reason);

    /// <summary>The certificates between stores have changed, or cannot be used because of this problem.</summary>
    void Certificates(string? problem);

    /// <summary>Other stores take over the leaderships and the clients of this store.</summary>
    void Diverted(string reason);

    /// <summary>The disk has recovered, or no other stores can take over anymore.</summary>
    void DiversionEnded();

    /// <summary>The store failed.</summary>
    void Failed(string reason);

    /// <summary>The exception of a worker or job, for developers.</summary>
    void Trace(string worker, Exception cause);

    /// <summary>A step of a worker was slow.</summary>
    void Slow(string worker);

    /// <summary>A step of a worker took longer than an election timeout.</summary>
    void Stalled(string worker);
}
