using System.Buffers.Binary;
using System.Runtime.CompilerServices;

namespace Sampan.Load.Replicas;

/// <summary>A member with a <see cref="Group{TState}"/>, as in the README, embedded in this process.</summary>
internal sealed class TypedNode(SampanStore store) : INode
{
    private static readonly string _value = new('v', 100);

    private readonly Group<Pairs> _group = store.Group<Pairs>();

    /// <inheritdoc/>
    public bool IsLeader => _group.Raft.Status.IsLeader;

    /// <summary>Starts the member with this number, from 0.</summary>
    public static async Task<INode> StartAsync(int member, int[] ports, string path) => new TypedNode(
        await SampanStore.StartAsync(
            SampanNode.OptionsOf(member, ports, path), groups => groups.AddGroup<Pairs>(1).Command<SetPair>("set")));

    /// <inheritdoc/>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public async ValueTask WriteAsync(ReadOnlyMemory<byte> pair) =>
        await _group.ProposeAsync(new SetPair(BinaryPrimitives.ReadInt64LittleEndian(pair.Span), _value));

    /// <inheritdoc/>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public async ValueTask ReadAsync(ReadOnlyMemory<byte> key)
    {
        var number = BinaryPrimitives.ReadInt64LittleEndian(key.Span);
        await _group.ReadAsync(state => state.Values.GetValueOrDefault(number));
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => store.DisposeAsync();

    private sealed class Pairs
    {
        public Dictionary<long, string> Values { get; init; } = [];
    }

    private sealed record SetPair(long Key, string Value) : ICommand<Pairs, int>
    {
        public int Apply(Pairs state, CommandContext context)
        {
            state.Values[Key] = Value;
            return state.Values.Count;
        }
    }
}
