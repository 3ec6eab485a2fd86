namespace Sampan.Engine;

/// <summary>
/// Frees the memory of removed values. A block from which many were removed stays until the others have moved to new
/// blocks. The trees are read leaf by leaf, so this can run in small steps, between other changes.
/// </summary>
internal sealed class ValueMoves
{
    private readonly ValueBlocks _blocks;
    private readonly BTreeEngine[] _trees;
    private int _tree;

    // The key at which the tree continues; null if no pass has begun.
    private byte[]? _next;

    /// <summary>Creates the moves for all trees that use these blocks.</summary>
    public ValueMoves(ValueBlocks blocks, params BTreeEngine[] trees)
    {
        _blocks = blocks;
        _trees = trees;
    }

    /// <summary>Whether there is something left to do.</summary>
    public bool IsNeeded => _next is not null || _blocks.HasTooMuchSpace;

    /// <summary>Moves values of up to this many leaves, if that is needed.</summary>
    public void Run(int leavesMax)
    {
        for (; leavesMax > 0 && IsNeeded; leavesMax--)
        {
            _next = _trees[_tree].MoveValues(_next ?? []);
            if (_next is null)
            {
                _tree = (_tree + 1) % _trees.Length;
                _next = _tree > 0 ? [] : null;
            }
        }
    }
}
