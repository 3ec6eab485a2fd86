using System.Net;
using Microsoft.Extensions.Logging;

namespace Sampan.Server.Gateways;

/// <summary>The log messages of the project.</summary>
internal static partial class Log
{
    [LoggerMessage(17000, LogLevel.Information, "answers DNS queries for {Domain} at {Endpoint}, by UDP and TCP")]
    public static partial void Listening(ILogger logger, string domain, IPEndPoint endpoint);

    [LoggerMessage(17001, LogLevel.Warning, "{Warning}")]
    public static partial void RecordIgnored(ILogger logger, string warning);

    [LoggerMessage(17002, LogLevel.Debug, "a DNS message was not received or sent: {Reason}")]
    public static partial void MessageLost(ILogger logger, string reason);

    [LoggerMessage(17003, LogLevel.Warning, "the checks of Consul's clients wait: {Reason}")]
    public static partial void ChecksPaused(ILogger logger, string reason);

    [LoggerMessage(17004, LogLevel.Error, "a DNS query has failed, and gets no answer")]
    public static partial void QueryFailed(ILogger logger, Exception exception);
}
