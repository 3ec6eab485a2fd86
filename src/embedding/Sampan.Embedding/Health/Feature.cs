namespace Sampan.Health;

/// <summary>A format that an earlier release cannot read, so that its first use prevents a rollback.</summary>
/// <param name="Name">Identifies it between stores, and in a hold.</param>
/// <param name="Purpose">What needs it, in a sentence.</param>
internal sealed record Feature(string Name, string Purpose)
{
    /// <summary>The second set of region commands.</summary>
    public static readonly Feature KeyExpiry = new("key-expiry", "keys that expire and backups");

    /// <summary>The command that makes a queue region forget idle producers.</summary>
    public static readonly Feature ProducerExpiry = new("producer-expiry", "forgetting idle producers");

    /// <summary>The commands that make the offsets of a queue region continue at the time.</summary>
    public static readonly Feature ClockOffsets = new("clock-offsets", "offsets that continue at the time");

    /// <summary>The command that sets a placement rule with inherited values.</summary>
    public static readonly Feature RuleInheritance = new("rule-inheritance", "rules that inherit values");

    /// <summary>The extended settings of topics, and the commands for the large batches that they allow.</summary>
    public static readonly Feature TopicSettings = new("topic-settings", "extended topic settings and large messages");

    /// <summary>The commands and the state with which a queue region compacts partitions by key.</summary>
    public static readonly Feature TopicCompaction = new("topic-compaction", "the compaction of topics");

    /// <summary>The commands of consumer groups whose partitions the coordinator assigns.</summary>
    public static readonly Feature ConsumerProtocol = new("consumer-protocol", "group.protocol=consumer");

    /// <summary>The command that stores the named listeners of a member.</summary>
    public static readonly Feature KafkaListeners = new("kafka-listeners", "several Kafka listeners");

    /// <summary>The steps of writes across regions, and the operations that only they can carry.</summary>
    public static readonly Feature Transactions = new("transactions", "transactions and conditions on numbers");

    /// <summary>The steps with the condition that a key exists.</summary>
    public static readonly Feature IfPresent = new("if-present", "the condition IfPresent");

    /// <summary>The intents of additions, which can share a key, and the reservations of reads.</summary>
    public static readonly Feature SharedKeys = new("shared-keys", "additions that share a key");

    /// <summary>The commands and the state with which the offsets of a queue region jump without a gap.</summary>
    public static readonly Feature OffsetJumps = new("offset-jumps", "offsets that jump without an empty batch");

    /// <summary>The lives of partitions in the catalog, and the commands for offsets without a jump.</summary>
    public static readonly Feature PartitionLives = new("partition-lives", "offsets that continue without a jump");

    /// <summary>The one intent of a write for a numeric key, with which refusals and checks share it too.</summary>
    public static readonly Feature SharedNumbers = new("shared-numbers", "refusals and checks that share a key");

    /// <summary>The steps and the intents that check or freeze a range.</summary>
    public static readonly Feature Ranges = new("ranges", "scans in transactions and snapshots");

    /// <summary>The steps whose operations send messages.</summary>
    public static readonly Feature KeyMessages = new("key-messages", "messages that commit with a write");

    /// <summary>Enums as names in the states and commands of an application. Members of a cluster have none.</summary>
    public static readonly Feature EnumNames = new("enum-names", "enums as names");

    /// <summary>Commands with an ID of their caller, and the sessions that keep them. Members have none.</summary>
    public static readonly Feature CommandIds = new("command-ids", "command IDs");

    /// <summary>The features about which other stores can ask.</summary>
    public static IReadOnlyList<Feature> Told => [.. All, CommandIds];

    /// <summary>The features that members of this release list, the oldest first.</summary>
    public static IReadOnlyList<Feature> All =>
    [
        KeyExpiry, ProducerExpiry, ClockOffsets, RuleInheritance, TopicSettings, TopicCompaction,
        ConsumerProtocol, KafkaListeners, Transactions, IfPresent, SharedKeys, OffsetJumps, PartitionLives,
        SharedNumbers, Ranges, KeyMessages,
    ];
}
