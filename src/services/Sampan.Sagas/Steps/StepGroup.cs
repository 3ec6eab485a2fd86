using Sampan.Records;

namespace Sampan.Steps;

/// <summary>One step of a definition, or the steps of one <c>ForEach</c>. It selects the steps of a new saga.</summary>
/// <param name="First">The position of its first step in the definition.</param>
internal sealed record StepGroup<T>(int First)
{
    /// <summary>Whether a saga with this input has the steps; null if every saga has them.</summary>
    public Func<T, bool>? Condition { get; init; }

    /// <summary>Creates the function that returns the steps for all items; null for a single step.</summary>
    public Func<IServiceProvider, Func<T, IEnumerable<SagaStepRecord>>>? Items { get; init; }

    /// <summary>Returns the function that selects steps. A confirmation directly follows its reservation.</summary>
    public static Func<T, IEnumerable<SagaStepRecord>> Combine(
        IEnumerable<StepGroup<T>> groups, IReadOnlyList<StepDefinition> steps, IServiceProvider provider)
    {
        var parts = groups.Select(one => (one.Condition, Select: one.Items?.Invoke(provider) ?? Of(steps[one.First])))
            .ToList();
        return input => parts.Where(part => part.Condition?.Invoke(input) != false)
            .SelectMany(part => part.Select(input));
    }

    private static Func<T, IEnumerable<SagaStepRecord>> Of(StepDefinition step) => _ => step.HasConfirm
        ? [step.Record, new SagaStepRecord { Name = $"{step.Record.Name}.confirm", Confirm = true }]
        : [step.Record];
}
