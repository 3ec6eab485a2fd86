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

    /// <summary>Decodes what <see cref="Encode"/> returned; no topics for null.</summary>
    public static Topic[] Decode(byte[]? json) =>
        json is null ? [] : JsonSerializer.Deserialize(json, CatalogJson.Default.TopicArray) ?? [];

    /// <summary>
    /// Adds topics to an empty catalog. They get new IDs, as if they had been deleted and created again,
    /// because clients can know later messages of the former topics.
    /// </summary>
    public static void Restore(CatalogState state, Topic[] topics, IReadOnlyList<ulong> regions)
    {
        var next = 0;
        (state.LastTopicId, state.Version) = (topics.Max(topic => topic.Id), 1);
        foreach (var topic in topics)
        {
            ulong[] places = [.. topic.Regions.Select(_ => regions[next++ % regions.Count])];
            state.Topics.Add(topic.Name, new(topic.Name, ++state.LastTopicId, places, topic.Settings, AnyProducer));
            state.RaiseFormatFor(topic);
        }
    }
}
