using Sampan.Tidy.Tests.Core;

namespace Sampan.Tidy.Tests.Projects;

public sealed class ProjectRulesTests
{
    private static IEnumerable<ProjectFile> Shipped => Checkout.Projects.Where(project => project.IsShipped);

    [Fact]
    public void Projects_reference_only_what_their_kinds_allow() =>
        FindingAssert.None(Shipped.SelectMany(project => ProjectRules.Kinds(project, Checkout.Projects)));

    [Fact]
    public void Projects_show_their_internals_only_to_their_users() =>
        FindingAssert.None(Shipped.SelectMany(project => ProjectRules.Friends(project, Checkout.Projects)));

    [Fact]
    public void Friend_without_a_reference_is_reported()
    {
        var raft = Project(
            "src/engine/Sampan.Raft/Sampan.Raft.csproj",
            """<Project><ItemGroup><InternalsVisibleTo Include="Sampan.Io" /></ItemGroup></Project>""");
        var io = Project("src/engine/Sampan.Io/Sampan.Io.csproj", "<Project />");
        Assert.Single(ProjectRules.Friends(raft, [io]));
    }

    [Fact]
    public void Folders_use_each_other_in_one_direction() =>
        FindingAssert.None(Shipped.SelectMany(ProjectRules.Direction));

    /// <summary>A build of the solution builds every project.</summary>
    [Fact]
    public void Projects_are_in_the_solution() =>
        FindingAssert.None(ProjectRules.Membership(Checkout.Projects, Checkout.Read("Sampan.slnx")));

    /// <summary>Otherwise new programs would begin with old packages.</summary>
    [Fact]
    public void Templates_have_the_versions_of_the_repository() =>
        Assert.Empty(Checkout.Paths
            .Where(path => path.StartsWith("templates/", StringComparison.Ordinal)
                && path.EndsWith("/Directory.Packages.props", StringComparison.Ordinal))
            .SelectMany(Checkout.ReadLines)
            .Where(line => line.Contains("<PackageVersion ", StringComparison.Ordinal)
                && !line.Contains("$(SampanVersion)", StringComparison.Ordinal))
            .Select(line => line.Replace(" Exclude=\"@(PackageVersion)\"", string.Empty, StringComparison.Ordinal))
            .Except(Checkout.ReadLines("Directory.Packages.props"), StringComparer.Ordinal));

    /// <summary>
    /// Otherwise a project could use the references of its references, which its file does not list.
    /// </summary>
    [Fact]
    public void References_are_not_transitive() =>
        Assert.Equal(
            "true",
            Committed("Directory.Build.props").Property("DisableTransitiveProjectReferences"));

    [Theory]
    [InlineData("pure", "ProjectReference", "../Sampan.Io/Sampan.Io.csproj", 1)]
    [InlineData("pure", "FrameworkReference", "Microsoft.AspNetCore.App", 1)]
    [InlineData("pure", "ProjectReference", "../Sampan.Base/Sampan.Base.csproj", 0)]
    [InlineData("worker", "ProjectReference", "../Sampan.Io/Sampan.Io.csproj", 0)]
    public void Reference_against_the_kind_is_reported(string kind, string item, string path, int findings)
    {
        var text = $"<Project><SampanProjectKind>{kind}</SampanProjectKind><{item} Include=\"{path}\" /></Project>";
        var project = Project("src/engine/Sampan.Raft/Sampan.Raft.csproj", text);
        Assert.Equal(findings, ProjectRules.Kinds(project, Checkout.Projects).Count());
    }

    [Theory]
    [InlineData("ProjectReference", "../../services/Sampan.Locks/Sampan.Locks.csproj", 1)]
    [InlineData("Compile", "../../server/Sampan.Server/Log.cs", 1)]
    [InlineData("Protobuf", "../../Sampan.Cli/a.proto", 1)]
    [InlineData("ProjectReference", "../../engine/Sampan.Base/Sampan.Base.csproj", 0)]
    [InlineData("ProjectReference", "../Sampan.Etcd.Machine/Sampan.Etcd.Machine.csproj", 0)]
    public void Use_of_a_later_folder_is_reported(string item, string path, int findings)
    {
        var text = $"<Project><{item} Include=\"{path}\" /></Project>";
        Assert.Equal(findings, ProjectRules.Direction(Project("src/etcd/Sampan.Etcd/E.csproj", text)).Count());
    }

    [Fact]
    public void Project_outside_the_solution_is_reported()
    {
        var project = Project("src/engine/Sampan.Raft/Sampan.Raft.csproj", "<Project />");
        var listed = Project("src/engine/Sampan.Io/Sampan.Io.csproj", "<Project />");
        Assert.Equal(
            ["src/engine/Sampan.Raft/Sampan.Raft.csproj: not in Sampan.slnx"],
            ProjectRules.Membership([project, listed], $"<Project Path=\"{listed.Path}\" />"));
    }

    private static ProjectFile Committed(string path) => Project(path, Checkout.Read(path));

    private static ProjectFile Project(string path, string text) => new(path, text);
}
