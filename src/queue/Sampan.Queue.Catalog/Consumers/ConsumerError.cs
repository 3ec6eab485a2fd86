namespace Sampan.Queue.Catalog.Consumers;

/// <summary>The outcome of a consumer's request. The values are Kafka's error codes, and are stored.</summary>
internal enum ConsumerError : short
{
    /// <summary>The request succeeded.</summary>
    None = 0,

    /// <summary>The topic or the partition does not exist.</summary>
    UnknownTopicOrPartition = 3,

    /// <summary>The offsets cannot be read at present. The client asks again.</summary>
    RequestTimedOut = 7,

    /// <summary>The text of an offset is too long.</summary>
    OffsetMetadataTooLarge = 12,

    /// <summary>The coordinator cannot answer yet. The consumer retries the request.</summary>
    CoordinatorLoadInProgress = 14,

    /// <summary>The catalog did not answer. The consumer retries the request.</summary>
    CoordinatorNotAvailable = 15,

    /// <summary>This member does not lead the catalog.</summary>
    NotCoordinator = 16,

    /// <summary>The consumer group has another generation.</summary>
    IllegalGeneration = 22,

    /// <summary>The consumer shares no protocol with the other members.</summary>
    InconsistentGroupProtocol = 23,

    /// <summary>A consumer group cannot have this name.</summary>
    InvalidGroupId = 24,

    /// <summary>The consumer is not a member.</summary>
    UnknownMemberId = 25,

    /// <summary>The session timeout is out of range.</summary>
    InvalidSessionTimeout = 26,

    /// <summary>The consumer must join again.</summary>
    RebalanceInProgress = 27,

    /// <summary>The catalog has its largest number of offsets or of consumer groups.</summary>
    InvalidCommitOffsetSize = 28,

    /// <summary>The user lacks the right for the topic.</summary>
    TopicAuthorizationFailed = 29,

    /// <summary>The user lacks the right for the consumer group.</summary>
    GroupAuthorizationFailed = 30,

    /// <summary>The fields of the request contradict each other.</summary>
    InvalidRequest = 42,

    /// <summary>The consumer group has members.</summary>
    NonEmptyGroup = 68,

    /// <summary>The consumer group does not exist.</summary>
    GroupIdNotFound = 69,

    /// <summary>The consumer must join again with the ID of the answer.</summary>
    MemberIdRequired = 79,

    /// <summary>A limit of the number or size of consumer groups is reached.</summary>
    GroupMaxSizeReached = 81,

    /// <summary>A later consumer has the same instance ID.</summary>
    FencedInstanceId = 82,

    /// <summary>A member of the consumer group reads the topic.</summary>
    GroupSubscribedToTopic = 86,

    /// <summary>The member has an outdated epoch. It must give up its partitions and join again.</summary>
    FencedMemberEpoch = 110,

    /// <summary>The member with this instance ID has not stopped.</summary>
    UnreleasedInstanceId = 111,

    /// <summary>The coordinator cannot assign the partitions in this way.</summary>
    UnsupportedAssignor = 112,

    /// <summary>A commit has an outdated epoch.</summary>
    StaleMemberEpoch = 113,

    /// <summary>The regular expression of a subscription is not valid.</summary>
    InvalidRegularExpression = 128,
}
