using Sampan.Base;
using Sampan.Queue.Catalog.Commands;
using Sampan.Queue.Catalog.Consumers;
using Sampan.Queue.Catalog.Queries;

namespace Sampan.Queue.Catalog.Tests;

/// <summary>Purpose: all members have the same catalog, also after crashes and snapshots.</summary>
public sealed class DeterminismTests
{
    [Fact]
    [Trait("Level", "Slow")]
    public void All_members_reach_the_same_state() => StateSimulation.Run(
        CatalogCommands.CreateSet(),
        DrawCommand,
        prng => prng.Chance(1, 2) ? new ListTopics() : new ListConsumerGroups(),
        seeds: 2);

    private static IStateCommand<CatalogState> DrawCommand(Prng prng)
    {
        // The order of these names depends on the comparer.
        var (topic, group) = (prng.Chance(1, 2) ? "a" : "B", prng.Chance(1, 2) ? "x" : "Y");
        var number = prng.NextBelow(4);
        Consumer[] members = prng.Chance(1, 2) ? [] : [TestCatalog.NewConsumer("m", topic: topic)];
        return prng.NextBelow(12) switch
        {
            0 => new SetMember((ulong)number, "host", number),
            1 => new NextProducerId(),
            2 or 3 => new CreateTopic(topic, number, [], [7, 8]),
            4 => new AddPartitions(topic, number, [7, 8, 9]),
            5 => new ChangeSettings(topic, [new("cleanup.policy", (SettingOperation)number, "compact")]),
            6 => new DeleteTopic(topic),
            7 => new SaveMembership(group, new Membership(number, number, "consumer", "range", members)),
            8 => new DeleteOffsets(group, [new(topic, [number])]),
            9 => new DeleteConsumerGroup(group),
            _ => new CommitOffsets(group, number - 1, [new(topic, [new(number / 2, number, "text")])]),
        };
    }
}
