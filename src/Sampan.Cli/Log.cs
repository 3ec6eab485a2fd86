using Microsoft.Extensions.Logging;

namespace Sampan.Cli;

/// <summary>The log messages of the commands.</summary>
internal static partial class Log
{
    [LoggerMessage(
        9000,
        LogLevel.Warning,
        "the store in {Path} was created with another list of members or token than the current settings; it keeps "
        + "its IDs, its members and its data")]
    public static partial void KeptIds(ILogger logger, string path);

    [LoggerMessage(9001, LogLevel.Information, "answers Prometheus at {Url}")]
    public static partial void ServesTargets(ILogger logger, string url);

    [LoggerMessage(9002, LogLevel.Information, "answers clients of Consul at {Url}")]
    public static partial void ServesConsul(ILogger logger, string url);

    [LoggerMessage(
        9003,
        LogLevel.Warning,
        "the OTLP collector gets no metrics: {Reason}; check OTEL_EXPORTER_OTLP_ENDPOINT and "
        + "OTEL_EXPORTER_OTLP_PROTOCOL")]
    public static partial void ExportFailed(ILogger logger, string reason);
}
