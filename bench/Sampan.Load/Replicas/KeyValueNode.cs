using System.Runtime.CompilerServices;
using Sampan.Placement;

namespace Sampan.Load.Replicas;

/// <summary>A member of the key-value store with one region, embedded in this process.</summary>
internal sealed class KeyValueNode(SampanStore store) : INode
{
    private readonly KeyValueStore _keys = store.KeyValues();

    /// <inheritdoc/>
    public int ValueBytes => 256;

    /// <inheritdoc/>
    public bool IsLeader =>
        store.Raft.TryGet(RegionNumber.ToGroup(RegionNumber.First), out var region) && region.Status.IsLeader;

    /// <summary>Starts the member with this number, from 0.</summary>
    public static async Task<INode> StartAsync(int member, int[] ports, string path)
    {
        var placement = new PlacementOptions { SplitRequests = long.MaxValue, SplitBytes = 1L << 40 };
        var node = new KeyValueNode(await SampanStore.StartAsync(
            SampanNode.OptionsOf(member, ports, path),
            groups => groups.AddKeyValues(keys => keys.Placement = placement)));
        await node._keys.PutAsync("first", "put");
        return node;
    }

    /// <inheritdoc/>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public async ValueTask WriteAsync(ReadOnlyMemory<byte> pair) =>
        await _keys.PutAsync(pair[..^ValueBytes], pair[^ValueBytes..]);

    /// <inheritdoc/>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public async ValueTask ReadAsync(ReadOnlyMemory<byte> key) => await _keys.GetAsync(key);

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => store.DisposeAsync();
}
