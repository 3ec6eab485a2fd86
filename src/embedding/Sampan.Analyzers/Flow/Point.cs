namespace Sampan.Analyzers.Flow;

/// <summary>All that is known at a point of a function.</summary>
internal sealed record Point(PathState State, Slots Variables)
{
    public Point Join(Point? other) =>
        other is null ? this : new Point(other.State.Join(State), other.Variables.Join(Variables));
}
