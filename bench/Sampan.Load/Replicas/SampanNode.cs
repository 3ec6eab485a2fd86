using System.Globalization;
using System.Runtime.CompilerServices;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Load.Replicas;

/// <summary>A member of Sampan, embedded in this process.</summary>
internal sealed class SampanNode : INode
{
    private readonly SampanStore _store;
    private readonly IRaftGroup _group;

    private SampanNode(SampanStore store, IRaftGroup group)
    {
        _store = store;
        _group = group;
    }

    /// <inheritdoc/>
    public bool IsLeader => _group.Status.IsLeader;

    /// <summary>Returns the settings of the member with this number, from 0.</summary>
    public static SampanOptions OptionsOf(int member, int[] ports, string path)
    {
        var options = new SampanOptions { Store = (ulong)member + 1, DataPath = path };
        for (var i = 0; i < ports.Length; i++)
        {
            options.Stores.Add((ulong)i + 1, string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{ports[i]}"));
            options.Founders.Add((ulong)i + 1);
        }

        options.RequestTimeout = TimeSpan.FromSeconds(30);
        return options;
    }

    /// <summary>Starts the member with this number, from 0.</summary>
    public static async Task<INode> StartAsync(int member, int[] ports, string path)
    {
        var options = OptionsOf(member, ports, path);
        var store = await SampanStore.StartAsync(options, groups => groups.AddGroup(1, new PairMap.Factory()));
        return store.Raft.TryGet(new GroupId(1), out var group)
            ? new SampanNode(store, group)
            : throw new InvalidOperationException("group 1 is missing");
    }

    /// <inheritdoc/>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public async ValueTask WriteAsync(ReadOnlyMemory<byte> pair) =>
        await _group.ProposeAsync(pair, CancellationToken.None);

    /// <inheritdoc/>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public async ValueTask ReadAsync(ReadOnlyMemory<byte> key) =>
        await _group.ReadAsync(key, ReadConsistency.Linearizable, CancellationToken.None);

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _store.DisposeAsync();
}
