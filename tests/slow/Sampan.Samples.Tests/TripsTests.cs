using Sampan.TestSupport.Processes;

namespace Sampan.Samples.Tests;

/// <summary>Purpose: the sample Trips passes its own tests, which need no cluster.</summary>
[Collection(nameof(SamplePackages))]
[Trait("Level", "Nightly"), Trait("Part", "packages")]
public sealed class TripsTests(SamplePackages packages)
{
    [Fact]
    public async Task Trips_payouts_and_subscriptions_end_as_their_tests_expect()
    {
        using var tests = new ChildProcess("dotnet", "test", $"{packages.ProgramOf("Trips/Trips.Tests")}.dll");
        Assert.True(await tests.EndAsync() == 0, tests.Output);
        Assert.Matches("Passed: +4,", tests.Output);
    }
}
