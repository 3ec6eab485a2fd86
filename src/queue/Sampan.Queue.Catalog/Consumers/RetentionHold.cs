namespace Sampan.Queue.Catalog.Consumers;

/// <summary>The messages of a partition that stay, however old they are.</summary>
/// <param name="Offset">The first of them.</param>
/// <param name="Handler">The consumer group of the slowest handler; null if no handler causes the hold.</param>
internal readonly record struct RetentionHold(long Offset, string? Handler)
{
    /// <summary>Keeps no message.</summary>
    public static RetentionHold None => new(long.MaxValue, Handler: null);

    /// <summary>Decides which messages of a partition stay.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="partition">The number of the partition.</param>
    /// <param name="readers">The consumer groups that read the topic.</param>
    public static RetentionHold Of(Topic topic, int partition, IEnumerable<TopicReader> readers)
    {
        if (topic.FindSetting(TopicSettings.RetentionMs) is not null)
        {
            return None;
        }

        var hold = None;
        var hasReader = false;
        foreach (var reader in readers)
        {
            hasReader = true;
            if (reader.IsHandler && reader.NeededFrom(partition) < hold.Offset)
            {
                hold = new(reader.NeededFrom(partition), reader.Group);
            }
        }

        // Without any reader, the sender has mistyped the name, or its handler has not started yet.
        return hasReader ? hold : new(Offset: 0, Handler: null);
    }
}
