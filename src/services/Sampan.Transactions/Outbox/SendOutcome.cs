namespace Sampan.Outbox;

/// <summary>What an <see cref="IOutboxTarget"/> has delivered.</summary>
/// <param name="Count">How many of the first entries are acknowledged. Without a failure, it is at least 1.</param>
/// <param name="Failure">Why the next entry is not acknowledged; null if it was not tried.</param>
internal readonly record struct SendOutcome(int Count, Exception? Failure)
{
    /// <summary>Returns the outcome if only the first entry was tried.</summary>
    public static SendOutcome OfFirst(Exception? failure) => new(failure is null ? 1 : 0, failure);
}
