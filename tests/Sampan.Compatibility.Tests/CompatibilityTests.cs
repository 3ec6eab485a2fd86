using Sampan.TestSupport.Processes;

namespace Sampan.Compatibility.Tests;

/// <summary>Purpose: this version opens the data of earlier ones (<c>tests/compatibility</c>).</summary>
public sealed class CompatibilityTests
{
    /// <summary>The manual names <c>StoreBuilder.Build</c>, so an application must be able to call it.</summary>
    [Fact]
    public async Task A_program_builds_its_own_store_from_public_types()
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
