using Microsoft.Extensions.Logging;

namespace Sampan.Queue;

/// <summary>The events that the message queue logs.</summary>
internal static partial class Log
{
    [LoggerMessage(
        22100,
        LogLevel.Warning,
        "{Count} delayed messages were discarded, because their topic was deleted or they are not valid")]
    public static partial void DelayedMessagesDiscarded(ILogger logger, long count);

    [LoggerMessage(22160, LogLevel.Information, "the file {File} of queue region {Region} was repaired")]
    public static partial void FileRepaired(ILogger logger, string file, string region);

    [LoggerMessage(22170, LogLevel.Warning, "unread messages expire: {Text}")]
    public static partial void UnreadExpired(ILogger logger, string text);
}
