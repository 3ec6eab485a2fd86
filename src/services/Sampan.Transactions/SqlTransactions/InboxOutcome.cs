using Sampan.Transactional;

namespace Sampan.SqlTransactions;

/// <summary>How an attempt to execute a call ended, before its transaction is committed.</summary>
/// <param name="Answer">The answer; null if the call needs another attempt.</param>
/// <param name="MustCommit">Whether the transaction is committed. Otherwise it is rolled back.</param>
internal readonly record struct InboxOutcome(WorkResult? Answer, bool MustCommit)
{
    /// <summary>The transaction is rolled back, and the call needs another attempt.</summary>
    public static InboxOutcome Again { get; } = new(Answer: null, MustCommit: false);
}
