using Microsoft.Extensions.Logging;

namespace Sampan.Kubernetes.Members;

/// <summary>The log messages of <c>sampan pods roll</c>.</summary>
internal static partial class Log
{
    [LoggerMessage(23120, LogLevel.Information, "{State}")]
    public static partial void Rollout(ILogger logger, string state);
}
