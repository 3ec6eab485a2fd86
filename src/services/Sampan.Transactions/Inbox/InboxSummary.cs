namespace Sampan.Inbox;

/// <summary>What the inboxes have done with one call. The application's own answer must not contradict it.</summary>
/// <param name="HasCommit">Whether an inbox has the call as done.</param>
/// <param name="HasDoubt">Whether a transaction is still running, or has thrown. It may take effect or not.</param>
/// <param name="Refusal">Why an inbox has refused the call; null if none has.</param>
internal readonly record struct InboxSummary(bool HasCommit, bool HasDoubt, string? Refusal);
