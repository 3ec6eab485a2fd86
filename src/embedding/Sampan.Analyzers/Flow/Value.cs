using System.Numerics;
using Sampan.Analyzers.Code;

namespace Sampan.Analyzers.Flow;

/// <summary>What the analysis knows about the value of an expression.</summary>
internal sealed record Value
{
    // A loop can put an object into a new one any number of times, so the analysis would not end without a limit.
    private const int DepthMax = 4;

    public static Value Unknown { get; } = new();

    public static Value Outside { get; } = new() { Origin = ObjectOrigin.Outside };

    public ObjectOrigin Origin { get; init; }

    /// <summary>The members from which the value was computed; see <see cref="Conditions"/>.</summary>
    public BigInteger Sources { get; init; }

    public Constant Constant { get; init; }

    /// <summary>The exact type of an object, if the analysis has seen its creation.</summary>
    public INamedTypeSymbol? Type { get; init; }

    public Closure? Closure { get; init; }

    /// <summary>Whether this is a variable inside the state, and not a copy of its value.</summary>
    public bool IsStateVariable { get; init; }

    /// <summary>The members or elements of an object whose origin is unknown.</summary>
    public Slots Parts { get; init; } = Slots.Empty;

    public bool IsOfState => Origin is ObjectOrigin.State or ObjectOrigin.MutableState;

    /// <summary>Whether commands can change this object or one that it contains.</summary>
    public bool IsLive => Origin == ObjectOrigin.MutableState || Parts.Values.Any(part => part.IsLive);

    /// <summary>How deeply objects are nested in this value.</summary>
    public int Depth => 1 + Math.Max(Parts.Depth, Closure?.Captured.Depth ?? 0);

    public Value From(BigInteger sources) =>
        (Sources | sources) == Sources ? this : this with { Sources = Sources | sources };

    public Value Copy() => IsStateVariable ? this with { IsStateVariable = false } : this;

    /// <summary>Returns the value as a part of an object, where other code can change it unseen.</summary>
    public Value AsPart() => Depth > DepthMax ? Unknown : this with { Constant = default, IsStateVariable = false };

    public Value With(Slot slot, Value part) => this with { Parts = Parts.With(slot, part.AsPart()) };

    /// <summary>Returns what is true of both values. A null adds no doubt, because code cannot change it.</summary>
    public Value Join(Value other)
    {
        if (Equals(other))
        {
            return this;
        }

        var sources = Sources | other.Sources;
        var constant = Constant.Join(other.Constant);
        if (Constant.IsNull == true || other.Constant.IsNull == true)
        {
            return (Constant.IsNull == true ? other : this) with { Sources = sources, Constant = constant };
        }

        return new Value
        {
            Origin = JoinOrigins(other),
            Sources = sources,
            Constant = constant,
            Type = Type.IsSame(other.Type) ? Type : null,
            Closure = Equals(Closure, other.Closure) ? Closure : null,
            IsStateVariable = IsStateVariable && other.IsStateVariable,
            Parts = Parts.Join(other.Parts),
        };
    }

    /// <summary>Like <see cref="Join"/>, but the result is part of the state if one of the values is.</summary>
    public Value Either(Value other)
    {
        var joined = Join(other);
        return IsOfState == other.IsOfState ? joined : joined with { Origin = IsOfState ? Origin : other.Origin };
    }

    private ObjectOrigin JoinOrigins(Value other)
    {
        if (Origin == other.Origin)
        {
            return Origin;
        }

        return IsOfState && other.IsOfState ? ObjectOrigin.State : ObjectOrigin.Unknown;
    }
}
