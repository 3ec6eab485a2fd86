namespace Sampan.Queue.Catalog;

/// <summary>The members and topics of the catalog at one time. It never changes, so any thread can use it.</summary>
internal sealed class CatalogView
{
    // The copy of a failed message also has the error, and further headers.
    private const int AddedBytes = 16 << 10;

    private readonly Topic[] _large;
    private readonly Dictionary<string, Topic> _byName;
    private readonly Dictionary<long, Topic> _byId;
    private readonly HashSet<string> _deleted, _deletedInUse;

    private CatalogView(CatalogState state)
    {
        Version = state.Version;
        Losses = state.Losses;
        LastTopicId = state.LastTopicId;
        Members = [.. state.Members.Values.OrderBy(member => member.KafkaId)];
        _large = [.. state.Topics.Values.Where(topic => topic.BatchBytesMax > TopicSettings.BasicBatchBytesMax)];
        Topics =
        [
            .. state.Topics.Values.Select(
                one => FindInheritedLimit(one.Name) is { } bytes ? one with { InheritedBytesMax = bytes } : one),
        ];
        _byName = Topics.ToDictionary(topic => topic.Name, StringComparer.Ordinal);
        _byId = Topics.ToDictionary(topic => topic.Id);
        _deleted = new HashSet<string>(state.DeletedTopics, StringComparer.Ordinal);
        _deletedInUse = new HashSet<string>(state.DeletedInUse ?? [], StringComparer.Ordinal);
    }

    /// <summary>The view of a catalog without members and topics.</summary>
    public static CatalogView Empty { get; } = new(new CatalogState());

    /// <inheritdoc cref="CatalogState.Losses"/>
    public long Losses { get; }

    /// <summary>Is higher in a later view.</summary>
    public long Version { get; }

    /// <summary>The highest ID that a topic has had. A missing topic with an ID up to this one was deleted.</summary>
    public long LastTopicId { get; }

    /// <summary>The members that accept Kafka's clients, ordered by their ID in Kafka's protocol.</summary>
    public IReadOnlyList<KafkaMember> Members { get; }

    /// <summary>The topics, ordered by name.</summary>
    public IReadOnlyList<Topic> Topics { get; }

    /// <summary>
    /// Copies a state, on the thread that applies commands. Returns <paramref name="previous"/>, an earlier view of the
    /// same catalog, if no member or topic has changed since.
    /// </summary>
    public static CatalogView Of(CatalogState state, CatalogView? previous) =>
        previous?.Version == state.Version ? previous : new CatalogView(state);

    /// <summary>Returns the topic with this name, or null.</summary>
    public Topic? FindTopic(string name) => _byName.GetValueOrDefault(name);

    /// <summary>Returns the topic with this ID, or null.</summary>
    public Topic? FindTopic(long id) => _byId.GetValueOrDefault(id);

    /// <summary>
    /// Returns the batch size that a topic of dead letters or retries needs for the large messages of the topic that it
    /// belongs to; otherwise null.
    /// </summary>
    public int? FindInheritedLimit(string name) => Path.GetExtension(name) is Topic.DeadSuffix or Topic.RetrySuffix
        && Array.FindLast(_large, topic => name.StartsWith($"{topic.Name}.", StringComparison.Ordinal)) is { } source
            ? Math.Min(source.BatchBytesMax, int.MaxValue - AddedBytes) + AddedBytes
            : null;

    /// <summary>Whether one of the topics that were deleted last had this name.</summary>
    public bool WasDeleted(string name) => _deleted.Contains(name);

    /// <summary>Whether a topic with this name was deleted while running consumers had subscribed to it.</summary>
    public bool WasDeletedInUse(string name) => _deletedInUse.Contains(name);

    /// <summary>Returns the member with this store ID, or null if it has no address for Kafka's clients.</summary>
    public KafkaMember? FindMember(ulong store)
    {
        for (var i = 0; i < Members.Count; i++)
        {
            if (Members[i].Store == store)
            {
                return Members[i];
            }
        }

        return null;
    }
}
