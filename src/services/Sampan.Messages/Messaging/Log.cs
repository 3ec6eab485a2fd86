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

    [LoggerMessage(24007, LogLevel.Warning, "the Root {Root} does not separate topics; set {Setting} for that")]
    public static partial void SharedTopics(ILogger logger, string root, string setting);

    [LoggerMessage(24008, LogLevel.Information, "message {Id} of {Topic} waits: its tenant is suspended")]
    public static partial void Held(ILogger logger, string id, string topic, Exception exception);

    [LoggerMessage(24010, LogLevel.Information, "cannot use the locks for the partitions of {Topic}: {Reason}")]
    public static partial void NoHandover(ILogger logger, string topic, string reason);

    [LoggerMessage(24011, LogLevel.Debug, "attempt {Attempt} at message {Id} of {Topic} begins")]
    public static partial void Calling(ILogger logger, int attempt, string id, string topic);

    [LoggerMessage(
        24012,
        LogLevel.Warning,
        "this process has loaded librdkafka {Version}, which is older than the one of its NuGet package, so handlers "
        + "can fail. Call AddMessageSender or AddMessageHandler before you create a Kafka client of your own")]
    public static partial void OutdatedLibrary(ILogger logger, string version);

    [LoggerMessage(24025, LogLevel.Error, "cannot deliver message {Id} of {Topic}; retry in {Delay}")]
    public static partial void NotDelivered(
        ILogger logger, string id, string topic, TimeSpan delay, Exception exception);

    [LoggerMessage(24026, LogLevel.Warning, "a call for message {Id} of {Topic} failed after it was canceled")]
    public static partial void FailedLate(ILogger logger, string id, string topic, Exception exception);

    [LoggerMessage(24027, LogLevel.Warning, "cannot confirm that message {Id} of {Topic} was skipped")]
    public static partial void SkipNotConfirmed(ILogger logger, string id, string topic, Exception exception);

    [LoggerMessage(24028, LogLevel.Warning, "cannot use the records of held keys of {Topic} at {Prefix}: {Reason}")]
    public static partial void NoHoldRecord(ILogger logger, string topic, string prefix, string reason);

    [LoggerMessage(24050, LogLevel.Warning, "the due messages in {Prefix} wait: {Reason}")]
    public static partial void DelayedWait(ILogger logger, string prefix, string reason);
}
