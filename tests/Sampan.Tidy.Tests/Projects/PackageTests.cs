using Sampan.Tidy.Tests.Core;

namespace Sampan.Tidy.Tests.Projects;

/// <summary>Purpose: a package brings everything that its assemblies need, and depends only on packages.</summary>
public sealed class PackageTests
{
    private static readonly Dictionary<string, ProjectFile> _projects = Checkout.Projects
        .Where(project => project.IsShipped).ToDictionary(project => project.Name, StringComparer.Ordinal);

    // The other two packages contain the published CLI, and have no dependencies on Sampan's packages.
    public static TheoryData<string> Libraries() => new(_projects.Values
        .Where(project => IsPackage(project) && project.Name is not ("Sampan.Cli" or "Sampan.Aspire.Hosting"))
        .Select(project => project.Name));

    [Theory]
    [MemberData(nameof(Libraries))]
    public void A_package_brings_what_its_assemblies_need(string name)
    {
        var package = _projects[name];
        Assert.Equal(
            UsedBy(package).Where(used => !IsPackage(_projects[used])).Order(),
            package.ReferencesInPackage("this").Concat(package.ReferencesInPackage("other")).Order());

        var contained = package.ReferencesInPackage("this").Select(one => _projects[one]).ToList();
        Assert.Empty(contained.Append(package).SelectMany(UsedBy).Except(BroughtBy(package)));
        Assert.Empty(
            contained.SelectMany(one => one.PackageReferences).Except([.. package.PackageReferences, "Grpc.Tools"]));
    }

    [Fact]
    public void No_assembly_is_in_two_packages() =>
        Assert.Distinct(_projects.Values.SelectMany(project => project.ReferencesInPackage("this")));

    [Theory]
    [InlineData("Sampan.Client")]
    [InlineData("Sampan.Messages")]
    [InlineData("Sampan.Services")]
    public void A_client_brings_no_part_of_a_member(string name) => Assert.Empty(
        BroughtBy(_projects[name]).Intersect(["Sampan.Raft", "Sampan.Regions.Machine", "Sampan.RocksDb"]));

    [Fact]
    public void Each_library_that_is_not_part_of_dotnet_has_a_recorded_reason()
    {
        var reasons = Checkout.Read("docs/internals/dependencies.md");
        Assert.DoesNotContain(
            _projects.Values.SelectMany(project => project.PackageReferences),
            name => name.Split('.')[0] is not ("Microsoft" or "System")
                && !reasons.Contains(name, StringComparison.Ordinal));
    }

    private static bool IsPackage(ProjectFile project) => project.Property("IsPackable") is not "false";

    private static IEnumerable<string> UsedBy(ProjectFile project) =>
        project.ProjectReferences.Where(name => name is not "Sampan.Analyzers");

    private static HashSet<string> BroughtBy(ProjectFile package) =>
    [
        package.Name,
        .. package.ReferencesInPackage("this"),
        .. UsedBy(package).Select(name => _projects[name]).Where(IsPackage).SelectMany(BroughtBy),
    ];
}
