using Sampan.Analyzers.Code;
using Sampan.Analyzers.Library;

namespace Sampan.Analyzers.Flow;

// New objects.
internal sealed partial class BlockRun
{
    private Value Create(IObjectCreationOperation creation)
    {
        var arguments = EvaluateAll(creation.Arguments);
        if (creation.Constructor is not { ContainingType: var type } constructor)
        {
            return Doubtful;
        }

        var created = new Value { Type = type, Constant = Constant.NotNull, Sources = SourcesOf(arguments) };
        if (type.IsOfDotNet())
        {
            var parts = CallLibrary(creation, constructor, Value.Unknown, arguments, instance: null).Parts;
            return (created with { Parts = parts }).From(created.Sources.IsZero ? _conditions.Doubt : 0);
        }

        // The analysis does not know the contents of a new object well enough to judge a condition about them.
        var canChange = _members.ValueOf(type).Origin == ObjectOrigin.MutableState;
        created = created.From(canChange ? _conditions.Doubt : 0);
        return created with { Parts = Construct(creation, constructor, created, arguments).Parts };
    }

    // Runs the initializers and constructors of a type and its base classes, and returns the object.
    private Value Construct(
        IOperation operation, IMethodSymbol constructor, Value self, ImmutableArray<Value> arguments)
    {
        var type = constructor.ContainingType;
        if (type.DeclaringSyntaxReferences.IsEmpty)
        {
            return self;
        }

        var body = analysis.Code.FunctionOf(constructor);
        var chained = body?.Operations.OfType<IInvocationOperation>()
            .FirstOrDefault(call => call.TargetMethod.MethodKind == MethodKind.Constructor)?.TargetMethod;
        var parameters = constructor.OriginalDefinition.Parameters.Take(arguments.Length).ToList();
        var variables = parameters.Aggregate(
            Slots.Empty, (bound, parameter) => bound.With(new Slot(parameter), arguments[parameter.Ordinal].Copy()));

        // A value that the constructor or the creating code replaces does no harm, even if it is the current time.
        self = function.AssignedMembers.Concat(body?.AssignedMembers ?? [])
            .Where(member => type.WithBases().Contains(member.ContainingType, SymbolEqualityComparer.Default))
            .Select(Slot.Member).Where(slot => self.Parts[slot] is null)
            .Aggregate(self, (value, slot) => value.With(slot, Value.Unknown));
        if (!type.IsSame(chained?.ContainingType))
        {
            self = Initialize(operation, type, self, variables);
        }

        if (constructor.IsPrimaryConstructor())
        {
            foreach (var parameter in parameters.Where(parameter => self.Parts[Slot.Member(parameter)] is null))
            {
                self = self.With(Slot.Member(parameter), arguments[parameter.Ordinal]);
            }
        }

        if (chained is null && type.BaseType?.InstanceConstructors.FirstOrDefault(next => next.Parameters.IsEmpty)
            is { } inherited)
        {
            self = Construct(operation, inherited, self, []);
        }

        return body is null ? self : RunOn(operation, body, self, variables);
    }

    private Value Initialize(IOperation operation, INamedTypeSymbol type, Value self, Slots parameters)
    {
        foreach (var member in type.GetMembers())
        {
            if (member is IFieldSymbol or IPropertySymbol && member is { IsStatic: false, IsImplicitlyDeclared: false }
                && self.Parts[Slot.Member(member)] is null && analysis.Code.FunctionOf(member) is { } initializer)
            {
                self = RunOn(operation, initializer, self, parameters);
            }
        }

        return self;
    }

    private Value RunOn(IOperation operation, Function code, Value self, Slots parameters) =>
        Continue(operation, Enter(operation, code, parameters.With(Slot.This, self)))[Slot.This] ?? self;

    private Value CreateAnonymous(IAnonymousObjectCreationOperation creation)
    {
        var created = Value.Unknown;
        foreach (var assignment in creation.Initializers.OfType<ISimpleAssignmentOperation>())
        {
            var value = Evaluate(assignment.Value);
            if (assignment.Target is IMemberReferenceOperation target)
            {
                created = created.With(Slot.Member(target.Member), value).From(value.Sources);
            }
        }

        return created;
    }

    private Value CreateTuple(ITupleOperation tuple)
    {
        var created = Value.Unknown;
        for (var i = 0; i < tuple.Elements.Length; i++)
        {
            var value = Evaluate(tuple.Elements[i]);
            created = created.With(Slot.Item(i), value).From(value.Sources);
        }

        return created;
    }

    private Value CreateCollection(ImmutableArray<IOperation> elements)
    {
        var created = new Value { Constant = Constant.NotNull }.From(elements.IsEmpty ? _conditions.Doubt : 0);
        foreach (var element in elements)
        {
            var value = element is ISpreadOperation spread ? Spread(spread) : Evaluate(element);
            var joined = created.Parts[Slot.Item(0)]?.Join(value) ?? value;
            created = created.With(Slot.Item(0), joined).From(value.Sources);
        }

        return created;
    }

    private Value Spread(ISpreadOperation spread)
    {
        var type = spread.Operand.Type;
        var sequence = type?.AllInterfaces.FirstOrDefault(contract => contract is { Name: "IEnumerable", Arity: 1 });
        var collection = TypeArguments.Convert(_members, Evaluate(spread.Operand), type, sequence);
        return ElementOf(collection, 0, spread.ElementType);
    }
}
