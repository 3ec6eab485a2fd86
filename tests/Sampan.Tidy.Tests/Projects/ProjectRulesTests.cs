using Sampan.Tidy.Tests.Core;

namespace Sampan.Tidy.Tests.Projects;

public sealed class ProjectRulesTests
{
    /// <summary>Every project has the rights of its row and no others.</summary>
    [Fact]
    public void Projects_have_the_rights_of_the_table() =>
        FindingAssert.None(
            Checkout.Projects.Where(project => project.SourceProject is not null).SelectMany(ProjectRules.Rights));

    [Fact]
    public void Projects_show_their_internals_only_to_their_users() =>
        FindingAssert.None(Checkout.Projects.Where(project => project.SourceProject is not null)
            .SelectMany(project => ProjectRules.Friends(project, Checkout.Projects)));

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
        FindingAssert.None(
            Checkout.Projects.Where(project => project.SourceProject is not null).SelectMany(ProjectRules.Direction));

    /// <summary>A build of the solution builds every project.</summary>
    [Fact]
    public void Projects_are_in_the_solution() =>
        FindingAssert.None(ProjectRules.Membership(Checkout.Projects, Checkout.Read("Sampan.slnx")));

    /// <summary>A new dependency needs a decision.</summary>
    [Fact]
    public void Packages_are_on_the_list() =>
        FindingAssert.None(ProjectRules.Packages(Committed("Directory.Packages.props")));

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
    /// Otherwise a project could use the references of its references, which the table does not list.
    /// </summary>
    [Fact]
    public void References_are_not_transitive() =>
        Assert.Equal(
            "true",
            Committed("Directory.Build.props").Property("DisableTransitiveProjectReferences"));

    [Fact]
    public void Table_has_no_cycles_and_no_unknown_references() =>
        FindingAssert.None(ProjectRules.Cycles(ProjectTable.All));

    [Fact]
    public void Ranges_of_event_ids_do_not_overlap()
    {
        // Npgsql.Moves runs only inside the CLI, and shares its range.
        var ranges = ProjectTable.All.Where(project => project.Name is not "Npgsql.Moves")
            .Select(project => project.FirstEventId).Where(first => first > 0).ToList();
        Assert.Equal(ranges.Distinct(), ranges);
        Assert.All(ranges, first => Assert.Equal(0, first % 1000));
    }

    [Fact]
    public void Project_that_exceeds_its_rights_is_reported()
    {
        const string Text =
            """
            <Project>
              <PropertyGroup>
                <SampanProjectKind>async</SampanProjectKind>
                <DisableTransitiveProjectReferences>false</DisableTransitiveProjectReferences>
              </PropertyGroup>
              <ItemGroup>
                <ProjectReference Include="../Sampan.Base/Sampan.Base.csproj" />
                <ProjectReference Include="..\Sampan.Storage\Sampan.Storage.csproj" />
                <PackageReference Include="Npgsql" />
                <FrameworkReference Include="Microsoft.AspNetCore.App" />
              </ItemGroup>
            </Project>
            """;
        Assert.Equal(
            [
                "src/engine/Sampan.Raft/Sampan.Raft.csproj: kind async, expected Pure",
                "src/engine/Sampan.Raft/Sampan.Raft.csproj: may not reference Sampan.Storage",
                "src/engine/Sampan.Raft/Sampan.Raft.csproj: may not use the package Npgsql",
                "src/engine/Sampan.Raft/Sampan.Raft.csproj: may not use Microsoft.AspNetCore.App",
                "src/engine/Sampan.Raft/Sampan.Raft.csproj: only Directory.Build.props may set "
                + "DisableTransitiveProjectReferences",
            ],
            ProjectRules.Rights(Project("src/engine/Sampan.Raft/Sampan.Raft.csproj", Text)));
    }

    [Fact]
    public void Project_outside_the_table_is_reported() =>
        Assert.Single(ProjectRules.Rights(Project("src/Sampan.Attic/Sampan.Attic.csproj", "<Project />")));

    [Theory]
    [InlineData("ProjectReference", "../../services/Sampan.Locks/Sampan.Locks.csproj", 1)]
    [InlineData("Compile", "../../server/Sampan.Server/Log.cs", 1)]
    [InlineData("Protobuf", "../../Sampan.Cli/a.proto", 1)]
    [InlineData("ProjectReference", "../../engine/Sampan.Base/Sampan.Base.csproj", 0)]
    [InlineData("ProjectReference", "../Sampan.Mvcc/Sampan.Mvcc.csproj", 0)]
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

    [Fact]
    public void Package_outside_the_list_is_reported()
    {
        var central = Project("p.props", "<Project><PackageVersion Include=\"Left.Pad\" Version=\"1\" /></Project>");
        Assert.Equal(["p.props: Left.Pad is not on the list of dependencies"], ProjectRules.Packages(central));
    }

    [Fact]
    public void Cycle_of_the_table_is_reported()
    {
        var projects = new[] { new Project("A", ProjectKind.Pure, ["B"]), new Project("B", ProjectKind.Pure, ["A"]) };
        Assert.Equal(["A references itself", "B references itself"], ProjectRules.Cycles(projects));
    }

    private static ProjectFile Committed(string path) => Project(path, Checkout.Read(path));

    private static ProjectFile Project(string path, string text) => new(path, text);
}
