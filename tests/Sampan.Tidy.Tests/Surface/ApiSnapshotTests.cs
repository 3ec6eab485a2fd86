using Sampan.TestSupport;
using Sampan.Tidy.Tests.Core;

namespace Sampan.Tidy.Tests.Surface;

/// <summary>
/// Purpose: no change of the public API goes unnoticed. The snapshots in <c>api/</c> contain the types that programs
/// reach and no others.
/// </summary>
public sealed class ApiSnapshotTests
{
    private const string Folder = "tests/Sampan.Tidy.Tests/api";

    private static readonly SortedDictionary<string, string> _apis = Read();

    /// <summary>The projects with types that programs reach.</summary>
    public static TheoryData<string> Projects() => new(_apis.Keys);

    [Theory]
    [MemberData(nameof(Projects))]
    public void Public_api_equals_its_snapshot(string project)
    {
        var actual = _apis[project];
        var path = Path.Combine(RepositoryRoot.Path, Folder, $"{project}.api.txt");
        if (Environment.GetEnvironmentVariable("SAMPAN_ACCEPT") == "1")
        {
            File.WriteAllText(path, actual);
        }

        var expected = File.Exists(path) ? File.ReadAllText(path) : string.Empty;
        Assert.True(
            expected == actual,
            $"The API of {project} that programs use differs from {Folder}/{project}.api.txt. A removed or changed "
            + "line breaks programs. If the change is intended, run `dotnet run eng/fix.cs` and commit the file.\n"
            + Difference(expected, actual));
    }

    [Fact]
    public void Every_snapshot_has_types_that_programs_use()
    {
        var names = Directory.GetFiles(Path.Combine(RepositoryRoot.Path, Folder), "*.api.txt").Select(Path.GetFileName);
        Assert.Empty(names.Except(_apis.Keys.Select(project => $"{project}.api.txt"), StringComparer.Ordinal));
    }

    [Fact]
    public void Types_are_reached_through_signatures_and_documented_exceptions()
    {
        var library = new[]
        {
            new SourceFile(
                "src/Sampan.A/A.cs",
                """
                namespace Sampan.A;
                public class Start : Base
                {
                    /// <exception cref="Thrown">Sometimes.</exception>
                    public Result<Item> Run(Option option) => new Hidden();
                    internal Inside Field;
                }
                public class Base; public class Result<T>; public class Item; public class Option; public class Thrown;
                public class Hidden; public class Inside; public class Unused;
                """),
            new SourceFile("src/Sampan.B/B.cs", "namespace Sampan.B; public class Item; public class Named;"),
        };
        var program = new SourceFile("samples/P/P.cs", "using Sampan.B; new Named();");
        Assert.Equal(
            [
                "Sampan.A.Base", "Sampan.A.Item", "Sampan.A.Option", "Sampan.A.Result<T>", "Sampan.A.Start",
                "Sampan.A.Thrown", "Sampan.B.Named",
            ],
            new ApiTypes(library).ReachedFrom([program], (_, type) => TypeName.Of(type) == "Start")
                .Select(type => ApiTypes.NameOf(type.Syntax))
                .Order(StringComparer.Ordinal));
    }

    [Fact]
    public void Text_shows_visible_members_only_and_in_order()
    {
        var first = new SourceFile(
            "src/engine/Sampan.Raft/A.cs",
            """
            namespace Sampan.Raft;
            public sealed partial class A<T> : IDisposable where T : class
            {
                public const int Max = 3;
                private int _hidden;
                internal void Inside() { }
                public int Size { get; internal set; }
                public required long Zero { get; init; } = 4;
                protected async Task<int> RunAsync([Foo] int limit = 2, CancellationToken cancellation = default)
                {
                    return 1;
                }
                public override string ToString() => "A";
                public A(int x) => _hidden = x;
                public enum Kind : byte { Small = 1, Large }
            }
            internal sealed class Hidden { public int X { get; } }
            """);
        var second = new SourceFile(
            "src/engine/Sampan.Raft/A.Rest.cs",
            """
            namespace Sampan.Raft;
            public partial class A<T> { public bool IsEmpty => true; }
            public readonly record struct P(int X, int Y = 0);
            """);

        const string Expected =
            """
            sealed class Sampan.Raft.A<T> : IDisposable where T : class
                bool IsEmpty { get; }
                const int Max = 3
                int Size { get; }
                new(int x)
                protected Task<int> RunAsync(int limit = 2, CancellationToken cancellation = default)
                required long Zero { get; init; }
            enum Sampan.Raft.A<T>.Kind : byte
                Large
                Small = 1
            readonly record struct Sampan.Raft.P(int X, int Y = 0)

            """;
        Assert.Equal(Expected, Text(first, second));
        Assert.Equal(Expected, Text(second, first));
    }

    private static string Text(params SourceFile[] files) =>
        ApiText.Of(new ApiTypes(files).All.Select(type => type.Syntax));

    private static SortedDictionary<string, string> Read()
    {
        var apis = UserApi.Used
            .GroupBy(type => type.File.ProjectName, type => type.Syntax, StringComparer.Ordinal)
            .ToDictionary(project => project.Key, ApiText.Of, StringComparer.Ordinal);
        return new SortedDictionary<string, string>(apis, StringComparer.Ordinal);
    }

    private static string Difference(string expected, string actual)
    {
        var (before, after) = (expected.Split('\n'), actual.Split('\n'));
        var gone = before.Except(after, StringComparer.Ordinal).Select(line => "- " + line);
        var added = after.Except(before, StringComparer.Ordinal).Select(line => "+ " + line);
        return string.Join('\n', gone.Concat(added));
    }
}
