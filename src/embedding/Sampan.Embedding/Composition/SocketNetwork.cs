using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Transport;

namespace Sampan.Composition;

/// <summary>Connects stores with TCP. The constructor opens the port.</summary>
internal sealed class SocketNetwork(PeerTransportOptions options, TimeProvider time, IPeerEvents events) : IPeerNetwork
{
    /// <summary>The sockets and their certificates.</summary>
    public PeerTransport Sockets { get; } = new(options, time, new Prng(RandomBits.Next()), events);

    /// <inheritdoc/>
    public ITransport Messages => Sockets;

    /// <inheritdoc/>
    public string Endpoint => Sockets.Endpoint.ToString();

    /// <inheritdoc/>
    public void SetPeers(IReadOnlyList<PeerAddress> peers) => Sockets.SetPeers(peers);

    /// <inheritdoc/>
    public void SetMembers(Member[] members) => Sockets.Addresses.SetMembers(members);

    /// <inheritdoc/>
    public bool IsConnected(StoreId store) => Sockets.IsConnected(store);

    /// <inheritdoc/>
    public IReadOnlyList<PeerTraffic> GetTraffic() => Sockets.GetTraffic();

    /// <inheritdoc/>
    public async Task<Handshake?> AskMembersAsync(PeerAddress peer)
    {
        // The question blocks its thread.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        _ = new MembersQuestion(options, time, Sockets.Certificates)
            .Ask(new StoreAddress(peer.Host.Trim('[', ']'), peer.Port), out var members);
        return members;
    }

    /// <inheritdoc/>
    public void Dispose() => Sockets.Dispose();
}
