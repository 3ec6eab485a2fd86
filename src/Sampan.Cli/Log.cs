using Microsoft.Extensions.Logging;

namespace Sampan.Cli;

/// <summary>The log messages of the commands.</summary>
internal static partial class Log
{
    [LoggerMessage(
        9000,
        LogLevel.Warning,
        "the store in {Path} was created with another peer URL or token than the current settings; it keeps its IDs "
        + "and its data")]
    public static partial void KeptIds(ILogger logger, string path);

    [LoggerMessage(9001, LogLevel.Information, "answers Prometheus at {Url}")]
    public static partial void ServesTargets(ILogger logger, string url);

    [LoggerMessage(9002, LogLevel.Information, "answers clients of Consul at {Url}")]
    public static partial void ServesConsul(ILogger logger, string url);

    [LoggerMessage(9010, LogLevel.Information, "{Proxy} uses release {Release} of the map; paused: {Databases}")]
    public static partial void MapApplied(ILogger logger, string proxy, int release, string databases);

    [LoggerMessage(9011, LogLevel.Error, "{Proxy} does not have the map, which is retried every second: {Reason}")]
    public static partial void MapNotApplied(ILogger logger, string proxy, string reason);

    [LoggerMessage(9012, LogLevel.Error, "release {Release} of {Document} is not used: {Reason}")]
    public static partial void MapRejected(ILogger logger, int release, string document, string reason);

    [LoggerMessage(
        9013,
        LogLevel.Warning,
        "the move of {Database} has not ended within {Seconds} s, so its pause ends; if its command has failed, run "
        + "`sampan shards move {Map} {Shard} --to {Server}` again")]
    public static partial void MoveOverdue(
        ILogger logger, string database, double seconds, string map, string shard, string server);

    [LoggerMessage(9014, LogLevel.Information, "{Database} is open on server {Server}, which the map does not say yet")]
    public static partial void OpenAtTarget(ILogger logger, string database, string server);
}
