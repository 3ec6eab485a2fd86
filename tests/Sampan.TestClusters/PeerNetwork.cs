using System.Collections.Concurrent;
using Sampan.TestSupport.Network;

namespace Sampan.TestClusters;

/// <summary>
/// The network between the members of a <see cref="MemberCluster"/>. A partition keeps connections open and delivers
/// their bytes when it heals, as TCP does. Clients still reach all members.
/// </summary>
public sealed class PeerNetwork : IAsyncDisposable
{
    // A handshake has the IDs of the cluster and of its sender near its beginning, and those of other members later.
    private const int SenderEndBytes = 64;

    private readonly List<Link> _links = [];
    private readonly ConcurrentDictionary<int, ulong> _ids = [];

    /// <summary>Returns the delay in each direction between two members that were identified.</summary>
    public Func<int, int, TimeSpan> Distance { get; init; } = (_, _) => TimeSpan.Zero;

    /// <summary>Adds the next member. Returns the URL at which its peers reach it.</summary>
    public string Add(string listenUrl)
    {
        var member = _links.Count;
        _links.Add(new Link(new Uri(listenUrl))
        {
            DelayOf = greeting => _ids.Where(one => IsFrom(greeting, one.Key))
                .Select(one => Distance(one.Key, member)).FirstOrDefault(),
        });
        return _links[^1].Address;
    }

    /// <summary>Reads the IDs of running members, by which the network recognizes their connections.</summary>
    public Task IdentifyAsync(MemberCluster cluster, params int[] members) =>
        Task.WhenAll(members.Select(async one => _ids[one] = (await cluster.StatusAsync(one)).Header.MemberId));

    /// <summary>Separates one member from these others, in both directions.</summary>
    public async Task SeparateAsync(MemberCluster cluster, int member, params int[] others)
    {
        await IdentifyAsync(cluster, [member, .. others]);
        _links[member].Hold(greeting => others.Any(other => IsFrom(greeting, other)));
        Array.ForEach(others, other => _links[other].Hold(greeting => IsFrom(greeting, member)));
    }

    /// <summary>Ends the partition.</summary>
    public void Heal() => _links.ForEach(link => link.Hold(_ => false));

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        foreach (var link in _links)
        {
            await link.DisposeAsync();
        }
    }

    private bool IsFrom(byte[] greeting, int sender) =>
        greeting.AsSpan().IndexOf(BitConverter.GetBytes(_ids[sender])) is >= 0 and < SenderEndBytes;
}
