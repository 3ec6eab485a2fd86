using Sampan.TestSupport.Processes;

namespace Sampan.Compatibility.Tests;

/// <summary>Purpose: programs and data of earlier versions work with this one (<c>tests/compatibility</c>).</summary>
public sealed class CompatibilityTests
{
    [Fact]
    public async Task Program_of_12b7fcc_works_unchanged()
    {
        var (exitCode, output) = await PrivateNetwork.RunAsync("Counter");
        Assert.True(exitCode == 0, output);
        Assert.Contains("the counter of 12b7fcc works", output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("data-12b7fcc")]
    [InlineData("data-leases")]
    [InlineData("data-699b7fd")]
    [InlineData("data-regions")]
    [InlineData("data-queue")]
    public async Task Stored_data_opens_with_all_keys_revisions_and_leases(string folder)
    {
        var (exitCode, output) = await PrivateNetwork.RunAsync("Sampan.Compatibility.Tests", folder);
        Assert.True(exitCode == 0, output);
        Assert.Contains(StoredCluster.Success, output, StringComparison.Ordinal);
    }
}
