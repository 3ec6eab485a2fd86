using System.Security.Cryptography;
using System.Text;
using Sampan.Model;

namespace Sampan.Server.Options;

/// <summary>An initial member of a cluster. Its ID is a hash of its peer URL and the cluster's token.</summary>
internal sealed record ClusterMember
{
    /// <summary>The name of the member.</summary>
    public required string Name { get; init; }

    /// <summary>The URL at which other members connect to it.</summary>
    public required Uri PeerUrl { get; init; }

    /// <summary>The ID of the member: of its store and of its replicas.</summary>
    public required ulong Id { get; init; }

    /// <summary>Creates a member and computes its ID.</summary>
    public static ClusterMember Of(string name, Uri peerUrl, string token) =>
        new() { Name = name, PeerUrl = peerUrl, Id = IdOf(peerUrl, token) };

    /// <summary>
    /// The ID of a member with this URL in the cluster with this token. It does not depend on the scheme, so a cluster
    /// can introduce TLS.
    /// </summary>
    public static ulong IdOf(Uri peerUrl, string token) => Hash($"http://{peerUrl.Authority}\n{token}");

    /// <summary>The ID of the cluster with these initial members.</summary>
    public static ulong ClusterIdOf(IEnumerable<ClusterMember> members) =>
        Hash(string.Join('\n', members.Select(member => member.Id).Order()));

    /// <summary>Whether another member has the same host and port.</summary>
    internal bool HasAddressOf(ClusterMember other) => StoreAddress.Of(PeerUrl) == StoreAddress.Of(other.PeerUrl);

    /// <inheritdoc/>
    public override string ToString() => $"{Name}={Text(PeerUrl)}";

    /// <summary>The URL as etcd writes it: without a slash at the end.</summary>
    public static string Text(Uri url) => $"{url.Scheme}://{url.Authority}";

    private static ulong Hash(string text)
    {
        var hash = SHA256.HashData(Encoding.UTF8.GetBytes(text));
        var id = System.Buffers.Binary.BinaryPrimitives.ReadUInt64BigEndian(hash);
        return id == 0 ? 1 : id;
    }
}
