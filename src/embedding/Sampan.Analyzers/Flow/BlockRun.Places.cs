using System.Numerics;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Sampan.Analyzers.Code;
using Sampan.Analyzers.Library;

namespace Sampan.Analyzers.Flow;

// Reads and assignments of variables, members and elements.
internal sealed partial class BlockRun
{
    // Such a member only holds a value. Another assembly shows no bodies, so its setter or its attribute must tell.
    private static bool IsStorage(IPropertySymbol property) =>
        property is { IsIndexer: false, ReturnsByRef: false }
        && !property.IsOfDotNet()
        && (property.SetMethod is not null || property.Locations.Any(location => location.IsInSource)
            || property.GetMethod?.GetAttributes()
                .Any(attribute => attribute.AttributeClass is { Name: "CompilerGeneratedAttribute" }) == true);

    private static string NameOf(IOperation operation)
    {
        var text = operation.Syntax is InvocationExpressionSyntax call ? call.Expression : operation.Syntax;
        var lines = text.ToString().Split('\n');
        return $"'{string.Concat(lines.Select(line => line.Trim()))}'";
    }

    private Place Resolve(IOperation reference)
    {
        // The graph keeps the target of an assignment in a temporary variable if the value has branches.
        if (reference is IFlowCaptureReferenceOperation capture && function.Captured(capture.Id) is { } captured)
        {
            return Resolve(captured);
        }

        if (reference is IDeclarationExpressionOperation declaration)
        {
            return Resolve(declaration.Expression);
        }

        var place = new Place(reference, Value.Unknown, []);
        var isStatic = reference is IMemberReferenceOperation { Instance: null } member && !member.Member.IsOfDotNet();
        var owner = isStatic ? Value.Outside : Evaluate(place.Instance);
        return reference switch
        {
            IPropertyReferenceOperation property => new Place(reference, owner, EvaluateAll(property.Arguments)),
            IArrayElementReferenceOperation element => new(reference, owner, [.. element.Indices.Select(Evaluate)]),
            IImplicitIndexerReferenceOperation element => new Place(reference, owner, [Evaluate(element.Argument)]),
            IInvocationOperation => new Place(reference, Evaluate(reference), []),
            _ => place with { Owner = owner },
        };
    }

    private Value Read(Place place) => place.Reference switch
    {
        ILocalReferenceOperation local => ReadVariable(local.Local),
        IParameterReferenceOperation parameter => ReadVariable(parameter.Parameter),
        IFieldReferenceOperation field => ReadField(place, field.Field),
        IPropertyReferenceOperation property => ReadProperty(place, property.Property),
        IArrayElementReferenceOperation or IImplicitIndexerReferenceOperation => ReadElement(place),
        IInvocationOperation => place.Owner,
        _ => Doubtful,
    };

    private Value ReadVariable(ISymbol variable)
    {
        if (_variables[new Slot(variable)] is { } value)
        {
            return function.IsAssignedByOthers(variable) ? Doubtful : value;
        }

        if (variable is IParameterSymbol parameter && parameter.ContainingSymbol.IsPrimaryConstructor())
        {
            return ReadMember(Self, parameter, parameter.Type);
        }

        return analysis.IsOutside(variable) ? Value.Outside : Doubtful;
    }

    private Value ReadField(Place place, IFieldSymbol field)
    {
        if (field is { IsStatic: true, IsReadOnly: true } && ReadConstant(place, field, field.Type) is { } constant)
        {
            return constant;
        }

        var value = ReadMember(place.Owner, field, field.Type);
        return value with { IsStateVariable = place.IsInState && !field.IsReadOnly && IsStored(field) };
    }

    private Value ReadProperty(Place place, IPropertySymbol property)
    {
        if (property.GetMethod is not { } getter)
        {
            return Doubtful;
        }

        if (!IsStorage(property) || HasCode(getter, place.Owner, place.Instance))
        {
            return Call(place.Reference, getter, place.Owner, place.Indexes, place.Instance);
        }

        var isConstant = property is { IsStatic: true, SetMethod: null };
        return (isConstant ? ReadConstant(place, property, property.Type) : null)
            ?? ReadMember(place.Owner, property, property.Type);
    }

