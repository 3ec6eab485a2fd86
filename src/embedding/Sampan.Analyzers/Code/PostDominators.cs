using System.Numerics;

namespace Sampan.Analyzers.Code;

/// <summary>Finds where the two sides of a branch meet again. A path that can only throw does not count.</summary>
internal sealed class PostDominators
{
    // For each block, one bit for each block that lies on all its paths to the exit. Zero if it has no such path.
    private readonly BigInteger[] _onAllPaths;

    public PostDominators(ControlFlowGraph graph)
    {
        _onAllPaths = new BigInteger[graph.Blocks.Length];
        var hasChanged = true;
        while (hasChanged)
        {
            hasChanged = false;
            foreach (var block in graph.Blocks.Reverse())
            {
                var next = Compute(block);
                hasChanged |= next != _onAllPaths[block.Ordinal];
                _onAllPaths[block.Ordinal] = next;
            }
        }
    }

    public bool CanReturn(BasicBlock block) => !_onAllPaths[block.Ordinal].IsZero;

    /// <summary>Returns the first block that all paths from this one reach, or null if all of them throw.</summary>
    public int? JoinOf(BasicBlock block)
    {
        var later = _onAllPaths[block.Ordinal] & ~(BigInteger.One << block.Ordinal);
        return later.IsZero ? null : Array.IndexOf(_onAllPaths, later);
    }

    private BigInteger Compute(BasicBlock block)
    {
        var own = BigInteger.One << block.Ordinal;
        if (block.Kind == BasicBlockKind.Exit)
        {
            return own;
        }

        var successors = new[] { block.FallThroughSuccessor?.Destination, block.ConditionalSuccessor?.Destination }
            .OfType<BasicBlock>().Where(CanReturn).Select(next => _onAllPaths[next.Ordinal]).ToList();
        return successors.Count == 0 ? BigInteger.Zero : own | successors.Aggregate((left, right) => left & right);
    }
}
