using System.Numerics;

namespace Sampan.Analyzers.Flow;

/// <summary>What has happened on the paths to a point of a command. The default is the start of the command.</summary>
/// <param name="Change">The first change of the state, if there was one.</param>
/// <param name="Checks">One bit for each entry of <see cref="Conditions"/> that the paths have passed.</param>
/// <param name="DoubtEnd">
/// Zero, or the paths have taken a branch that may be impossible. It is then the block at which the two sides of that
/// branch meet again.
/// </param>
internal readonly record struct PathState(SyntaxNode? Change, BigInteger Checks, int DoubtEnd)
{
    public const int Never = int.MaxValue;

    public bool IsChanged => Change is not null;

    public bool IsInDoubt => DoubtEnd != 0;

    /// <summary>Returns this state for another function, whose blocks have other numbers.</summary>
    public PathState ForOtherFunction() => IsInDoubt ? this with { DoubtEnd = Never } : this;

    /// <summary>Returns the state of both paths. One certain path is enough to reach a block.</summary>
    public PathState Join(PathState other) =>
        new(Change, Checks | other.Checks, IsInDoubt && other.IsInDoubt ? Math.Max(DoubtEnd, other.DoubtEnd) : 0);
}
