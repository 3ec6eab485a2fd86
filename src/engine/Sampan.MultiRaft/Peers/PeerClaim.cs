namespace Sampan.MultiRaft.Peers;

/// <summary>How the incarnation in a handshake compares with the known one.</summary>
internal enum PeerClaim
{
    /// <summary>It is the committed or recorded one.</summary>
    Same = 0,

    /// <summary>It is another one, and the sender proves that it knows this store's incarnation.</summary>
    KnowsUs = 1,

    /// <summary>It is another one.</summary>
    Other = 2,

    /// <summary>
    /// It is another one, and the sender proves that a group which began on this disk has had this store with another
    /// disk.
    /// </summary>
    KnewAnotherDisk = 3,
}
