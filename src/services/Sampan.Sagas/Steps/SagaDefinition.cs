namespace Sampan.Steps;

/// <summary>A saga as the program describes it.</summary>
internal sealed record SagaDefinition(
    string Name, IReadOnlyList<StepDefinition> Steps, TimeSpan TimeLimit, TimeSpan? CallLimit, TimeSpan KeepResults)
{
    /// <summary>Whether a step has code of the program, which gets the input by reading its JSON.</summary>
    public bool HasCode => ReadsInput(Steps.Where(step => step.FindItemLoss is null));

    /// <summary>Whether one of these steps has such code.</summary>
    public static bool ReadsInput(IEnumerable<StepDefinition> steps) =>
        steps.Any(step => step.IsCode || (step.Http?.Body ?? step.Http?.UndoBody) is not null);
}
