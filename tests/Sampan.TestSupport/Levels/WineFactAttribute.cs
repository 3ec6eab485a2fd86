using Sampan.TestSupport.Processes;

namespace Sampan.TestSupport.Levels;

/// <summary>A test that runs programs for Windows in Wine. <c>eng/test</c> publishes them if Wine is there.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class WineFactAttribute : FactAttribute, INeedsPrograms
{
    /// <summary>Skips the test if Wine or the programs are missing.</summary>
    public WineFactAttribute() =>
        Skip = !File.Exists(Wine.Program) ? "Wine is not installed; eng/testing/peers says why"
            : !Directory.Exists(Programs) ? "only eng/test --nightly wine publishes the programs for Windows"
            : null;

    /// <summary>The folder with the published programs.</summary>
    public static string Programs => Path.Combine(RepositoryRoot.Path, "artifacts", "windows");
}
