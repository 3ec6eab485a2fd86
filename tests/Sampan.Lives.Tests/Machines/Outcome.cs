namespace Sampan.Lives.Tests.Machines;

/// <summary>The result of a scenario.</summary>
/// <param name="Hash">Covers all events and their order.</param>
/// <param name="Events">The number of events.</param>
/// <param name="Failure">The seed and the reason, in one line; null if the scenario has passed.</param>
/// <param name="Details">The trace, and after a failure the state of the stores.</param>
internal sealed record Outcome(ulong Hash, long Events, string? Failure, string Details);
