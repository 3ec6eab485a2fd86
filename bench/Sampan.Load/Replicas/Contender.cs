namespace Sampan.Load.Replicas;

/// <summary>One side of a comparison of embedded clusters.</summary>
/// <param name="Name">The name in the results.</param>
/// <param name="System">What the members run: sampan, keys or dotnext.</param>
/// <param name="Assembly">The path of the build of this program that runs the members.</param>
/// <param name="HasDefaults">Whether the members run without this program's settings of the runtime.</param>
internal sealed record Contender(string Name, string System, string Assembly, bool HasDefaults);
