using Sampan.TestSupport;

namespace Sampan.Samples.Tests;

/// <summary>
/// Purpose: a program that is made from a template has no warnings, passes its tests, and works after its start, also
/// in a repository with settings of its own.
/// </summary>
[Collection(nameof(SamplePackages))]
[Trait("Level", "Nightly"), Trait("Part", "packages")]
public sealed class TemplateTests : IDisposable
{
    // Neither an identifier of C# nor the name of a service.
    private const string Name = "My.Shop-2";

    private readonly SamplePackages _packages;
    private readonly string _repository;
    private SampleProcess? _program;

    public TemplateTests(SamplePackages packages)
    {
        _packages = packages;
        _repository = Directory.CreateDirectory(Path.Combine(packages.NewFolder(), "with spaces")).FullName;
        File.WriteAllText(
            Path.Combine(_repository, "Directory.Packages.props"),
            """
            <Project>
              <PropertyGroup><ManagePackageVersionsCentrally>true</ManagePackageVersionsCentrally></PropertyGroup>
              <ItemGroup>
                <PackageVersion Include="Microsoft.CodeAnalysis.BannedApiAnalyzers" Version="5.6.0" />
                <PackageVersion Include="xunit" Version="2.9.3" />
              </ItemGroup>
            </Project>
            """);
        File.WriteAllText(
            Path.Combine(_repository, "Directory.Build.props"),
            """
            <Project>
              <PropertyGroup><AnalysisLevel>latest-recommended</AnalysisLevel></PropertyGroup>
              <ItemGroup><PackageReference Include="Microsoft.CodeAnalysis.BannedApiAnalyzers" /></ItemGroup>
            </Project>
            """);
    }

    public void Dispose() => _program?.Dispose();

    [Fact]
    public async Task The_service_with_state_needs_no_other_process()
    {
        var program = await StartAsync("sampan-state", options: []);
        Assert.Equal("5", await program.SendAsync(HttpMethod.Post, "/apples?count=5"));
        Assert.Equal("{\"apples\":5}", await program.GetAsync("/"));
    }

    [Fact]
    public async Task The_service_starts_its_own_cluster()
    {
        var program = await StartAsync("sampan-service", options: [], OwnCluster());
        Assert.Equal("Hello\n", await program.GetAsync("/"));
        Assert.Equal("Healthy", await program.GetAsync("/health"));
    }

    [Fact]
    public async Task The_service_with_a_database_handles_the_message_of_its_request()
    {
        var program = await StartAsync("sampan-service", options: ["--database"], OwnCluster());
        Assert.Equal("""{"item":"tea","id":1}""", await program.SendAsync(HttpMethod.Post, "/orders/tea"));
        await Poll.UntilContainsAsync("""[{"orderId":1,"item":"tea","id":1}]""", () => program.GetAsync("/parcels"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_files_of_a_service_mention_a_database_only_with_that_option(bool hasDatabase)
    {
        var project = await _packages.CreateAsync("sampan-service", Name, _repository, $"--database={hasDatabase}");
        var files = Directory.GetFiles(project, "*", SearchOption.AllDirectories);
        var text = string.Concat(files.Select(File.ReadAllText));
        Assert.DoesNotMatch(@"#if \(|cnd:", text);
        Assert.All(
            ["Sqlite", "shop.db", "/orders", "Kafka"],
            word => Assert.Equal(hasDatabase, text.Contains(word, StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("\u8ba2\u5355")]
    [InlineData("42")]
    public async Task A_service_has_a_name_even_if_that_of_its_project_has_no_Latin_letter(string name)
    {
        var project = await _packages.CreateAsync("sampan-service", name, _repository);
        var program = await File.ReadAllTextAsync(Path.Combine(project, "Program.cs"));
        Assert.Contains("AddSampanServices(\"service\")", program, StringComparison.Ordinal);
    }

    private static string OwnCluster() => $"--SampanServices:Endpoints=http://127.0.0.1:{Ports.Take(1)[0]}";

    private async Task<SampleProcess> StartAsync(string template, string[] options, params string[] settings)
    {
        var project = await _packages.CreateAsync(template, Name, _repository, options);
        await _packages.BuildAsync(project, "test", "-warnaserror");
        var program = Path.Combine(project, "bin", "Debug", "net11.0", Name);
        _program = new SampleProcess(
            program, project, Ports.Take(1)[0], ["--environment", "Development", .. settings]);
        await _program.Started;
        return _program;
    }
}
