using Sampan.Base;

namespace Sampan.Engine;

/// <summary>A cursor over a tree. It stores the path from the root to a leaf as positions.</summary>
internal sealed class BTreeCursor : KvCursor
{
    // A deeper tree would need 64^16 keys, or 16^16 if its nodes are only a quarter full.
    private const int DepthMax = 16;

    private readonly IBTreeSource _source;
    private readonly Branch[] _branches = new Branch[DepthMax];
    private readonly int[] _positions = new int[DepthMax];
    private int _depth;
    private Leaf? _leaf;
    private int _position;
    private long _version;

    /// <summary>Creates a cursor that is not on a key.</summary>
    public BTreeCursor(IBTreeSource source) => _source = source;

    /// <inheritdoc/>
    public override bool IsOnKey => _leaf is not null;

    /// <inheritdoc/>
    public override ReadOnlyMemory<byte> Key => CurrentLeaf().KeyMemory(_position);

    /// <inheritdoc/>
    public override ReadOnlyMemory<byte> Value => CurrentLeaf().Value(_position, _source.Blocks);

    /// <summary>The number of leaves that searches by stamp have read; for tests.</summary>
    internal int LeavesSearched { get; private set; }

    /// <inheritdoc/>
    public override bool Seek(ReadOnlySpan<byte> key)
    {
        var node = Begin();
        while (node is Branch branch)
        {
            node = Descend(branch, branch.ChildFor(key));
        }

        _leaf = (Leaf)node;
        _position = node.LowerBound(key);
        return _position < node.Count || GoForward();
    }

    /// <inheritdoc/>
    public override bool SeekRank(long rank)
    {
        var node = Begin();
        if (rank < 0 || rank >= _source.Count)
        {
            _leaf = null;
            return false;
        }

        while (node is Branch branch)
        {
            var child = 0;
            while (rank >= branch.CountAt(child))
            {
                rank -= branch.CountAt(child);
                child++;
            }

            node = Descend(branch, child);
        }

        _leaf = (Leaf)node;
        _position = (int)rank;
        return true;
    }

    /// <inheritdoc/>
    public override bool SeekLast() => SeekRank(_source.Count - 1);

    /// <inheritdoc/>
    public override bool Next() => ++_position < CurrentLeaf().Count || GoForward();

    /// <inheritdoc/>
    public override bool Previous()
    {
        CurrentLeaf();
        return --_position >= 0 || GoBack();
    }

    /// <inheritdoc/>
    public override bool SeekStamp(ReadOnlySpan<byte> key, long stamp)
    {
        var node = Begin();
        while (node is Branch branch)
        {
            node = Descend(branch, branch.ChildFor(key));
            if (branch.NewestAt(_positions[_depth - 1]) < stamp)
            {
                return GoForward(stamp);
            }
        }

        _leaf = (Leaf)node;
        _position = node.LowerBound(key);
        return IsInLeaf(stamp) || GoForward(stamp);
    }

    /// <inheritdoc/>
    public override bool NextStamp(long stamp)
    {
        CurrentLeaf();
        _position++;
        return IsInLeaf(stamp) || GoForward(stamp);
    }

    private Node Begin()
    {
        _depth = 0;
        _version = _source.Version;
        return _source.Root;
    }

    private Leaf CurrentLeaf()
    {
        Invariant.Holds(_leaf is not null && _version == _source.Version);
        return _leaf;
    }

    private Node Descend(Branch branch, int child)
    {
        Invariant.Holds(_depth < DepthMax);
        _branches[_depth] = branch;
        _positions[_depth] = child;
        _depth++;
        return branch.Child(child);
    }

    private bool GoForward()
    {
        while (_depth > 0)
        {
            _depth--;
            var (branch, child) = (_branches[_depth], _positions[_depth] + 1);
            if (child < branch.Count)
            {
                var node = Descend(branch, child);
                while (node is Branch below)
                {
                    node = Descend(below, 0);
                }

                _leaf = (Leaf)node;
                _position = 0;
                return true;
            }
        }

        _leaf = null;
        return false;
    }

    // Continues after the current leaf or child, and enters only nodes with a stamp that is not too small.
    private bool GoForward(long stamp)
    {
        while (_depth > 0)
        {
            _depth--;
            var (branch, child) = (_branches[_depth], _positions[_depth] + 1);
            while (child < branch.Count && branch.NewestAt(child) < stamp)
            {
                child++;
            }

            if (child == branch.Count)
            {
                continue;
            }

            var node = Descend(branch, child);
            if (node is Branch below)
            {
                _branches[_depth] = below;
                _positions[_depth] = -1;
                _depth++;
                continue;
            }

            _leaf = (Leaf)node;
            _position = 0;
            if (IsInLeaf(stamp))
            {
                return true;
            }
        }

        _leaf = null;
        return false;
    }

    // Moves to the next value in the leaf with at least this stamp.
    private bool IsInLeaf(long stamp)
    {
        var leaf = CurrentLeaf();
        var blocks = _source.Blocks;
        LeavesSearched++;
        while (_position < leaf.Count && leaf.StampAt(_position, blocks) < stamp)
        {
            _position++;
        }

        return _position < leaf.Count;
    }

    private bool GoBack()
    {
        while (_depth > 0)
        {
            _depth--;
            var (branch, child) = (_branches[_depth], _positions[_depth] - 1);
            if (child >= 0)
            {
                var node = Descend(branch, child);
                while (node is Branch below)
                {
                    node = Descend(below, below.Count - 1);
                }

                _leaf = (Leaf)node;
                _position = node.Count - 1;
                return true;
            }
        }

        _leaf = null;
        return false;
    }
}