    // A static value, such as the time of the start, differs between processes. An object may be only a logger.
    private Value? ReadConstant(Place place, ISymbol member, ITypeSymbol type)
    {
        var isValue = type.IsValueType || type.TypeKind == TypeKind.Delegate
            || type.SpecialType == SpecialType.System_String;
        if (!isValue || analysis.Code.FunctionOf(member) is not { } initializer)
        {
            return null;
        }

        var end = Continue(place.Reference, Enter(place.Reference, initializer, Slots.Empty));
        return (end[Slot.Result] ?? Value.Unknown).From(_conditions.SourceOf(Slot.Member(member)));
    }

    private bool IsStored(ISymbol member) => _members.IsStored((member as IFieldSymbol)?.AssociatedSymbol ?? member);

    private Value ReadMember(Value owner, ISymbol member, ITypeSymbol type)
    {
        var slot = Slot.Member(member);
        if (owner.Parts[slot] is { } part)
        {
            // The constant with which a new object starts can decide a condition.
            return part.Sources.IsZero && !part.IsOfState ? part.From(_conditions.Doubt) : part;
        }

        var sources = owner.Sources | _conditions.SourceOf(slot);
        if (owner.IsOfState)
        {
            return IsStored(member) ? _members.ValueOf(type).From(sources) : Doubtful;
        }

        return (owner.Origin == ObjectOrigin.Outside ? Value.Outside : Value.Unknown).From(sources);
    }

    private Value ReadElement(Place place)
    {
        var type = place.Reference.Type;
        var sources = place.Owner.Sources | SourcesOf(place.Indexes);
        var isList = place.Instance?.Type is IArrayTypeSymbol || place.Instance?.Type?.IsOfDotNet() == true;
        // A range makes a copy, whose type is not that of an element.
        if (!isList || !type.IsSame(place.Instance?.Type.Arguments().FirstOrDefault()))
        {
            return Value.Unknown.From(sources);
        }

        return ElementOf(place.Owner, 0, type).From(sources) with { IsStateVariable = place.Owner.IsOfState };
    }

    private Value ElementOf(Value owner, int position, ITypeSymbol? type) =>
        (TypeArguments.ElementOf(_members, owner, position, type) ?? Value.Unknown).From(owner.Sources);

    private Value Assign(ISimpleAssignmentOperation assignment)
    {
        var place = Resolve(assignment.Target);
        var value = Evaluate(assignment.Value);
        if (assignment.IsRef && place.Reference.Variable() is { } reference)
        {
            _variables = _variables.With(new Slot(reference), value);
            return value;
        }

        var startsLoop = assignment.Syntax.Parent is VariableDeclarationSyntax { Parent: ForStatementSyntax }
            or ForStatementSyntax;
        if (startsLoop && place.Reference.Variable() is { } counter)
        {
            value = BeginLoop(new Slot(counter), value);
        }

        Write(place, value.Copy());
        if (place is { IsInState: true, Indexes.IsEmpty: true, Reference: IMemberReferenceOperation target })
        {
            var member = _conditions.SourceOf(Slot.Member(target.Member));
            _state = _conditions.AfterAssignment(_state, place.Owner.Sources | member, value);
        }

        return value.Copy();
    }

    private Value Update(IOperation update, IOperation target, IMethodSymbol? method)
    {
        var place = Resolve(target);
        var old = Read(place);
        ImmutableArray<Value> operand = update is IAssignmentOperation assignment ? [Evaluate(assignment.Value)] : [];
        if (method is { IsStatic: false })
        {
            return Call(update, method, old, operand);
        }

        var value = method is not null && analysis.Code.FunctionOf(method) is not null
            ? Call(update, method, Value.Unknown, [old.Copy(), .. operand])
            : Value.Unknown.From(old.Sources | SourcesOf(operand));
        Write(place, value);
        return value;
    }

    private Value Deconstruct(IOperation target, Value value)
    {
        if (target is IDeclarationExpressionOperation declaration)
        {
            return Deconstruct(declaration.Expression, value);
        }

        if (target is not ITupleOperation tuple)
        {
            Write(Resolve(target), value.Copy());
            return value;
        }

        for (var i = 0; i < tuple.Elements.Length; i++)
        {
            Deconstruct(tuple.Elements[i], ElementOf(value, i, tuple.Elements[i].Type));
        }

        return value;
    }

