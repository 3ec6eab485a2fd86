namespace Sampan.Sections;

/// <summary>A check that runs the application's own code with the values of a new release.</summary>
/// <param name="Name">What it checks, for messages.</param>
/// <param name="Prepare">
/// Runs with the values in use. Returns the function that finds a mistake in other values, or null to skip the check.
/// </param>
internal sealed record ProgramCheck(string Name, Func<Func<string?>?> Prepare);
