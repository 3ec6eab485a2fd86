using Sampan.Analyzers.Code;

namespace Sampan.Analyzers.Flow;

// Calls of the application's own methods, lambdas and local functions.
internal sealed partial class BlockRun
{
    private static Slots Bind(Function callee, Slots variables, ImmutableArray<Value> arguments) =>
        callee.Parameters.Take(arguments.Length).Aggregate(variables, (bound, parameter) =>
        {
            var argument = arguments[parameter.Ordinal];
            return bound.With(new Slot(parameter), parameter.RefKind == RefKind.None ? argument.Copy() : argument);
        });

    private static Value DelegateTo(Closure closure) => new() { Closure = closure, Constant = Constant.NotNull };

    // Returns the arguments in the order of the parameters.
    private ImmutableArray<Value> EvaluateAll(ImmutableArray<IArgumentOperation> arguments)
    {
        var values = arguments.Select(argument => (argument.Parameter?.Ordinal, Value: EvaluateArgument(argument)));
        return [.. values.OrderBy(argument => argument.Ordinal).Select(argument => argument.Value)];
    }

    private Value EvaluateArgument(IArgumentOperation argument)
    {
        if (argument.Parameter?.RefKind == RefKind.Out)
        {
            return Value.Unknown;
        }

        // This decides a default such as `id ?? Guid.NewGuid().ToString()`.
        var value = Evaluate(argument.Value);
        var isNotNull = argument.Value.WithoutConversions() is IPropertyReferenceOperation
        {
            Property: { Type.IsReferenceType: true, NullableAnnotation: NullableAnnotation.NotAnnotated },
        };
        return isNotNull && value.Constant == default ? value with { Constant = Constant.NotNull } : value;
    }

    private Value Invoke(IInvocationOperation call)
    {
        var method = call.TargetMethod;
        var receiver = Evaluate(call.Instance);
        var arguments = EvaluateAll(call.Arguments);
        switch (method.MethodKind)
        {
            case MethodKind.Constructor:
                _variables = _variables.With(Slot.This, Construct(call, method, receiver, arguments));
                return Value.Unknown;
            case MethodKind.DelegateInvoke:
                return Call(call, receiver, arguments);
            case MethodKind.LocalFunction:
                return Call(call, ClosureOf(method), arguments);
            default:
                return Call(call, method, receiver, arguments, call.Instance);
        }
    }

    private Value ClosureOf(IMethodSymbol local) =>
        analysis.Code.LocalFunctionOf(function.Graph, local) is { } code
            ? DelegateTo(new Closure(local, code, CapturedBy(code)))
            : Value.Unknown;

    private Slots CapturedBy(Function code) =>
        _variables.Only(code.Variables.Select(variable => new Slot(variable)).Append(Slot.This));

    private Value CreateDelegate(IOperation target)
    {
        switch (target)
        {
            case IFlowAnonymousFunctionOperation lambda:
                var code = analysis.Code.LambdaOf(function.Graph, lambda);
                return DelegateTo(new Closure(lambda.Symbol, code, CapturedBy(code)));
            case IMethodReferenceOperation { Method.MethodKind: MethodKind.LocalFunction } local:
                return ClosureOf(local.Method);
            case IMethodReferenceOperation method:
                var self = Slots.Empty.With(Slot.This, Evaluate(method.Instance));
                return DelegateTo(new Closure(method.Method, Code: null, method.Instance is null ? Slots.Empty : self));
            default:
                return Evaluate(target);
        }
    }

    // Calls a delegate.
    private Value Call(IOperation operation, Value target, ImmutableArray<Value> arguments)
    {
        switch (target.Closure)
        {
            case null:
                return Doubtful;
            case { Code: { } code, Captured: var captured }:
                var end = Continue(operation, Enter(operation, code, Bind(code, captured, arguments)));
                return Finish(operation, [code], end, arguments);
            case { Method: { IsStatic: true } extension, Captured: var captured } when captured[Slot.This] is { } first:
                return Call(operation, extension, Value.Unknown, [first, .. arguments]);
            case { Method: var method, Captured: var captured }:
                return Call(operation, method, captured[Slot.This] ?? Value.Unknown, arguments);
        }
    }

