using System.Text.Json.Serialization;
using Sampan.Queue.Catalog.Consumers;

namespace Sampan.Queue.Catalog;

/// <summary>
/// The state of the catalog: members, topics and consumer groups. Each member has a copy. Only the thread that applies
/// commands may use it; other threads use a <see cref="CatalogView"/> or a query.
/// </summary>
internal sealed class CatalogState
{
    /// <summary>The largest number of partitions of all topics together.</summary>
    public const int PartitionsMax = 10_000;

    private const int KnownFormat = 2;

    /// <summary>
    /// The version of the stored state. A later one throws an <see cref="InvalidDataException"/>, because this release
    /// would drop the fields that it does not know.
    /// </summary>
    public int Format
    {
        get;
        set => field = value <= KnownFormat ? value : throw new InvalidDataException(
            $"the catalog of the queue has format {value}, and this version of Sampan reads format {KnownFormat}: "
            + "update this member");
    } = 1;

    /// <summary>The members that accept Kafka's clients, by store ID.</summary>
    [JsonObjectCreationHandling(JsonObjectCreationHandling.Populate)]
    public SortedDictionary<ulong, KafkaMember> Members { get; } = [];

    /// <summary>The topics, by name.</summary>
    [JsonObjectCreationHandling(JsonObjectCreationHandling.Populate)]
    public SortedDictionary<string, Topic> Topics { get; } = new(StringComparer.Ordinal);

    /// <summary>The consumer groups with their offsets.</summary>
    public ConsumerGroupTable Consumers { get; set; } = new();

    /// <summary>Rises whenever a member or a topic changes.</summary>
    public long Version { get; set; }

    /// <summary>The ID that the next new member gets in Kafka's protocol.</summary>
    public int NextKafkaId { get; set; }

    /// <summary>The highest ID that a topic has had.</summary>
    public long LastTopicId { get; set; }

    /// <summary>The highest ID that a producer has had.</summary>
    public long LastProducerId { get; set; }

    /// <summary>Producers with a lower ID got it before this catalog existed, from an earlier cluster.</summary>
    public long FirstProducerId { get; set; }

    /// <summary>The names of the topics that were deleted last, beginning with the oldest.</summary>
    [JsonObjectCreationHandling(JsonObjectCreationHandling.Populate)]
    public List<string> DeletedTopics { get; } = [];

    /// <summary>
    /// Those of <see cref="DeletedTopics"/> that running consumers had subscribed to; null if there are none. No result
    /// of a command depends on it, so a release that drops this field can still be a replica.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string[]? DeletedInUse { get; set; }

    /// <summary>
    /// The topics whose creation was refused; null if there are none. Their first use must not create them with the
    /// defaults instead. As with <see cref="DeletedInUse"/>, no result of a command depends on this field.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string[]? RefusedTopics { get; set; }

    /// <summary>Keeps a release that would ignore a setting of this topic from reading the state.</summary>
    public void RaiseFormatFor(Topic topic) => Format = Math.Max(Format, topic.HasExtendedSettings ? 2 : 1);

    /// <summary>Precedes a change that format 1 cannot store. The format never goes back.</summary>
    public void UseLatestFormat() => (Format, Version) = (KnownFormat, Format == KnownFormat ? Version : Version + 1);
}
