namespace Sampan.Queue.Kafka;

/// <summary>
/// Kafka's error codes. <c>UNKNOWN_SERVER_ERROR</c> is missing on purpose: after it, an idempotent producer begins a
/// new epoch, and its messages are stored twice.
/// </summary>
internal enum KafkaError : short
{
    /// <summary>The request succeeded.</summary>
    None = 0,

    /// <summary>The partition does not have this offset.</summary>
    OffsetOutOfRange = 1,

    /// <summary>A batch has a wrong length or checksum.</summary>
    CorruptMessage = 2,

    /// <summary>The topic or the partition does not exist.</summary>
    UnknownTopicOrPartition = 3,

    /// <summary>The partition has no leader at present.</summary>
    LeaderNotAvailable = 5,

    /// <summary>Another member leads the partition.</summary>
    NotLeaderOrFollower = 6,

    /// <summary>The outcome is unknown.</summary>
    RequestTimedOut = 7,

    /// <summary>A batch exceeds the limit.</summary>
    MessageTooLarge = 10,

    /// <summary>The text of a committed offset exceeds the limit.</summary>
    OffsetMetadataTooLarge = 12,

    /// <summary>The coordinator is not ready yet.</summary>
    CoordinatorLoadInProgress = 14,

    /// <summary>There is no coordinator at present.</summary>
    CoordinatorNotAvailable = 15,

    /// <summary>Another member is the coordinator.</summary>
    NotCoordinator = 16,

    /// <summary>The name is not valid for a topic.</summary>
    InvalidTopic = 17,

    /// <summary>The region is busy, and did not store the batch.</summary>
    NotEnoughReplicas = 19,

    /// <summary>The field <c>acks</c> is not -1, 0 or 1.</summary>
    InvalidRequiredAcks = 21,

    /// <summary>The consumer group has another generation.</summary>
    IllegalGeneration = 22,

    /// <summary>The consumer shares no protocol with its consumer group.</summary>
    InconsistentGroupProtocol = 23,

    /// <summary>The name is not valid for a consumer group.</summary>
    InvalidGroupId = 24,

    /// <summary>The consumer group does not have this member.</summary>
    UnknownMemberId = 25,

    /// <summary>The session timeout is out of range.</summary>
    InvalidSessionTimeout = 26,

    /// <summary>The consumer must join again.</summary>
    RebalanceInProgress = 27,

    /// <summary>No more offsets can be stored.</summary>
    InvalidCommitOffsetSize = 28,

    /// <summary>The user lacks the right for the topic.</summary>
    TopicAuthorizationFailed = 29,

    /// <summary>The user lacks the right for the consumer group.</summary>
    GroupAuthorizationFailed = 30,

    /// <summary>The user lacks the role <c>root</c>.</summary>
    ClusterAuthorizationFailed = 31,

    /// <summary>A timestamp is outside the limits of its topic.</summary>
    InvalidTimestamp = 32,

    /// <summary>The mechanism is not PLAIN.</summary>
    UnsupportedSaslMechanism = 33,

    /// <summary>The steps of a login came in the wrong order.</summary>
    IllegalSaslState = 34,

    /// <summary>The server does not have this version of the request.</summary>
    UnsupportedVersion = 35,

    /// <summary>A topic has this name.</summary>
    TopicAlreadyExists = 36,

    /// <summary>The number of partitions is out of range.</summary>
    InvalidPartitions = 37,

    /// <summary>The number of replicas is out of range.</summary>
    InvalidReplicationFactor = 38,

    /// <summary>The request assigns replicas to members.</summary>
    InvalidReplicaAssignment = 39,

    /// <summary>A setting is unknown, or its value is not valid.</summary>
    InvalidConfig = 40,

    /// <summary>The request is well formed, but asks for something impossible.</summary>
    InvalidRequest = 42,

    /// <summary>The messages have a format before Kafka 0.11.</summary>
    UnsupportedForMessageFormat = 43,

    /// <summary>A limit or the state of the cluster forbids the change.</summary>
    PolicyViolation = 44,

    /// <summary>An earlier batch of the producer is missing.</summary>
    OutOfOrderSequenceNumber = 45,

    /// <summary>The batch was stored before, and its offset is no longer known.</summary>
    DuplicateSequenceNumber = 46,

    /// <summary>The producer has a later epoch.</summary>
    InvalidProducerEpoch = 47,

    /// <summary>The request belongs to one of Kafka's transactions.</summary>
    TransactionalIdAuthorizationFailed = 53,

    /// <summary>The cluster has no ACLs.</summary>
    SecurityDisabled = 54,

    /// <summary>The disk is full or cannot be read.</summary>
    KafkaStorageError = 56,

    /// <summary>The name or the password is wrong.</summary>
    SaslAuthenticationFailed = 58,

    /// <summary>The partition does not know the producer.</summary>
    UnknownProducerId = 59,

    /// <summary>The consumer group has members.</summary>
    NonEmptyGroup = 68,

    /// <summary>The consumer group does not exist.</summary>
    GroupIdNotFound = 69,

    /// <summary>The request continues a fetch session, and the server has none.</summary>
    FetchSessionIdNotFound = 70,

    /// <summary>The client knows the leader from an earlier life of the partition.</summary>
    FencedLeaderEpoch = 74,

    /// <summary>The client knows a later leader than this member.</summary>
    UnknownLeaderEpoch = 75,

    /// <summary>The compression of a batch is unknown.</summary>
    UnsupportedCompressionType = 76,

    /// <summary>The leader cannot confirm its offsets at present.</summary>
    OffsetNotAvailable = 78,

    /// <summary>The consumer must join again with the ID of the response.</summary>
    MemberIdRequired = 79,

    /// <summary>The consumer group cannot have more members.</summary>
    GroupMaxSizeReached = 81,

    /// <summary>Another consumer has the same instance ID.</summary>
    FencedInstanceId = 82,

    /// <summary>The consumer group still reads the topic.</summary>
    GroupSubscribedToTopic = 86,

    /// <summary>The contents of a batch are not valid.</summary>
    InvalidRecord = 87,

    /// <summary>No topic has this ID.</summary>
    UnknownTopicId = 100,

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
