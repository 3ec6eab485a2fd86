namespace Sampan.Queue.Catalog;

/// <summary>The outcome of a command for a topic. The values are stored with the results of commands.</summary>
internal enum TopicStatus
{
    /// <summary>The change was made, or would be made.</summary>
    Done = 0,

    /// <summary>A topic with this name exists.</summary>
    AlreadyExists = 1,

    /// <summary>No topic has this name.</summary>
    UnknownTopic = 2,

    /// <summary>A topic cannot have this name.</summary>
    InvalidName = 3,

    /// <summary>The number of partitions is too low.</summary>
    InvalidPartitions = 4,

    /// <summary>A setting is unknown, or cannot have this value.</summary>
    InvalidSetting = 5,

    /// <summary>The cluster would have more than <see cref="CatalogState.PartitionsMax"/> partitions.</summary>
    TooManyPartitions = 6,

    /// <summary>The cluster has fewer replicas than the caller requires. No command returns it.</summary>
    TooFewReplicas = 7,
}
