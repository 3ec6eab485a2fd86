using Microsoft.Extensions.Logging;

namespace Sampan;

/// <summary>The log messages of the configuration source.</summary>
internal static partial class Log
{
    [LoggerMessage(13000, LogLevel.Information, "release {Release} of {Layer} is in use")]
    public static partial void ReleaseUsed(ILogger logger, string layer, int release);

    [LoggerMessage(13001, LogLevel.Error, "release {Release} of {Layer} was rejected: {Reason}")]
    public static partial void ReleaseRejected(ILogger logger, string layer, int release, string reason);

    [LoggerMessage(13002, LogLevel.Warning, "{Layer} cannot be read; the last values stay in use: {Reason}")]
    public static partial void LayerUnreadable(ILogger logger, string layer, string reason);

    [LoggerMessage(13003, LogLevel.Warning, "started with the values of {Path}: {Reason}")]
    public static partial void StartedFromFile(ILogger logger, string path, string reason);

    [LoggerMessage(13004, LogLevel.Warning, "the last-good file {Path} cannot be used: {Reason}")]
    public static partial void FileFailed(ILogger logger, string path, string reason);

    [LoggerMessage(13005, LogLevel.Warning, "the cluster did not accept the record {Key}: {Reason}")]
    public static partial void RecordFailed(ILogger logger, string key, string reason);

    [LoggerMessage(13006, LogLevel.Error, "a handler of changed configuration has failed")]
    public static partial void HandlerFailed(ILogger logger, AggregateException exception);

    [LoggerMessage(13007, LogLevel.Error,
        "a handler of changed configuration has failed with {Type}; the message is hidden because it may contain a "
        + "secret: {StackTrace}")]
    public static partial void HandlerFailedWithSecrets(ILogger logger, Type type, string? stackTrace);

    [LoggerMessage(13008, LogLevel.Warning, "{Warning}")]
    public static partial void KeyFileExposed(ILogger logger, string warning);

    [LoggerMessage(13009, LogLevel.Warning, "these secrets are omitted because they are for other readers: {Names}")]
    public static partial void SecretsOmitted(ILogger logger, string names);

    [LoggerMessage(13020, LogLevel.Warning, "dotnet ef continues without the cluster's configuration: {Reason}")]
    public static partial void StartedWithoutValues(ILogger logger, string reason);
}
