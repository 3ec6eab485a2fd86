namespace Sampan.Placement.State;

/// <summary>
/// Data of which a rescue has found no copy. The history stores it as the reason of a decision, so the sentences are
/// part of the stored format, and only this type knows them.
/// </summary>
/// <param name="Partitions">The partitions whose messages are lost; null for a loss in the key-value store.</param>
/// <param name="IsOfTotals">Whether parts of writes across regions may be lost, instead of whole keys.</param>
internal sealed record DataLoss(string? Partitions, bool IsOfTotals = false)
{
    private const string OfKeys = "no member has a copy of these keys: their values are lost";
    private const string OfMessages = "no member has a copy of it: its messages are lost, in the partitions ";
    private const string OfTotals =
        "the regions have no common point in time: writes across regions can be incomplete, and totals can be wrong";

    /// <summary>The loss of keys.</summary>
    public static DataLoss Keys { get; } = new(Partitions: null);

    /// <summary>The possible loss of parts of writes.</summary>
    public static DataLoss Totals { get; } = new(Partitions: null, IsOfTotals: true);

    /// <summary>Returns the loss that a decision records; null if it records none.</summary>
    public static DataLoss? Of(Decision decision) => decision.Reason is OfKeys ? Keys
        : decision.Reason is OfTotals ? Totals
        : decision.Reason.StartsWith(OfMessages, StringComparison.Ordinal) ? new(decision.Reason[OfMessages.Length..])
        : null;

    /// <summary>Returns the reason of the decision that records this loss.</summary>
    public string ToReason() => IsOfTotals ? OfTotals : Partitions is null ? OfKeys : OfMessages + Partitions;
}
