using Sampan.Base;

namespace Sampan.Engine;

/// <summary>Read operations on a tree, for the engine and for views.</summary>
internal static class BTree
{
    /// <summary>Finds the value of a key.</summary>
    public static bool TryGet(IBTreeSource source, ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value)
    {
        var node = source.Root;
        while (node is Branch branch)
        {
            node = branch.Child(branch.ChildFor(key));
        }

        var leaf = (Leaf)node;
        var position = leaf.LowerBound(key);
        var isFound = leaf.IsAt(position, key);
        value = isFound ? leaf.Value(position, source.Blocks) : default;
        return isFound;
    }

    /// <summary>Returns the number of keys in a range.</summary>
    public static long CountOf(Node root, long count, in KeyRange range)
    {
        if (range.IsEmpty)
        {
            return 0;
        }

        var end = range.IsUnbounded ? count : RankOf(root, range.End.Span);
        return end - RankOf(root, range.Start.Span);
    }

    /// <summary>Returns the number of keys before this one.</summary>
    public static long RankOf(Node root, ReadOnlySpan<byte> key)
    {
        var rank = 0L;
        var node = root;
        while (node is Branch branch)
        {
            var child = branch.ChildFor(key);
            for (var i = 0; i < child; i++)
            {
                rank += branch.CountAt(i);
            }

            node = branch.Child(child);
        }

        return rank + node.LowerBound(key);
    }

    /// <summary>
    /// Asserts the structure: keys are ascending and within their limits, counts and stamps are correct, all leaves
    /// have the same depth, and no node except the root is too empty. Returns the depth. For tests.
    /// </summary>
    public static int Validate(Node node, byte[][] blocks, byte[]? low, byte[]? high, bool isRoot)
    {
        Invariant.Holds(isRoot || node.Count >= Node.CountMin);
        (node as Leaf)?.Validate();
        var branch = node as Branch;
        var depth = 0;
        for (var i = 0; i < node.Count; i++)
        {
            if (branch is null || i > 0)
            {
                Invariant.Holds(low is null || node.Key(i).SequenceCompareTo(low) >= 0);
                Invariant.Holds(high is null || node.Key(i).SequenceCompareTo(high) < 0);
            }

            Invariant.Holds(i < (branch is null ? 1 : 2) || node.Key(i - 1).SequenceCompareTo(node.Key(i)) < 0);
            if (branch is not null)
            {
                var below = Validate(
                    branch.Child(i),
                    blocks,
                    i > 0 ? branch.Divider(i) : low,
                    i + 1 < branch.Count ? branch.Divider(i + 1) : high,
                    isRoot: false);
                Invariant.Holds(depth == 0 || depth == below + 1);
                Invariant.Holds(branch.CountAt(i) == branch.Child(i).Total());
                Invariant.Holds(branch.NewestAt(i) >= branch.Child(i).Newest(blocks));
                depth = below + 1;
            }
        }

        return depth;
    }
}
