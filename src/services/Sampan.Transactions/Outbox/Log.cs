using Microsoft.Extensions.Logging;

namespace Sampan.Outbox;

/// <summary>The log messages about the outbox.</summary>
internal static partial class Log
{
    [LoggerMessage(28006, LogLevel.Warning, "cannot raise or end the alarm of a handler or the outbox: {Reason}")]
    public static partial void NoAlarm(ILogger logger, string reason);

    [LoggerMessage(28009, LogLevel.Warning, "the outbox of {Database} keeps its messages: {Reason}")]
    public static partial void NotRelayed(ILogger logger, string database, string reason);

    [LoggerMessage(28030, LogLevel.Warning, "cannot delete unused rows of sampan_outbox_keys in {Database}: {Reason}")]
    public static partial void KeysNotCleaned(ILogger logger, string database, string reason);
}
