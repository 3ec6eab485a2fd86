namespace Sampan.Samples.Tests;

/// <summary>
/// Purpose: the data of a store in a project's folder never becomes a part of the program, so that a deployment leaves
/// the data of the target as it is.
/// </summary>
[Collection(nameof(SamplePackages))]
[Trait("Level", "Nightly"), Trait("Part", "packages")]
public sealed class DataFolderTests(SamplePackages packages)
{
    private readonly string _folder = packages.NewFolder();

    [Fact]
    public async Task Publishing_leaves_the_data_of_the_target()
    {
        var project = SamplePackages.CopyOf("Counter", Path.Combine(_folder, "project"));
        // The second item is what publish did before the packages excluded the data.
        await File.WriteAllTextAsync(
            Path.Combine(project, "Directory.Build.targets"),
            """
            <Project>
              <ItemGroup Condition="'$(CopyData)' == 'true'">
                <Content Include="sampan-data/**" CopyToOutputDirectory="Always" CopyToPublishDirectory="Always" />
              </ItemGroup>
            </Project>
            """);
        await WriteAsync(project, "of the developer");
        var target = Path.Combine(_folder, "target");
        await PublishAsync();
        Assert.False(Directory.Exists(Path.Combine(target, "sampan-data")));

        await PublishAsync("-p:CopyData=true");
        string[] copies = [target, Path.Combine(project, "bin", "Release", "net11.0")];
        foreach (var copy in copies)
        {
            Assert.Equal("of the developer", await ReadAsync(copy));
            await WriteAsync(copy, "in use");
        }

        await PublishAsync();
        foreach (var copy in copies)
        {
            Assert.Equal("in use", await ReadAsync(copy));
        }

        Task PublishAsync(params string[] more) =>
            packages.BuildAsync(project, ["publish", "-c", "Release", "-o", target, .. more]);
    }

    [Fact]
    public async Task No_kind_of_project_contains_data()
    {
        await WriteProjectAsync(
            "Library", string.Empty, "<PackageReference Include=\"Sampan.Hosting\" Version=\"0.5.0\" />");
        foreach (var kind in new[] { string.Empty, ".Web", ".Worker" })
        {
            // The package is only referenced transitively.
            var project = await WriteProjectAsync(
                $"Program{kind}", kind, "<ProjectReference Include=\"../Library/Library.csproj\" />");
            foreach (var data in new[] { "sampan-data/1", "inner/sampan-data/1", "sampan-dev/a", "other/1", "program" })
            {
                Directory.CreateDirectory(Path.Combine(project, data));
                foreach (var type in new[] { "json", "cs", "resx", "log" })
                {
                    await File.WriteAllTextAsync(Path.Combine(project, data, $"file.{type}"), string.Empty);
                }
            }

            await packages.BuildAsync(project, "restore");
            var items = await packages.BuildAsync(
                project, "msbuild", "-getItem:Compile,Content,EmbeddedResource,None", "-p:SampanDataFolder=other");
            Assert.Equal(
                ["program/file.cs", "program/file.json", "program/file.log", "program/file.resx"],
                items.Split('"').Where(item => item.Contains("/file.", StringComparison.Ordinal)
                    && !item.StartsWith('/')).Distinct().Order(StringComparer.Ordinal));
        }
    }

    private async Task<string> WriteProjectAsync(string name, string kind, string reference)
    {
        var folder = Directory.CreateDirectory(Path.Combine(_folder, name)).FullName;
        await File.WriteAllTextAsync(
            Path.Combine(folder, $"{name}.csproj"),
            $"""
            <Project Sdk="Microsoft.NET.Sdk{kind}">
              <PropertyGroup><TargetFramework>net11.0</TargetFramework></PropertyGroup>
              <ItemGroup>{reference}</ItemGroup>
            </Project>
            """);
        return folder;
    }

    private static Task WriteAsync(string folder, string content)
    {
        var data = Directory.CreateDirectory(Path.Combine(folder, "sampan-data", "1")).FullName;
        return File.WriteAllTextAsync(Path.Combine(data, "store.json"), content);
    }

    private static Task<string> ReadAsync(string folder) =>
        File.ReadAllTextAsync(Path.Combine(folder, "sampan-data", "1", "store.json"));
}
