using Microsoft.Extensions.Logging;

namespace Sampan.Sharding;

/// <summary>The log messages of sharded data sources.</summary>
internal static partial class Log
{
    [LoggerMessage(21000, LogLevel.Error, "the previous shard map {Map} stays in use: {Reason}")]
    public static partial void MapRejected(ILogger logger, string map, string reason);

    [LoggerMessage(21001, LogLevel.Information, "the database {Database} is on server {Server}")]
    public static partial void ShardFound(ILogger logger, string database, string server);
}
