namespace Sampan.Outbox;

/// <summary>Delivers the rows of the outbox that have one format. Any thread.</summary>
internal interface IOutboxTarget
{
    /// <summary>The <see cref="OutboxEntry.Format"/> of its rows.</summary>
    int Format { get; }

    /// <summary>
    /// Delivers the first of some entries with one key, and as many of the next ones as it can at once. No entry may
    /// arrive unless all earlier ones have arrived.
    /// </summary>
    Task<SendOutcome> SendAsync(IReadOnlyList<OutboxEntry> entries, CancellationToken stop);
}
