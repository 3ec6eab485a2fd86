namespace Sampan.Analyzers.Flow;

/// <summary>Joins the paths that arrive at a block.</summary>
internal sealed class BlockStart(int block, Point first)
{
    private readonly Dictionary<(int Block, bool IsChanged), int> _doubtEnds = [];

    public Point Point { get; private set; } = first;

    /// <summary>Adds the paths from another block, and returns whether they tell anything new.</summary>
    public bool MaybeAdd((int Block, bool IsChanged) from, Point point)
    {
        _doubtEnds.TryGetValue(from, out var earlier);
        _doubtEnds[from] = Math.Max(earlier, point.State.DoubtEnd);

        var known = Point;
        var joined = point.Join(known);
        Point = joined with { State = joined.State with { DoubtEnd = DoubtEnd() } };
        return Point != known;
    }

    // One certain path from above is enough to reach a block. But a loop that searches for an element may always find
    // it, so a doubt that returns to the start of a loop extends to the code after that loop.
    private int DoubtEnd()
    {
        var isCertain = _doubtEnds.Any(edge => edge.Key.Block < block && edge.Value == 0);
        return _doubtEnds.Where(edge => !isCertain || edge.Key.Block >= block).Select(edge => edge.Value)
            .DefaultIfEmpty().Max();
    }
}
