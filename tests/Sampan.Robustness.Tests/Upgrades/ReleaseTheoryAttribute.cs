using Sampan.TestSupport.Levels;

namespace Sampan.Robustness.Tests.Upgrades;

/// <summary>
/// A test that runs an earlier release, which <c>eng/testing/earlier-release</c> builds. It is skipped with a reason if
/// that was not possible.
/// </summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class ReleaseTheoryAttribute : TheoryAttribute, INeedsPrograms
{
    /// <summary>Skips the test if the program of this commit is missing.</summary>
    public ReleaseTheoryAttribute(string commit = Release.LastCommit)
    {
        Commit = commit;
        Skip = File.Exists(Release.ProgramOf(commit))
            ? null
            : $"eng/testing/earlier-release has not built commit {commit}";
    }

    /// <summary>The commit of the release.</summary>
    public string Commit { get; }
}
