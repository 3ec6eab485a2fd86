using System.CommandLine;
using Sampan.Load.Kit;
using Sampan.Load.Regions;

namespace Sampan.Load.Queues;

/// <summary>Measures the figures that are required of the message queue.</summary>
internal static class QueueCommand
{
    private const int KeyMebibytes = 512;

    /// <summary>Returns the command.</summary>
    public static Command Command(Option<int> runs, Option<int> seconds)
    {
        var only = Figures.Only(["speed", "failover", "large", "rest", "delays", "start", "neighbors"]);
        var warmUp = new Option<int>("--warm-up-mib")
        {
            Description = "MiB of messages that Sampan and Kafka get before their highest rates are measured.",
            DefaultValueFactory = _ => 1536,
        };
        var large = new Option<int>("--large-mb")
        {
            Description = "MB of messages in the part `large`, which needs four times as much disk space.",
            DefaultValueFactory = _ => 10_000,
        };
        var command = new Command(
            "queue",
            "Measures the message queue of three members with messages of 1 KB, and prints each figure beside the\n"
            + "required one. The part `speed` compares it with three nodes of RabbitMQ with quorum queues, if\n"
            + "`rabbitmq-server` and `epmd` are in PATH, and with Kafka, if its scripts are.\n"
            + "Exit code 1 if a figure is missed.")
        {
            only, runs, seconds, warmUp, large,
        };
        command.SetAction((parsed, cancellation) =>
        {
            var run = new RegionRun(
                parsed.GetValue(runs), TimeSpan.FromSeconds(parsed.GetValue(seconds)), KeyMebibytes, cancellation);
            return Figures.MeasureAsync(
                [
                    ("speed", _ => new QueueSpeed(run, (long)parsed.GetValue(warmUp) << 20).MeasureAsync()),
                    ("failover", _ => QueueFailover.MeasureAsync(run)),
                    ("large", _ => LargeQueue.MeasureAsync(run, parsed.GetValue(large))),
                    ("rest", _ => RestingPartitions.MeasureAsync(run)),
                    ("delays", _ => DelayedMessages.MeasureAsync(run)),
                    ("start", _ => LocalStart.MeasureAsync(run)),
                    ("neighbors", _ => Neighbors.MeasureAsync(run)),
                ],
                parsed.GetValue(only) ?? [],
                cancellation);
        });
        return command;
    }
}
