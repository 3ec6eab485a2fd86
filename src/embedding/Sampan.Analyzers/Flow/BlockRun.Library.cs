using System.Numerics;
using Sampan.Analyzers.Code;
using Sampan.Analyzers.Library;

namespace Sampan.Analyzers.Flow;

// Calls of methods whose code the compilation does not have.
internal sealed partial class BlockRun
{
    private Value CallLibrary(
        IOperation operation,
        IMethodSymbol method,
        Value receiver,
        ImmutableArray<Value> arguments,
        IOperation? instance)
    {
        var outlivesCommand = receiver.Origin == ObjectOrigin.Outside
            || (receiver.Type is null && instance is IMemberReferenceOperation held && !_members.IsStored(held.Member));

        // The application's own TimeProvider or Random can be deterministic.
        if (analysis.Purpose == Purpose.Determinism && receiver.Type?.IsOfDotNet() != false
            && Nondeterminism.RuleFor(method, outlivesCommand) is { } rule)
        {
            Report(rule, operation, Nondeterminism.NameOf(method));
        }

        receiver = TypeArguments.Convert(_members, receiver, instance?.Type, method.ContainingType);
        if (CallIntrinsic(operation, method, receiver) is { } known)
        {
            return known;
        }

        var types = TypeArguments.Of(_members, method, receiver, arguments);
        var sources = receiver.Sources | SourcesOf(arguments);
        var wasChanged = _state.IsChanged;
        sources |= RunDelegates(operation, method, arguments, types, sources);
        if (_state.IsChanged != wasChanged)
        {
            // The result can say whether a delegate has changed the state, as that of Count(names.Remove) does.
            sources |= _conditions.Doubt;
        }

        if (!method.IsOfDotNet())
        {
            // Such a method can read any member, and can return a copy or an object of the state.
            sources |= _conditions.SourceOf(Slot.Member(method));
            types = new TypeArguments(_members);
        }
        else if (method.AssociatedSymbol is { Name: "Count" } && receiver.IsOfState)
        {
            sources |= _conditions.SourceOf(Slot.Count);
        }

        var hasChanged = ApplyEffect(operation, method, receiver, arguments, instance);
        AssignOutputs(operation, method, types, sources);
        if (Containers.TestsKey(method))
        {
            var key = receiver.Sources | SourcesOf(arguments.Take(method.IsStatic ? 2 : 1));
            return new Value { Sources = key | _conditions.Presence, Constant = Constant.Of(hasChanged) };
        }

        var result = types.ResultOf(method, method.IsStatic ? arguments.FirstOrDefault() : receiver);
        return result.From(sources) with { Constant = Constant.Of(hasChanged) };
    }

    // The graph uses these methods for nullable values, and to enumerate an array.
    private Value? CallIntrinsic(IOperation operation, IMethodSymbol method, Value receiver) =>
        (method.ContainingType.OriginalDefinition.SpecialType, method.Name) switch
        {
            (SpecialType.System_Nullable_T, "get_HasValue") =>
                new Value { Sources = receiver.Sources, Constant = Constant.Of(Not(receiver.Constant.IsNull)) },
            (SpecialType.System_Nullable_T, "get_Value" or "GetValueOrDefault") when method.Parameters.IsEmpty =>
                receiver.Copy() with { Constant = default },
            (SpecialType.System_Collections_IEnumerable, "GetEnumerator") => receiver.Copy(),
            (SpecialType.System_Collections_IEnumerator, "get_Current") =>
                ElementOf(receiver, 0, operation.Type),
            _ => null,
        };

