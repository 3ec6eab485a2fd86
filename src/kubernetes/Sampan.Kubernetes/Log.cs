using Microsoft.Extensions.Logging;

namespace Sampan.Kubernetes;

/// <summary>The log messages of the commands for Kubernetes.</summary>
internal static partial class Log
{
    [LoggerMessage(23000, LogLevel.Warning, "cannot register as the service {Service} yet: {Reason}")]
    public static partial void NotRegistered(ILogger logger, string service, string reason);

    [LoggerMessage(23001, LogLevel.Information, "registered as the service {Service}")]
    public static partial void Registered(ILogger logger, string service);
}
