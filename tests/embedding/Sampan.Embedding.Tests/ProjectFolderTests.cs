using Sampan.Composition;
using Sampan.Io;

namespace Sampan.Embedding.Tests;

/// <summary>Purpose: a store warns of data that a deployment would copy over that of the target.</summary>
public sealed class ProjectFolderTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-project-").FullName;

    [Theory]
    [InlineData("data/{Store}", "data")]
    [InlineData("data/store-{store}/files", "data")]
    [InlineData("{Store}", "3")]
    [InlineData("var/data", "var/data")]
    public void Data_in_a_project_is_named(string dataPath, string folder)
    {
        Assert.Null(Describe(dataPath, "sampan-data"));
        File.WriteAllText(Path.Combine(_folder, "Shop.csproj"), string.Empty);
        var warning = Describe(dataPath, "sampan-data");
        Assert.Contains($"{_folder}/", warning);
        Assert.Contains("project Shop.csproj", warning);
        Assert.Contains($"add <SampanDataFolder>{folder}</SampanDataFolder> to", warning);
        // The program was built with the item, or without the packages.
        Assert.Null(Describe(dataPath, folder));
        Assert.Null(Describe(dataPath, excluded: null));
    }

    [Theory]
    [InlineData("sampan-data/{Store}")]
    [InlineData("inner/sampan-data/{Store}")]
    [InlineData("bin/Release/net11.0/data")]
    [InlineData(".data/1")]
    [InlineData("../data/1")]
    public void Data_that_is_not_in_a_project_is_fine(string dataPath)
    {
        File.WriteAllText(Path.Combine(_folder, "Shop.csproj"), string.Empty);
        Assert.Null(Describe(dataPath, "sampan-data"));
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private string? Describe(string dataPath, string? excluded) => ProjectFolder.Describe(
        new OsFileSystem(), new SampanOptions { Store = 3, DataPath = Path.Combine(_folder, dataPath) }, excluded);
}
