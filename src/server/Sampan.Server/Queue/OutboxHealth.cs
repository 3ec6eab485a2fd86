using Sampan.Grpc;
using Sampan.Placement.Rules;
using Sampan.Queue.Outbox;
using Sampan.Server.Health;

namespace Sampan.Server.Queue;

/// <summary>The metrics and problems of the messages that commit with writes.</summary>
internal static class OutboxHealth
{
    private const string Code = "outbox_blocked";
    private const int ProblemsMax = 10;

    private static readonly TimeSpan _patience = TimeSpan.FromSeconds(10);

    /// <summary>Writes the metrics with their current values.</summary>
    public static void Write(MetricsText text, OutboxRelay relay)
    {
        text.Counter(
            "sampan_outbox_messages_total",
            "Messages of writes that this member has moved to their topics.",
            relay.Delivered);
        text.Gauge(
            "sampan_outbox_blocked_topics",
            "Topics to which this member cannot move the messages of writes.",
            relay.ListHeld(TimeSpan.Zero).Count(held => held.Topic is not HeldTopics.WrongKeys));
    }

    /// <summary>Returns a problem for each topic whose messages have waited too long.</summary>
    public static IEnumerable<Problem> FindProblems(OutboxRelay relay) =>
        relay.ListHeld(_patience).Take(ProblemsMax).Select(held => Describe(held.Topic, held.Reason));

    private static Problem Describe(string topic, string reason) => topic is HeldTopics.WrongKeys
        ? new(
            Code,
            Severity.Warning,
            "keys",
            $"A key below {OutboxKeys.Prefix} is not the message of a write, so it is never sent.",
            $"Find it with `sampan kv scan {OutboxKeys.Prefix}`, and delete it.")
        : new(
            Code,
            Severity.Critical,
            topic,
            $"Committed writes have messages for {topic} that cannot be sent, because {reason}.",
            "The messages wait until the topic exists and is available.");
}
