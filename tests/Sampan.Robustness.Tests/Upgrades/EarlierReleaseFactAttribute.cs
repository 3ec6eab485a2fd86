using Sampan.TestSupport;
using Sampan.TestSupport.Levels;

namespace Sampan.Robustness.Tests.Upgrades;

/// <summary>
/// A test that runs an earlier release, which <c>eng/testing/earlier-release</c> builds. It is skipped with a reason if
/// that was not possible.
/// </summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class EarlierReleaseFactAttribute : FactAttribute, INeedsPrograms
{
    /// <summary>The commit of version 0.3.</summary>
    public const string Latest = "07c1ce3b";

    /// <summary>The commit of version 0.1, which has no transactions.</summary>
    public const string Previous = "0c042d7d";

    /// <summary>The commit of the release that has transactions, but not <c>IfPresent</c>.</summary>
    public const string Transactions = "88a0e150";

    /// <summary>The commit of the first release, which has only etcd's keys, without leases.</summary>
    public const string First = "12b7fcc";

    /// <summary>Skips the test if the program of this commit is missing.</summary>
    public EarlierReleaseFactAttribute(string commit)
    {
        Commit = commit;
        Skip = File.Exists(ProgramOf(commit)) ? null : $"eng/testing/earlier-release has not built commit {commit}";
    }

    /// <summary>The commit of the release.</summary>
    public string Commit { get; }

    /// <summary>Returns the program of a release.</summary>
    public static string ProgramOf(string commit) =>
        Path.Combine(RepositoryRoot.Path, "artifacts", "earlier-release", commit, "sampan");
}
