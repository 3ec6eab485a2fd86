using Sampan.TestSupport.Processes;

namespace Sampan.Samples.Tests;

/// <summary>Purpose: the sample ReplicatedSqlite passes its own test.</summary>
[Collection(nameof(SamplePackages))]
[Trait("Level", "Nightly"), Trait("Part", "packages")]
public sealed class ReplicatedSqliteTests(SamplePackages packages)
{
    [Fact]
    public async Task A_retry_after_a_crash_pays_once()
    {
        using var tests = new ChildProcess(
            "dotnet", "test", $"{packages.ProgramOf("ReplicatedSqlite/Ledger.Tests")}.dll");
        Assert.True(await tests.EndAsync() == 0, tests.Output);
        Assert.Matches("Passed: +1,", tests.Output);
    }
}
