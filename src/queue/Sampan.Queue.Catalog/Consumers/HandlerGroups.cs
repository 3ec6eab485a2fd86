namespace Sampan.Queue.Catalog.Consumers;

/// <summary>
/// Finds the handlers of Sampan's services. A handler registers at its start: it creates the topic
/// <c>TOPIC.GROUP.retry</c>, and joins the consumer group <c>GROUP</c>. Deleting one of the two retires the handler.
/// </summary>
internal static class HandlerGroups
{
    /// <summary>Returns the topics that each group of handlers reads, including its topics for retries.</summary>
    public static ILookup<string, string> FindTopics(CatalogState state) =>
        List(state).ToLookup(one => one.Group, one => one.Topic, StringComparer.Ordinal);

    /// <summary>Returns the groups that have registered for a topic. Those that still exist are its handlers.</summary>
    public static IEnumerable<string> ListRegistered(string topic, IEnumerable<string> topics) => topics
        .Where(name => name.EndsWith(Topic.RetrySuffix, StringComparison.Ordinal))
        .Select(retries => retries[..^Topic.RetrySuffix.Length])
        .Where(both => both.StartsWith($"{topic}.", StringComparison.Ordinal))
        .Select(both => both[(topic.Length + 1)..]);

    private static IEnumerable<(string Group, string Topic)> List(CatalogState state)
    {
        foreach (var retries in state.Topics.Keys)
        {
            if (!retries.EndsWith(Topic.RetrySuffix, StringComparison.Ordinal))
            {
                continue;
            }

            // Both names can contain dots.
            var both = retries[..^Topic.RetrySuffix.Length];
            for (var dot = both.IndexOf('.', StringComparison.Ordinal); dot >= 0; dot = both.IndexOf('.', dot + 1))
            {
                var topic = both[..dot];
                var group = both[(dot + 1)..];
                if (state.Consumers.Groups.ContainsKey(group) && IsKnown(topic))
                {
                    yield return (group, topic);
                    yield return (group, retries);
                }
            }
        }

        // The retries of a deleted topic still wait for their handler.
        bool IsKnown(string topic) => state.Topics.ContainsKey(topic) || state.DeletedTopics.Contains(topic);
    }
}
