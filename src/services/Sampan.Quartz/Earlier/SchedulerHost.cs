namespace Sampan.Earlier;

/// <summary>The host of a scheduler that has no stated name.</summary>
/// <param name="Name">The default name from its <c>ApplicationName</c>; null if it has none.</param>
/// <param name="IsService">Whether the scheduler has the name of a service, instead of that one.</param>
/// <param name="StartsScheduler">Whether Quartz's hosted service starts the scheduler.</param>
/// <param name="Owner">The service or application without its environment, as instances of 0.4 report it.</param>
internal sealed record SchedulerHost(string? Name, bool IsService, bool StartsScheduler, string? Owner);
