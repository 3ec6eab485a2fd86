using Microsoft.Extensions.Logging;

namespace Sampan.Calls;

/// <summary>The log events of the client.</summary>
internal static partial class Log
{
    [LoggerMessage(27002, LogLevel.Warning, "{Warning}")]
    public static partial void UnsafeCall(ILogger logger, string warning);
}
