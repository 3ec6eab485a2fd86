namespace Sampan.Queue.Catalog.Consumers;

/// <summary>The subscription and partitions of a member of an <see cref="AssigningGroup"/>. It never changes.</summary>
internal sealed record MemberShare
{
    // Upper bounds for the JSON of all fields, of a topic without its name, and of a partition.
    private const int FixedBytes = 200, TopicBytes = 56, PartitionBytes = 5;

    /// <summary>Rises whenever the member's partitions change. It is the generation of a classic member.</summary>
    public int Epoch { get; init; }

    /// <summary>The epoch that the member has if it missed the last answer; null after a new start.</summary>
    public int? PreviousEpoch { get; init; }

    /// <summary>Whether a static member has stopped, so that its partitions wait for its next process.</summary>
    public bool IsAway { get; init; }

    /// <summary>The topics that it has subscribed to by name.</summary>
    public string[] Topics { get; init; } = [];

    /// <summary>The regular expression that it has subscribed to; empty for none.</summary>
    public string Pattern { get; init; } = string.Empty;

    /// <summary>The topics that match the expression, and that its user may see.</summary>
    public string[] Matches { get; init; } = [];

    /// <summary>The assignor that it prefers, or null.</summary>
    public string? Assignor { get; init; }

    /// <summary>Its setting <c>client.rack</c>, which is only displayed.</summary>
    public string? Rack { get; init; }

    /// <summary>The partitions that it may read.</summary>
    public AssignedTopic[] Assigned { get; init; } = [];

    /// <summary>The partitions that it must give up. No other member gets them until it has confirmed that.</summary>
    public AssignedTopic[] Revoking { get; init; } = [];

    /// <summary>Returns all topics of its subscription.</summary>
    public IEnumerable<string> ListTopics() => Topics.Union(Matches, StringComparer.Ordinal);

    /// <summary>Returns all partitions that it may be reading.</summary>
    public IEnumerable<AssignedPartition> ListOwned() => AssignedTopic.Unpack(Assigned.Concat(Revoking));

    /// <summary>
    /// Whether it may commit. A heartbeat can overtake a commit, so the previous epoch stays valid for the partitions
    /// that it still has. They had no other owner in between, because losing and regaining one takes two epochs.
    /// </summary>
    public bool MayCommit(int epoch, TopicOffsets[] topics) => epoch == Epoch
        || (epoch == PreviousEpoch && !topics
            .SelectMany(topic => topic.Offsets.Select(offset => (topic.Topic, offset.Partition)))
            .Except(ListOwned().Select(owned => (owned.Topic, owned.Number)))
            .Any());

    /// <summary>Returns an upper bound for the length of its JSON.</summary>
    public long CountBytes() => FixedBytes + Consumer.BytesOf(Pattern) + Consumer.BytesOf(Rack)
        + Topics.Concat(Matches).Sum(topic => 3 + Consumer.BytesOf(topic))
        + Assigned.Concat(Revoking)
            .Sum(topic => TopicBytes + Consumer.BytesOf(topic.Topic) + (PartitionBytes * topic.Partitions.Length));
}
