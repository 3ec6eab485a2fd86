using Microsoft.Extensions.Logging;

namespace Sampan.Serving;

/// <summary>The log messages of the services.</summary>
internal static partial class Log
{
    [LoggerMessage(
        25000,
        LogLevel.Warning,
        "MapSampan has no authorization policy, so all callers are refused: "
        + "add RequireAuthorization, or AllowAnonymous if the network protects the port")]
    public static partial void UndecidedAccess(ILogger logger);
}
