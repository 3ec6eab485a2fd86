using System.Globalization;
using Sampan.Lives.Tests.Machines;

namespace Sampan.Lives.Tests;

/// <summary>Real members and embedded stores live through the events that a seed chooses.</summary>
[Collection(Simulator.Shared)]
[Trait("Level", "Slow")]
public sealed class LivesTests(Simulator simulator)
{
    [Theory]
    [InlineData("embedded")]
    [InlineData("members")]
    [InlineData("handlers")]
    [InlineData("sagas")]
    [Trait("Level", "Nightly"), Trait("Part", "seeds")]
    public async Task A_seed_repeats_exactly_in_another_process(string kind)
    {
        using var other = new Simulator();

        var first = await simulator.TryAsync(Program.ScenarioOf(kind), seed: 1);
        var second = await other.TryAsync(Program.ScenarioOf(kind), seed: 1);

        Assert.True(first.Failure is null, first.Details);
        Assert.Equal(first.Details, second.Details);
        Assert.Equal(first.Hash, second.Hash);
    }

    [Theory]
    [InlineData("embedded", 4)]
    [InlineData("disk", 3)]
    [InlineData("deployments", 2)]
    [InlineData("releases", 4)]
    [InlineData("ledger", 3)]
    [InlineData("outbox", 2)]
    [InlineData("handlers", 3)]
    [InlineData("members", 1)]
    [InlineData("watches", 1)]
    [InlineData("sagas", 1)]
    [Trait("Part", "seeds")]
    public async Task A_cluster_is_like_a_new_one_after_each_event(string kind, int lives)
    {
        var outcomes = new List<Outcome>();
        foreach (var seed in Enumerable.Range(Read("SAMPAN_SEED") ?? 2, Read("SAMPAN_LIVES") ?? lives))
        {
            outcomes.Add(await simulator.TryAsync(Program.ScenarioOf(kind), (ulong)seed));
            outcomes.RemoveAll(outcome => outcome.Failure is null);
        }

        var causes = string.Join('\n', outcomes.Select(outcome => outcome.Failure));
        Assert.True(outcomes is [], $"{causes}\n\n{outcomes.FirstOrDefault()?.Details}");
    }

    private static int? Read(string variable) => Environment.GetEnvironmentVariable(variable) is { Length: > 0 } text
        ? int.Parse(text, CultureInfo.InvariantCulture)
        : null;
}
