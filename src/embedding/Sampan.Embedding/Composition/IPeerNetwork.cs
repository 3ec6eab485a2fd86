using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Transport;

namespace Sampan.Composition;

/// <summary>The connections of a store to the other stores. Any thread.</summary>
internal interface IPeerNetwork : IDisposable
{
    /// <summary>Carries the messages of the engine.</summary>
    ITransport Messages { get; }

    /// <summary>Where the store listens.</summary>
    string Endpoint { get; }

    /// <inheritdoc cref="PeerTransport.SetPeers"/>
    void SetPeers(IReadOnlyList<PeerAddress> peers);

    /// <summary>Sets the members of the cluster. Their addresses are not used for other stores.</summary>
    void SetMembers(Member[] members);

    /// <inheritdoc cref="PeerTransport.IsConnected"/>
    bool IsConnected(StoreId store);

    /// <inheritdoc cref="PeerTransport.GetTraffic"/>
    IReadOnlyList<PeerTraffic> GetTraffic();

    /// <summary>Sends the <see cref="Handshake.MembersQuestion"/>. Returns null if the store does not answer.</summary>
    Task<Handshake?> AskMembersAsync(PeerAddress peer);
}
