using Sampan.Engine;
using Sampan.Regions.Machine.State;
using Sampan.Regions.Protocol;

namespace Sampan.Regions.Machine.Reads;

/// <summary>
/// The stored values of the keys of one query. Those in memory are read at once, and the others can be read from the
/// disk at the same time. Keys behind a full page are not read.
/// </summary>
internal sealed class KeyReads(IStorageView view, RegionKeys prefix, ReadOnlyMemory<byte>[] keys)
{
    // Empty for an absent key, because a stored value has a header. Each read from the disk writes its own element.
    private readonly ReadOnlyMemory<byte>[] _values = new ReadOnlyMemory<byte>[keys.Length];
    private int _planned;

    /// <summary>The keys.</summary>
    public ReadOnlyMemory<byte>[] Keys => keys;

    /// <inheritdoc cref="MultiRaft.Abstractions.IDividedAnswer.PlanReads"/>
    public IReadOnlyList<Action> Plan(int readsMax)
    {
        var (reads, bytes) = (new List<Action>(), 0L);
        foreach (var value in _values.AsSpan(0, _planned))
        {
            bytes += value.Length;
        }

        for (; _planned < keys.Length && reads.Count < readsMax && bytes < RegionLimits.PageBytes; _planned++)
        {
            if (view.TryReadFromMemory(prefix.Key(keys[_planned].Span), out _values[_planned]) is null)
            {
                reads.Add(ReadFromDisk(_planned));
            }

            bytes += _values[_planned].Length;
        }

        return reads;
    }

    /// <summary>Returns the stored value of a key; empty if there is none. Without a plan, it uses the disk.</summary>
    public ReadOnlyMemory<byte> Read(int position) => position < _planned ? _values[position]
        : view.TryRead(prefix.Key(keys[position].Span), out var value) ? value
        : default;

    private Action ReadFromDisk(int position) =>
        () => view.TryRead(prefix.Key(keys[position].Span), out _values[position]);
}
