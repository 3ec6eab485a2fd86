namespace Sampan.Placement.State;

/// <summary>
/// Data of which a rescue has found no copy. The history stores it as the reason of a decision, so the two sentences
/// are part of the stored format, and only this type knows them.
/// </summary>
/// <param name="Partitions">The partitions whose messages are lost; null if keys are lost.</param>
internal sealed record DataLoss(string? Partitions)
{
    private const string OfKeys = "no member has a copy of these keys: their values are lost";
    private const string OfMessages = "no member has a copy of it: its messages are lost, in the partitions ";

    /// <summary>The loss of keys.</summary>
    public static DataLoss Keys { get; } = new(Partitions: null);

    /// <summary>Returns the loss that a decision records; null if it records none.</summary>
    public static DataLoss? Of(Decision decision) => decision.Reason is OfKeys ? Keys
        : decision.Reason.StartsWith(OfMessages, StringComparison.Ordinal) ? new(decision.Reason[OfMessages.Length..])
        : null;

    /// <summary>Returns the reason of the decision that records this loss.</summary>
    public string ToReason() => Partitions is null ? OfKeys : OfMessages + Partitions;
}
