using Microsoft.Extensions.Logging;

namespace Sampan.Hosts;

/// <summary>The log messages about the set-up of a service.</summary>
internal static partial class Log
{
    [LoggerMessage(
        26000,
        LogLevel.Warning,
        "the HttpClient '{Client}' has a second resilience handler, which can make a service process a POST twice. "
        + "Remove the handler, or set SampanServices:SafeRetriesOnly to true")]
    public static partial void SecondHandler(ILogger logger, string client);
}
