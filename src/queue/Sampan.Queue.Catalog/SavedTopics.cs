using System.Text.Json;

namespace Sampan.Queue.Catalog;

/// <summary>The topics in a backup, with their partitions and settings.</summary>
internal static class SavedTopics
{
    /// <summary>Marks a restored topic until the new catalog knows its first producer ID.</summary>
    public const long AnyProducer = long.MaxValue;

    /// <summary>Encodes topics.</summary>
    public static byte[] Encode(IEnumerable<Topic> topics) =>
        JsonSerializer.SerializeToUtf8Bytes([.. topics], CatalogJson.Default.TopicArray);

    /// <summary>Decodes what <see cref="Encode"/> returned; no topics for null, and null if it is not valid.</summary>
    public static Topic[]? Decode(byte[]? json)
    {
        try
        {
            var topics = json is null ? [] : JsonSerializer.Deserialize(json, CatalogJson.Default.TopicArray) ?? [];
            return Array.TrueForAll(topics, topic => topic is { Name: not null, Regions: not null }) ? topics : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>
    /// Adds topics and consumer groups to an empty catalog. The topics get new IDs, as if they had been deleted and
    /// created again, because clients can know later messages of the former topics.
    /// </summary>
    /// <param name="state">The state.</param>
    /// <param name="topics">The topics.</param>
    /// <param name="groups">The consumer groups.</param>
    /// <param name="regions">The queue regions.</param>
    /// <param name="endOf">Returns the offset of the new life for a saved topic and a partition.</param>
    public static void Restore(
        CatalogState state,
        Topic[] topics,
        List<SavedGroup> groups,
        IReadOnlyList<ulong> regions,
        Func<Topic, int, long> endOf)
    {
        var next = 0;
        state.UseLives();
        state.Losses++;
        state.LastTopicId = topics.Max(topic => topic.Id);
        groups.ForEach(group => group.Restore(state));
        foreach (var saved in topics)
        {
            ulong[] places = [.. saved.Regions.Select(_ => regions[next++ % regions.Count])];
            var topic = saved with { Id = ++state.LastTopicId, Regions = places, FirstProducerId = AnyProducer };

            // All members must write the same state, so the time of the first start raises this epoch.
            PartitionLives.Cut(
                state, topic, number => new(LeaderEpochs.FirstOf(saved, number), endOf(saved, number), Term: 0));
        }
    }

    /// <summary>Returns a restored topic at the first start of its cluster.</summary>
    public static Topic Continue(Topic topic, long firstProducerId, DateTimeOffset now)
    {
        var lives = topic.Lives?.Select(EpochEntry[] (all) =>
            [.. all[..^1], all[^1] with { Epoch = LeaderEpochs.AfterLoss(all[^1].Epoch, now) }]);
        return topic with { FirstProducerId = firstProducerId, Lives = lives?.ToArray() };
    }
}
