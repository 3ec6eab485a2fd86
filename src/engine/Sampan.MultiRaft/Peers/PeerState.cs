using Sampan.Model;

namespace Sampan.MultiRaft.Peers;

/// <summary>State of an accepted store.</summary>
/// <param name="Incarnation">The incarnation in its handshake.</param>
/// <param name="Boot">Its process run.</param>
/// <param name="IsRecorded">Whether this incarnation is durably recorded here.</param>
/// <param name="KnowsUs">Whether it has proved that it knows this store's incarnation.</param>
/// <param name="IsConnected">Whether a connection to it is open.</param>
internal readonly record struct PeerState(
    Incarnation Incarnation, BootId Boot, bool IsRecorded, bool KnowsUs, bool IsConnected)
{
    /// <summary>The address that it reported, if any.</summary>
    public string? Address { get; init; }
}
