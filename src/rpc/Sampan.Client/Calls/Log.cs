using Microsoft.Extensions.Logging;

namespace Sampan.Calls;

/// <summary>The log events of the client.</summary>
internal static partial class Log
{
    [LoggerMessage(27002, LogLevel.Warning, "{Warning}")]
    public static partial void UnsafeCall(ILogger logger, string warning);

    [LoggerMessage(27003, LogLevel.Warning, "cannot use the addresses of the cluster's members; retrying later")]
    public static partial void MembersNotLearned(ILogger logger, Exception failure);
}
