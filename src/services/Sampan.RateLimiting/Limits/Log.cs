using Microsoft.Extensions.Logging;

namespace Sampan.Limits;

/// <summary>The log messages of quotas.</summary>
internal static partial class Log
{
    [LoggerMessage(18000, LogLevel.Information, "this instance divides the quota {Quota} now")]
    public static partial void Allocates(ILogger logger, string quota);

    [LoggerMessage(18001, LogLevel.Warning, "the quota {Quota} cannot be adjusted to the demand yet: {Reason}")]
    public static partial void Unavailable(ILogger logger, string quota, string reason);

    [LoggerMessage(18002, LogLevel.Error, "the quota {Quota} keeps its rule, because the new one is wrong: {Reason}")]
    public static partial void WrongRule(ILogger logger, string quota, string reason);

    [LoggerMessage(18003, LogLevel.Information, "the quota {Quota} has the rule {Rule}")]
    public static partial void RuleChanged(ILogger logger, string quota, string rule);

    [LoggerMessage(18004, LogLevel.Warning, "the quota {Quota} rejects requests, as no permit can be stored: {Reason}")]
    public static partial void PermitFailed(ILogger logger, string quota, string reason);

    [LoggerMessage(18005, LogLevel.Error, "endpoints reject their requests with the status 503: {Reason}")]
    public static partial void NoRule(ILogger logger, string reason);

    [LoggerMessage(18007, LogLevel.Error, "the quota {Quota} starts with its last valid rule: {Reason}")]
    public static partial void EarlierRule(ILogger logger, string quota, string reason);

    [LoggerMessage(
        18008, LogLevel.Warning, "the quota {Quota} has many partitions, and cannot use the key-value store: {Reason}")]
    public static partial void NoKeyValues(ILogger logger, string quota, string reason);
}
