using Microsoft.Extensions.Logging;

namespace Sampan.SqlTransactions;

/// <summary>The log messages about transactional code.</summary>
internal static partial class Log
{
    [LoggerMessage(28040, LogLevel.Debug, "attempt {Attempt} of a transaction in {Database} had a conflict")]
    public static partial void Conflict(ILogger logger, int attempt, string database);

    [LoggerMessage(28041, LogLevel.Warning, "cannot delete the old rows of sampan_inbox in {Database}: {Reason}")]
    public static partial void InboxNotCleaned(ILogger logger, string database, string reason);
}
