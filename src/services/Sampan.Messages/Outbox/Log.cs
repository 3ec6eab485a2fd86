using Microsoft.Extensions.Logging;

namespace Sampan.Outbox;

/// <summary>The log messages about the tables of the outbox.</summary>
internal static partial class Log
{
    [LoggerMessage(24030, LogLevel.Warning, "cannot delete unused rows of sampan_outbox_keys in {Database}: {Reason}")]
    public static partial void KeysNotCleaned(ILogger logger, string database, string reason);
}
