namespace Sampan.TestSupport;

/// <summary>
/// The test files of other projects, which are not in this repository. Each part comes from the folder in
/// <see cref="Variable"/> if it is there, and otherwise from <c>../shared/conformance</c> next to the checkout.
/// </summary>
public static class ConformanceFolder
{
    /// <summary>The environment variable that names the folder.</summary>
    public const string Variable = "SAMPAN_CONFORMANCE";

    /// <summary>Why the tests of a part, such as <c>etcd-raft/quorum</c>, cannot run; null if they can.</summary>
    public static string? Absence(string part)
    {
        // eng/testing/expected-skips accepts only the first reason.
        if (!Directory.Exists(PathOf(string.Empty)))
        {
            return $"there are no test files of other projects, in ../shared/conformance or in {Variable}";
        }

        return Directory.Exists(PathOf(part)) ? null : $"the test files of other projects lack the folder {part}";
    }

    /// <summary>The names of a part's files in order, as the data of a theory.</summary>
    public static TheoryData<string> Files(string part, string pattern) =>
    [
        .. Directory.GetFiles(PathOf(part), pattern)
            .Select(path => Path.GetFileName(path))
            .Order(StringComparer.Ordinal),
    ];

    /// <summary>The text of a file.</summary>
    public static string ReadText(string part, string name) => File.ReadAllText(Path.Combine(PathOf(part), name));

    private static string PathOf(string part)
    {
        var named = Environment.GetEnvironmentVariable(Variable);
        var path = string.IsNullOrEmpty(named) ? null : Path.Combine(RepositoryRoot.Path, named, part);
        return Directory.Exists(path) ? path : Path.Combine(RepositoryRoot.Path, "..", "shared", "conformance", part);
    }
}
