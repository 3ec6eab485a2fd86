using Sampan.Analyzers.Code;
using Sampan.Analyzers.Flow;

namespace Sampan.Analyzers.Library;

/// <summary>
/// Follows objects through a generic method of .NET by its signature. Such a method cannot create a <c>T</c>, so each
/// <c>T</c> that it returns is one that it has received. Thus <c>state.Orders.Where(...).ToList()</c> is a new list
/// with objects of the state.
/// </summary>
internal sealed class TypeArguments(StateMembers members)
{
    private readonly Dictionary<ISymbol, Value> _received = new(SymbolEqualityComparer.Default);

    /// <summary>Notes the object and the arguments of a call, except for its delegates.</summary>
    public static TypeArguments Of(
        StateMembers members, IMethodSymbol method, Value receiver, ImmutableArray<Value> arguments)
    {
        var types = new TypeArguments(members);
        types.Receive(method.ContainingType.OriginalDefinition, method.ContainingType, receiver);
        foreach (var parameter in method.Parameters.Take(arguments.Length))
        {
            var argument = arguments[parameter.Ordinal];
            // A key from outside of a read, or a comparer, tells nothing about the elements.
            var isElement = argument.Origin != ObjectOrigin.Outside || (parameter.Ordinal == 0 && method.IsStatic);
            if (isElement && parameter.RefKind != RefKind.Out && parameter.Type.TypeKind != TypeKind.Delegate)
            {
                types.Receive(parameter.OriginalDefinition.Type, parameter.Type, argument);
            }
        }

        return types;
    }

    /// <summary>Returns the element of a collection or tuple, if anything is known about it.</summary>
    public static Value? ElementOf(StateMembers members, Value owner, int position, ITypeSymbol? type) =>
        owner.Origin switch
        {
            ObjectOrigin.State or ObjectOrigin.MutableState => members.ValueOf(type),
            ObjectOrigin.Outside => Value.Outside,
            _ => owner.Parts[Slot.Item(position)],
        };

    /// <summary>Returns a collection as one of its interfaces, such as a dictionary as a sequence of pairs.</summary>
    public static Value Convert(StateMembers members, Value value, ITypeSymbol? from, ITypeSymbol? to)
    {
        if (value.Parts.IsEmpty || from is not INamedTypeSymbol || to is not INamedTypeSymbol { IsGenericType: true }
            || from.OriginalDefinition.IsSame(to.OriginalDefinition))
        {
            return value;
        }

        var declared = from.OriginalDefinition.WithSupertypes()
            .FirstOrDefault(type => type.OriginalDefinition.IsSame(to.OriginalDefinition));
        if (declared is null)
        {
            return value;
        }

        var arguments = new TypeArguments(members);
        arguments.Receive(from.OriginalDefinition, from, value);
        return value with { Parts = value.Parts.WithoutItems().Join(arguments.Produce(declared, to).Parts) };
    }

    /// <summary>Notes an argument.</summary>
    /// <param name="declared">The type of the parameter in the generic definition.</param>
    /// <param name="actual">The type of the parameter in this call.</param>
    /// <param name="value">The argument.</param>
    public void Receive(ITypeSymbol declared, ITypeSymbol actual, Value value)
    {
        if (declared is ITypeParameterSymbol)
        {
            value = value.AsPart();
            _received[declared] = _received.TryGetValue(declared, out var earlier) ? earlier.Either(value) : value;
            return;
        }

        foreach (var (position, inner, innerActual) in Pairs(declared, actual))
        {
            if (ElementOf(members, value, position, innerActual) is { } element)
            {
                Receive(inner, innerActual, element);
            }
        }
    }

    /// <summary>Returns what the method can produce for a type.</summary>
    public Value Produce(ITypeSymbol declared, ITypeSymbol actual) => Find(declared, actual) ?? Value.Unknown;

    /// <summary>Returns the result of a call on a collection.</summary>
    public Value ResultOf(IMethodSymbol method, Value? collection)
    {
        if (method.MethodKind == MethodKind.Constructor)
        {
            return Produce(method.ContainingType.OriginalDefinition, method.ContainingType);
        }

        var result = Produce(method.OriginalDefinition.ReturnType, method.ReturnType);
        if (collection is null || !method.IsOfDotNet())
        {
            return result;
        }

        // These methods take a sequence of objects, so their signatures do not connect the elements.
        if (method is { Name: "OfType" or "Cast", TypeArguments: [var type] }
            && ElementOf(members, collection, 0, type) is { IsOfState: true })
        {
            result = result.With(Slot.Item(0), members.ValueOf(type));
        }

        if (Containers.ReturnsAlias(method))
        {
            return collection.Copy();
        }

        var canChange = collection.Origin == ObjectOrigin.MutableState || collection.Parts[Slot.Viewed] is not null;
        if (Containers.ReturnsView(method) && canChange)
        {
            return result.With(Slot.Viewed, new Value { Origin = ObjectOrigin.MutableState });
        }

        return result with { IsStateVariable = method.ReturnsByRef && collection.IsOfState };
    }

    private static IEnumerable<(int Position, ITypeSymbol Declared, ITypeSymbol Actual)> Pairs(
        ITypeSymbol declared, ITypeSymbol actual)
    {
        var actualArguments = actual.Arguments();
        return declared.Arguments().Take(actualArguments.Length)
            .Select((argument, position) => (position, argument, actualArguments[position]));
    }

    private Value? Find(ITypeSymbol declared, ITypeSymbol actual)
    {
        if (declared is ITypeParameterSymbol)
        {
            return _received.TryGetValue(declared, out var value) ? value : null;
        }

        Value? result = null;
        foreach (var (position, inner, innerActual) in Pairs(declared, actual))
        {
            if (Find(inner, innerActual) is { } part)
            {
                result = (result ?? Value.Unknown).With(Slot.Item(position), part);
            }
        }

        return result;
    }
}
