using Microsoft.Extensions.Logging;

namespace Sampan.Messaging;

/// <summary>The log messages of handlers and senders.</summary>
internal static partial class Log
{
    [LoggerMessage(24000, LogLevel.Warning, "attempt {Attempt} at message {Id} of {Topic} failed; retry in {Delay}")]
    public static partial void Retrying(
        ILogger logger, int attempt, string id, string topic, TimeSpan delay, Exception exception);

    [LoggerMessage(24001, LogLevel.Error, "attempt {Attempt} at message {Id} of {Topic} failed; it goes to {Dead}")]
    public static partial void Dead(
        ILogger logger, int attempt, string id, string topic, string dead, Exception exception);

    [LoggerMessage(24002, LogLevel.Warning, "a failed message is not stored in {Topic} yet: {Reason}")]
    public static partial void NotStored(ILogger logger, string topic, string reason);

    [LoggerMessage(24003, LogLevel.Warning, "cannot receive the messages of {Topic}: {Reason}")]
    public static partial void NotReceived(ILogger logger, string topic, string reason);

    [LoggerMessage(24004, LogLevel.Information, "this instance handles {Count} partitions of {Topic} and its retries")]
    public static partial void Assigned(ILogger logger, int count, string topic);

    [LoggerMessage(EventId = 24005, Message = "Kafka client: {Text}")]
    public static partial void Client(ILogger logger, LogLevel level, string text);
}
