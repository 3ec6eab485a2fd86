namespace Sampan.Health;

/// <summary>A format that the previous version cannot read, so that its first use prevents a rollback.</summary>
/// <param name="Name">Identifies it between stores, and in a hold.</param>
/// <param name="Purpose">What needs it, in a sentence.</param>
internal sealed record Feature(string Name, string Purpose)
{
    /// <summary>
    /// Members with this feature refuse instances of version 0.4 for sagas that have moved. It stores nothing, so no
    /// hold keeps it back.
    /// </summary>
    public static Feature SagaFence { get; } = new("saga-fence", "sagas in the key-value store");

    /// <summary>
    /// The formats that every peer reads, so that this version uses them without asking. The previous version still
    /// asks, and refuses a format that an answer or a hold omits.
    /// </summary>
    public static IReadOnlyList<string> SettledNames =>
    [
        "key-expiry", "producer-expiry", "clock-offsets", "rule-inheritance", "topic-settings", "topic-compaction",
        "consumer-protocol", "kafka-listeners", "transactions", "if-present", "shared-keys", "offset-jumps",
        "partition-lives", "shared-numbers", "ranges", "key-messages", "command-ids",
    ];
}
