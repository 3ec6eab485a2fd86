using Sampan.TestSupport.Processes;

namespace Sampan.TestSupport.Levels;

/// <summary>A test that runs the program that users install. <c>eng/test</c> publishes it.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class PublishedFactAttribute : FactAttribute, INeedsPrograms
{
    /// <summary>Skips the test if the program is missing.</summary>
    public PublishedFactAttribute() =>
        Skip = TestedProgram.IsPublished ? null : "only eng/test publishes the binary that users install";
}
