using Xunit.Abstractions;

namespace Sampan.Simulation.Tests.LostMajority;

/// <summary>
/// Tests that whole stores on simulated disks survive the permanent loss of their majority: one store continues alone
/// with all its data, even with power failures during its recovery, and the excluded stores add no data (I-36).
/// </summary>
public sealed class LostMajorityTests
{
    private const ulong SeedsMax = 20;

    private readonly ITestOutputHelper _output;

    /// <summary>Prints what was run.</summary>
    public LostMajorityTests(ITestOutputHelper output) => _output = output;

    [Fact]
    [Trait("Level", "Slow")]
    public void No_token_repeats_however_often_a_cluster_is_restored_or_recovered()
    {
        var seeds = ulong.TryParse(Environment.GetEnvironmentVariable("SAMPAN_SEEDS"), null, out var given) ? given : 4;
        for (var seed = 1UL; seed <= seeds; seed++)
        {
            var failure = Record.Exception(new RestoreSimulation(seed).Run);
            Assert.True(failure is null, $"seed {seed}: {failure}");
        }
    }

    [Fact]
    [Trait("Level", "Slow")]
    public void A_planned_switch_of_sites_loses_nothing_and_a_recovery_fences_the_old_site() => SwitchSites(1, 1);

    [Fact]
    [Trait("Level", "Nightly")]
    [Trait("Part", "seeds")]
    public void Sites_switch_with_many_seeds()
    {
        SwitchSites(Read("SAMPAN_SEED", 2), Read("SAMPAN_SITE_SEEDS", 30));

        static ulong Read(string name, ulong usual) =>
            ulong.TryParse(Environment.GetEnvironmentVariable(name), null, out var given) ? given : usual;
    }

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    [Trait("Level", "Nightly")]
    [Trait("Part", "seeds")]
    public void One_store_goes_on_alone_and_nothing_comes_back_from_the_others(int count)
    {
        var (acknowledged, held) = (0, 0);
        for (var seed = 1UL; seed <= SeedsMax; seed++)
        {
            var scenario = new LostMajorityScenario(seed, count);
            var failure = Record.Exception(scenario.Run);
            Assert.True(failure is null, $"seed {seed}, {count} stores: {failure}");
            acknowledged += scenario.Kept.Acknowledged;
            held += scenario.Kept.Held;
        }

        _output.WriteLine($"{SeedsMax} seeds, {count} stores: {acknowledged} writes acknowledged, {held} of them held");
        Assert.InRange(held, 1, acknowledged);
    }

    private void SwitchSites(ulong first, ulong count)
    {
        var events = 0L;
        for (var seed = first; seed < first + count; seed++)
        {
            var simulation = new SiteSimulation(seed);
            var failure = Record.Exception(simulation.Run);
            Assert.True(failure is null, $"seed {seed}: {failure}");
            events += simulation.Events;
        }

        _output.WriteLine($"{count} seeds from {first}: {events} events");
    }
}