    // Runs each delegate as the body of a loop, and returns the sources of its results.
    private BigInteger RunDelegates(
        IOperation operation,
        IMethodSymbol method,
        ImmutableArray<Value> arguments,
        TypeArguments types,
        BigInteger sources)
    {
        var results = BigInteger.Zero;
        foreach (var parameter in method.Parameters.Take(arguments.Length))
        {
            if (parameter.Type is not INamedTypeSymbol { DelegateInvokeMethod: { } actual }
                || parameter.OriginalDefinition.Type is not INamedTypeSymbol { DelegateInvokeMethod: { } declared })
            {
                continue;
            }

            var target = arguments[parameter.Ordinal];
            var loop = BeginLoop(new Slot(target.Closure?.Method, Position: 0), Value.Unknown).Sources;
            var inputs = declared.Parameters.Zip(actual.Parameters, (one, other) => types.Produce(one.Type, other.Type))
                .Select(input => method.IsOfDotNet() ? input : Value.Unknown)
                .Select(input => input.From(sources | loop)).ToImmutableArray();
            var result = RunIteration(operation, target, inputs, loop);
            if (_state.IsChanged && method.ContainingType.Name is "Enumerable" or "List" or "Array")
            {
                RunIteration(operation, target, inputs, loop);
            }

            // The elements that a filter returns have passed its condition.
            if (!_state.IsChanged && actual.ReturnType.SpecialType == SpecialType.System_Boolean)
            {
                _state = _conditions.Tested(_state, result.Sources);
            }

            types.Receive(declared.ReturnType, actual.ReturnType, result);
            results |= result.Sources;
        }

        return results;
    }

    private Value RunIteration(IOperation operation, Value target, ImmutableArray<Value> inputs, BigInteger loop)
    {
        var hadThrown = _hasThrown;
        _state = _conditions.BeginIteration(_state, loop);
        var result = Call(operation, target, inputs);
        // A library need not call a delegate, so the path continues even if the delegate always throws.
        _hasThrown = hadThrown;
        return result;
    }

    // Returns whether the method has changed a collection of the state, if its result says so.
    private bool? ApplyEffect(
        IOperation operation,
        IMethodSymbol method,
        Value receiver,
        ImmutableArray<Value> arguments,
        IOperation? instance)
    {
        var (effect, position) = Containers.EffectOf(method);
        if (effect == Effect.None || position >= arguments.Length)
        {
            return null;
        }

        var collection = position is { } index ? arguments[index] : receiver;
        var inputs = position is null ? arguments : arguments.RemoveAt(position.Value);
        if (!collection.IsOfState)
        {
            KeepArguments(operation, method, collection, arguments, instance);
            return null;
        }

        var inserted = Containers.Keeps(method) ? inputs : [];
        if (effect == Effect.Change)
        {
            Change(operation);
            _state = _conditions.AfterInsertion(_state, collection, inserted);
            return null;
        }

        // After an earlier change, it no longer matters whether this one happens.
        if (analysis.Purpose != Purpose.Refusals || _state.IsChanged)
        {
            Change(operation);
            return null;
        }

        if (effect == Effect.ChangeIfTrue && !IsChosenFork())
        {
            return false;
        }

        Change(operation);
        var entry = collection.Sources | SourcesOf(inputs.Take(1));
        if (effect == Effect.ChangeIfFound)
        {
            _state = _conditions.Assigned(_state, entry);
            return null;
        }

        _state = _conditions.Attempted(_state, entry);
        _state = _conditions.AfterInsertion(_state, collection, inserted);
        return true;
    }

    private void KeepArguments(
        IOperation operation,
        IMethodSymbol method,
        Value collection,
        ImmutableArray<Value> arguments,
        IOperation? instance)
    {
        if (!Containers.Keeps(method))
        {
            return;
        }

        var kept = new TypeArguments(_members);
        foreach (var parameter in method.Parameters.Take(arguments.Length).Skip(method.IsStatic ? 1 : 0))
        {
            kept.Receive(parameter.OriginalDefinition.Type, parameter.Type, arguments[parameter.Ordinal]);
        }

        var elements = method.IsStatic
            ? kept.Produce(method.OriginalDefinition.Parameters[0].Type, method.Parameters[0].Type)
            : kept.Produce(method.ContainingType.OriginalDefinition, method.ContainingType);
        Keep(operation, instance, collection, elements);
    }

    private void AssignOutputs(IOperation operation, IMethodSymbol method, TypeArguments types, BigInteger sources)
    {
        // A delegate that a library calls has no arguments of its own in the code.
        if (operation is not IInvocationOperation call || !call.TargetMethod.IsSame(method))
        {
            return;
        }

        var writesReference = method.ContainingType.Name is "Interlocked" or "Array" && method.Name is not "Read";
        foreach (var argument in call.Arguments)
        {
            if (argument.Parameter is { } parameter
                && (parameter.RefKind == RefKind.Out || (parameter.RefKind == RefKind.Ref && writesReference)))
            {
                var value = types.Produce(parameter.OriginalDefinition.Type, parameter.Type);
                Write(Resolve(argument.Value), value.From(sources));
            }
        }
    }
}
