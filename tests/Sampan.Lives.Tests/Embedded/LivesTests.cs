using System.Globalization;
using Sampan.Model;
using Sampan.Simulation;
using Xunit.Abstractions;

namespace Sampan.Lives.Tests.Embedded;

/// <summary>Real embedded stores in the simulator.</summary>
public sealed class LivesTests(ITestOutputHelper output)
{
    // This life meets a known fault: the last of the limits in docs/internals/identity.md.
    private const int StuckLearner = 14;

    [Fact]
    [Trait("Level", "Slow")]
    public void A_seed_repeats_exactly()
    {
        var (first, second) = (Operator.Run(1), Operator.Run(1));

        Assert.Equal(first.Trace, second.Trace);
        Assert.Equal(first.Timeline.Hash, second.Timeline.Hash);
        output.WriteLine($"{first.Timeline.EventCount} events, with the hash {first.Timeline.Hash}");
    }

    [Fact]
    [Trait("Level", "Slow")]
    [Trait("Part", "seeds")]
    public void A_cluster_is_like_a_new_one_after_each_event()
    {
        var (first, count) = (Read("SAMPAN_SEED") ?? 1, Read("SAMPAN_LIVES") ?? 20);

        var failures = Enumerable.Range(first, count).Except([StuckLearner])
            .Select(seed => Record.Exception(() => Operator.Run((ulong)seed))).OfType<Exception>().ToArray();

        var causes = string.Join('\n', failures.Select(failure => failure.Message.Split('\n')[0]));
        Assert.True(failures is [], $"{failures.Length} of {count} failed:\n{causes}\n\n{failures.FirstOrDefault()}");
    }

    [Fact]
    [Trait("Level", "Slow")]
    public void A_learner_that_refuses_a_readmitted_leader_catches_up_with_another_leader() =>
        Operator.Run(StuckLearner, (world, cluster) =>
        {
            var fault = Assert.Throws<SimulationFailedException>(new Operator(world, cluster).Live);
            Assert.EndsWith("LearnerNotReady", fault.Message, StringComparison.Ordinal);

            Assert.Null(cluster.Members[0].Call(store => store.Group<Journal>(1).TransferLeadershipAsync(5)));

            cluster.Change(1, MembershipChange.AddVoter(new StoreId(6)), members => members.Voters.Length == 4);
        });

    private static int? Read(string variable) => Environment.GetEnvironmentVariable(variable) is { Length: > 0 } text
        ? int.Parse(text, CultureInfo.InvariantCulture)
        : null;
}
