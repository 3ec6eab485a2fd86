using Microsoft.Extensions.Logging;

namespace Sampan.Locking;

/// <summary>The log messages of locks and leader services.</summary>
internal static partial class Log
{
    [LoggerMessage(14000, LogLevel.Warning, "the key {Key} of a lock could not be deleted yet: {Reason}")]
    public static partial void DeletionFailed(ILogger logger, string key, string reason);

    [LoggerMessage(14001, LogLevel.Information, "{Service} starts: this instance has the lock {Lock}, token {Token}")]
    public static partial void ServiceStarts(ILogger logger, string service, string @lock, long token);

    [LoggerMessage(14002, LogLevel.Warning, "{Service} stops: the lock {Lock} is lost")]
    public static partial void ServiceLost(ILogger logger, string service, string @lock);

    [LoggerMessage(14003, LogLevel.Warning, "{Service} waits: the lock {Lock} cannot be requested: {Reason}")]
    public static partial void LockUnavailable(ILogger logger, string service, string @lock, string reason);

    [LoggerMessage(14004, LogLevel.Warning, "{Service} has failed after it had lost the lock {Lock}")]
    public static partial void FailedAfterLoss(ILogger logger, string service, string @lock, Exception? exception);

    [LoggerMessage(14005, LogLevel.Information, "{Service} has ended; this instance keeps the lock {Lock}")]
    public static partial void ServiceEnded(ILogger logger, string service, string @lock);

    [LoggerMessage(
        14007,
        LogLevel.Warning,
        "{Service} waits: this instance divides {Lock} into {Shards} shards, and starts when all instances with "
        + "{Running} have stopped")]
    public static partial void OtherDivision(ILogger logger, string service, string @lock, int shards, int running);

    [LoggerMessage(14008, LogLevel.Warning, "the alarm of the leader service {Service} cannot be changed: {Reason}")]
    public static partial void AlarmFailed(ILogger logger, string service, string reason);
}
