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

    private const int ExtendedFormat = 2, LivesFormat = 3, KnownFormat = LivesFormat;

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
    /// Those of <see cref="DeletedTopics"/> that running consumers had subscribed to, and whose ends are not stored;
    /// null if there are none. No result of a command depends on it.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string[]? DeletedInUse { get; set; }

    /// <summary>
    /// The topics whose creation was refused; null if there are none. Their first use must not create them with the
    /// defaults instead. As with <see cref="DeletedInUse"/>, no result of a command depends on this field.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string[]? RefusedTopics { get; set; }

    /// <summary>The ends of <see cref="DeletedTopics"/>, until a new topic has the name.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public SortedDictionary<string, TopicEnd>? TopicEnds
    {
        get;
        set => field = value is null ? null : new(value, StringComparer.Ordinal);
    }

    /// <summary>The last reported term of each queue region; null before <see cref="LivesFormat"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public SortedDictionary<ulong, ulong>? RegionTerms { get; set; }

    /// <summary>Rises with each restore, and with each region that continues after a loss.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long Losses { get; set; }

    /// <summary>Keeps a release that would ignore a setting of this topic from reading the state.</summary>
    public void RaiseFormatFor(Topic topic) => Format = Math.Max(Format, topic.HasExtendedSettings ? 2 : 1);

    /// <summary>Precedes a change that format 1 cannot store. The format never goes back.</summary>
    public void UseExtendedFormat()
    {
        if (Format < ExtendedFormat)
        {
            Format = ExtendedFormat;
            Version++;
        }
    }

    /// <summary>Precedes a change of lives, and returns <see cref="RegionTerms"/>.</summary>
    public SortedDictionary<ulong, ulong> UseLives()
    {
        Format = LivesFormat;
        Version++;
        return RegionTerms ??= [];
    }
}