    private void Write(Place place, Value value)
    {
        switch (place.Reference)
        {
            case var reference when reference.Variable() is { } variable:
                WriteVariable(place, variable, value);
                break;
            case IFieldReferenceOperation field:
                WriteMember(place, field.Field, value);
                break;
            case IPropertyReferenceOperation { Property.ReturnsByRef: true } or IInvocationOperation:
                if (Read(place).IsStateVariable)
                {
                    Change(place.Reference);
                }

                break;
            case IPropertyReferenceOperation { Property: { SetMethod: { } setter } property }
                when !IsStorage(property) || HasCode(setter, place.Owner, place.Instance):
                Call(place.Reference, setter, place.Owner, [.. place.Indexes, value], place.Instance);
                break;
            case IPropertyReferenceOperation property:
                WriteMember(place, property.Property, value);
                break;
            case IArrayElementReferenceOperation or IImplicitIndexerReferenceOperation when place.Owner.IsOfState:
                Change(place.Reference);
                break;
            case IArrayElementReferenceOperation or IImplicitIndexerReferenceOperation:
                Keep(place.Reference, place.Instance, place.Owner, Value.Unknown.With(Slot.Item(0), value));
                break;
        }
    }

    private void WriteVariable(Place place, ISymbol variable, Value value)
    {
        var old = _variables[new Slot(variable)];
        if (old is null && variable is IParameterSymbol && variable.ContainingSymbol.IsPrimaryConstructor())
        {
            WriteMember(place with { Owner = Self }, variable, value);
        }
        else if (old is null && analysis.IsOutside(variable))
        {
            ReportIfLive(place.Reference, value);
        }
        else if (old is { IsStateVariable: true })
        {
            Change(place.Reference);
        }
        else
        {
            _variables = _variables.With(new Slot(variable), value);
        }
    }

    private void WriteMember(Place place, ISymbol member, Value value)
    {
        if (member.IsStatic && member.IsSame(function.Symbol))
        {
            _variables = _variables.With(Slot.Result, value);
        }
        else if (place.IsInState)
        {
            // A getter that creates its value at the first call also runs for each snapshot, on all stores.
            var isLazy = function.Symbol is IMethodSymbol { MethodKind: MethodKind.PropertyGet }
                && place.Reference.Syntax.Parent is AssignmentExpressionSyntax && value.Constant.IsNull == false;
            if (IsStored(member) && !isLazy)
            {
                Change(place.Reference);
            }
        }
        else if (place.Owner.Origin == ObjectOrigin.Outside && place.Instance?.Type is not { IsValueType: true })
        {
            ReportIfLive(place.Reference, value);
        }
        else if (place.Owner.Origin == ObjectOrigin.Unknown)
        {
            Replace(place.Instance, place.Owner.With(Slot.Member(member), value));
        }
    }

    // Adds the parts of a value to a collection that is not part of the state.
    private void Keep(IOperation operation, IOperation? instance, Value collection, Value elements)
    {
        if (collection.Origin == ObjectOrigin.Outside)
        {
            ReportIfLive(instance ?? operation, elements);
        }
        else if (collection.Origin == ObjectOrigin.Unknown)
        {
            Replace(instance, collection with { Parts = collection.Parts.Join(elements.Parts) });
        }
    }

    // Updates what is known about the object in a variable.
    private void Replace(IOperation? instance, Value value)
    {
        Slot? slot = instance?.WithoutConversions() switch
        {
            IInstanceReferenceOperation => Slot.This,
            IFlowCaptureReferenceOperation capture => new Slot(Capture: capture.Id),
            var other => other.Variable() is { } variable ? new Slot(variable) : null,
        };
        if (slot is { } known && _variables[known] is { Origin: ObjectOrigin.Unknown } old)
        {
            _variables = _variables.With(known, old with { Parts = value.Parts });
        }
    }

    private void ReportIfLive(IOperation target, Value value)
    {
        if (value.IsLive && analysis.Purpose is Purpose.ReadInMemory or Purpose.ReadOnDisk)
        {
            Report(Rules.Escape, target, NameOf(target));
        }
    }

    private void Change(IOperation operation)
    {
        if (analysis.Purpose == Purpose.ReadInMemory)
        {
            Report(Rules.ChangeInRead, operation, NameOf(operation));
        }
        else if (analysis.Purpose == Purpose.Fields && !operation.IsLazyInitialization())
        {
            Report(Rules.FieldBesideDatabase, operation, NameOf(operation));
        }
        else if (analysis.Purpose == Purpose.Refusals)
        {
            Writes = true;
            _state = _state with { Change = _state.Change ?? operation.Syntax };
        }
    }
}
