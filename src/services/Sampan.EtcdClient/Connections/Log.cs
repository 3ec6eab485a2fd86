using Microsoft.Extensions.Logging;

namespace Sampan.Connections;

/// <summary>The log messages of the client.</summary>
internal static partial class Log
{
    [LoggerMessage(12000, LogLevel.Warning, "the keys {Range} may be out of date: {Reason}")]
    public static partial void RangeOutdated(ILogger logger, EtcdRange range, string reason);

    [LoggerMessage(12001, LogLevel.Information, "the keys {Range} are up to date again, at revision {Revision}")]
    public static partial void RangeCurrent(ILogger logger, EtcdRange range, long revision);

    [LoggerMessage(12002, LogLevel.Warning, "the lease {Lease:x} could not be renewed yet: {Reason}")]
    public static partial void RenewalFailed(ILogger logger, long lease, string reason);

    [LoggerMessage(12003, LogLevel.Warning, "the session with the lease {Lease:x} is lost: {Reason}")]
    public static partial void SessionLost(ILogger logger, long lease, string reason);

    [LoggerMessage(12004, LogLevel.Error, "the loop '{Loop}' has failed, and starts again in {Seconds} s")]
    public static partial void LoopFailed(ILogger logger, string loop, double seconds, Exception exception);

    [LoggerMessage(12005, LogLevel.Warning, "{Warning}")]
    public static partial void RecordIgnored(ILogger logger, string warning);

    [LoggerMessage(12006, LogLevel.Warning, "the previous certificates remain in use: {Problem}")]
    public static partial void CertificatesRefused(ILogger logger, string problem);

    [LoggerMessage(12007, LogLevel.Critical, "the application stops: {Reason}")]
    public static partial void ClaimRefused(ILogger logger, string reason);
}