    private IEnumerable<IMethodSymbol> TargetsOf(IMethodSymbol method, Value receiver, IOperation? instance)
    {
        var isOfBase = instance?.Syntax is Microsoft.CodeAnalysis.CSharp.Syntax.BaseExpressionSyntax;
        if (isOfBase || method.IsStatic || !(method.IsVirtual || method.IsAbstract || method.IsOverride))
        {
            return [method];
        }

        return receiver.Type is { } exact
            ? [Overrides.In(exact, method)]
            : analysis.Code.Overrides.Of(method, instance?.Type);
    }

    private bool HasCode(IMethodSymbol method, Value receiver, IOperation? instance) =>
        TargetsOf(method, receiver, instance).Any(target => analysis.Code.FunctionOf(target) is not null);

    private Value Call(
        IOperation operation,
        IMethodSymbol method,
        Value receiver,
        ImmutableArray<Value> arguments,
        IOperation? instance = null)
    {
        var callees = TargetsOf(method, receiver, instance)
            .Select(analysis.Code.FunctionOf).OfType<Function>().ToList();
        if (callees.Count == 0)
        {
            return CallLibrary(operation, method, receiver, arguments, instance);
        }

        var result = new CallExits();
        foreach (var callee in callees)
        {
            var owner = callee.Symbol.ContainingType;
            var self = owner.ExtensionParameter is { } extended ? new Slot(extended) : Slot.This;
            var isReference = owner.IsValueType || owner.ExtensionParameter is { RefKind: RefKind.Ref };
            var variables = Slots.Empty.With(self, isReference ? receiver : receiver.Copy());
            result.Add(Enter(operation, callee, Bind(callee, variables, arguments)));
        }

        var end = Continue(operation, result);
        if (end[Slot.This] is { } changed && !changed.Parts.Equals(receiver.Parts))
        {
            Replace(instance, changed);
        }

        return Finish(operation, callees, end, [.. arguments, receiver]);
    }

    private CallExits Enter(IOperation operation, Function callee, Slots variables) => _hasThrown
        ? new CallExits()
        : analysis.Call(callee, new Point(_state.ForOtherFunction(), variables), SiteOf(operation));

    // Continues this path after a call, and returns the last variables of the callee.
    private Slots Continue(IOperation operation, CallExits result)
    {
        foreach (var refusal in result.Refusals)
        {
            var state = refusal.State with { Checks = refusal.State.Checks | _state.Checks };
            Refusals.Add((refusal with { State = state }, _variables));
        }

        Writes |= result.Writes;
        var isFork = result is { Unchanged: not null, Changed: not null };
        var isChosen = isFork && IsChosenFork();
        var end = isChosen ? result.Changed : result.Unchanged ?? result.Changed;
        if (end is null)
        {
            _hasThrown = true;
            return Slots.Empty;
        }

        // The error names the call, which shows more than the assignment in a method with many callers.
        var isOwnChange = !_state.IsChanged && end.State.IsChanged && analysis.Findings.IsOwn(operation.Syntax);
        var change = isOwnChange && operation is IInvocationOperation ? operation.Syntax : end.State.Change;
        _state = new PathState(change, end.State.Checks | _state.Checks, _state.DoubtEnd);

        // The result of a method that may change the state can say whether it did, in a way that is not a constant.
        return isChosen && end.Variables[Slot.Result] is { IsOfState: false } answer
            ? end.Variables.With(Slot.Result, answer.From(_conditions.Doubt))
            : end.Variables;
    }

    // Assigns the ref and out arguments, and returns the result.
    private Value Finish(IOperation operation, List<Function> callees, Slots end, ImmutableArray<Value> inputs)
    {
        var sources = SourcesOf(inputs) & ~_conditions.Doubt;
        var result = end[Slot.Result] ?? Value.Unknown;
        foreach (var argument in (operation as IInvocationOperation)?.Arguments ?? [])
        {
            if (argument.Parameter is not { RefKind: RefKind.Ref or RefKind.Out, Ordinal: var ordinal })
            {
                continue;
            }

            var value = callees is [var callee] && ordinal < callee.Parameters.Length
                ? end[new Slot(callee.Parameters[ordinal])]
                : null;
            // The callee has already written to a variable of the state, if it ever does.
            if (ordinal < inputs.Length && !inputs[ordinal].IsStateVariable)
            {
                Write(Resolve(argument.Value), (value ?? Doubtful).From(sources).Copy());
            }
        }

        return result.From(sources);
    }
}
