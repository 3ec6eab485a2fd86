using Sampan.Queue.Catalog;
using Sampan.Queue.Delays;
using Sampan.Queue.Hosting;
using Sampan.Server.Health;

namespace Sampan.Server.Queue;

/// <summary>The problems of topics that keep messages beyond the default retention.</summary>
internal static class RetentionHealth
{
    private const string Code = "messages_overdue";
    private const int ProblemsMax = 10;

    /// <summary>Returns a problem for each topic.</summary>
    public static IEnumerable<Problem> FindProblems(IEnumerable<OverdueMessages> overdue) => overdue.Take(ProblemsMax)
        .Select(one => one.Handler is { } group ? DescribeUnhandled(one.Topic, group) : DescribeUnread(one.Topic));

    private static Problem DescribeUnhandled(string topic, string group)
    {
        var retries = topic.EndsWith($".{group}{Topic.RetrySuffix}", StringComparison.Ordinal)
            ? topic
            : DeadLetters.RetryTopicOf(topic, group);
        return new(
            Code,
            Severity.Warning,
            topic,
            $"Messages of {topic} have waited for the handler in the group {group} for more than 7 days, so the topic "
                + "keeps growing.",
            $"Start or repair the handler. To give up the group, run `sampan consumers delete {group}`. To give up "
                + $"only this handler, run `sampan topics delete {retries}`.");
    }

    private static Problem DescribeUnread(string topic) => new(
        Code,
        Severity.Warning,
        topic,
        $"No consumer group reads {topic}, so the topic keeps messages that are older than 7 days.",
        $"Check the name in its senders, start its handler, or run `sampan topics delete {topic}`. To let the messages "
            + $"expire, run `sampan topics set {topic} retention.ms=7d`.");
}
