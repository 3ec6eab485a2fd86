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
}
