using Sampan.TestSupport.Processes;

namespace Sampan.Compatibility.Tests;

/// <summary>Purpose: this version opens the data of earlier ones (<c>tests/compatibility</c>).</summary>
public sealed class CompatibilityTests
{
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
