using Sampan.Transactional;

namespace Sampan.SqlTransactions;

/// <summary>How an attempt has ended.</summary>
/// <param name="End">The kind of its end.</param>
/// <param name="Answer">The answer of the code or the inbox. After an error, it only describes that error.</param>
/// <param name="Failure">The exception; null if there was none.</param>
internal sealed record AttemptResult(AttemptPlan.End End, WorkResult Answer, Exception? Failure = null);
