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

    private static readonly Problem _overload = new(
        "outbox_backlog",
        Severity.Warning,
        "messages",
        "Writes send messages faster than their topics store them, so these writes are slowed down.",
        "Send fewer or smaller messages with writes, or give the members faster disks and more CPU time.");

    /// <summary>Writes the metrics with their current values.</summary>
    public static void Write(MetricsText text, RegionOutboxRelay relay, BackPressure pressure)
    {
        text.Counter(
            "sampan_outbox_messages_total",
            "Messages of writes that this member has moved to their topics.",
            relay.Delivered);
        text.Gauge(
            "sampan_outbox_waiting_bytes",
            "Size of the messages of writes that wait for this member's relay, with 1 KiB more for each.",
            relay.Measure().TotalBytes);
        text.Counter(
            "sampan_outbox_delayed_messages_total",
            "Messages of writes that this member has delayed, because too many were waiting.",
            pressure.Counts.Delayed);
        text.Counter(
            "sampan_outbox_refused_messages_total",
            "Messages of writes that this member has refused, because too many were waiting.",
            pressure.Counts.Refused);
        text.Gauge(
            "sampan_outbox_blocked_topics",
            "Topics to which this member cannot move the messages of writes.",
            relay.ListHeld(TimeSpan.Zero).Count(held => held.Topic is not HeldTopics.WrongKeys));
    }

    /// <summary>Returns a problem for each topic whose messages have waited too long, and one for overload.</summary>
    public static IEnumerable<Problem> FindProblems(RegionOutboxRelay relay, BacklogJob backlog) =>
        relay.ListHeld(_patience)
            .Take(ProblemsMax).Select(held => Describe(held.Topic, held.Reason))
            .Concat(backlog.WasBehind(_patience) ? [_overload] : []);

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
