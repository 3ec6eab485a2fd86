using Microsoft.Extensions.Logging;

namespace Sampan.Kubernetes;

/// <summary>The log messages of the commands for Kubernetes.</summary>
internal static partial class Log
{
    [LoggerMessage(23000, LogLevel.Warning, "cannot register as the service {Service} yet: {Reason}")]
    public static partial void NotRegistered(ILogger logger, string service, string reason);

    [LoggerMessage(23001, LogLevel.Information, "registered as the service {Service}")]
    public static partial void Registered(ILogger logger, string service);

    [LoggerMessage(23010, LogLevel.Warning, "waits for the cluster: {Reason}")]
    public static partial void WaitsForCluster(ILogger logger, string reason);

    [LoggerMessage(23011, LogLevel.Information, "answers the API server at {Socket} as the reader {Reader}")]
    public static partial void ServesKms(ILogger logger, string socket, string reader);

    [LoggerMessage(23012, LogLevel.Information, "the current key is {Key}")]
    public static partial void KeyIsCurrent(ILogger logger, string key);

    [LoggerMessage(23013, LogLevel.Error, "{Problem}")]
    public static partial void KeyProblem(ILogger logger, string problem);

    [LoggerMessage(23014, LogLevel.Warning, "wrote back the key {Key}, which was deleted or was lost in a restore")]
    public static partial void KeyWrittenBack(ILogger logger, string key);
}
