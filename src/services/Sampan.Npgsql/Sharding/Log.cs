using Microsoft.Extensions.Logging;

namespace Sampan.Sharding;

/// <summary>The log messages of sharded data sources.</summary>
internal static partial class Log
{
    [LoggerMessage(21000, LogLevel.Error, "the previous shard map {Map} stays in use: {Reason}")]
    public static partial void MapRejected(ILogger logger, string map, string reason);

    [LoggerMessage(21001, LogLevel.Information, "the database {Database} is on server {Server}")]
    public static partial void ShardFound(ILogger logger, string database, string server);

    [LoggerMessage(21002, LogLevel.Warning, "the operation {Operation} on shard {Shard} of {Map} failed: {Reason}")]
    public static partial void OperationFailed(
        ILogger logger, string operation, string shard, string map, string reason);

    [LoggerMessage(21003, LogLevel.Warning, "tenant {Tenant} of {Map} has changed. {Reason}")]
    public static partial void ChangeNotConfirmed(ILogger logger, string tenant, string map, string reason);

    [LoggerMessage(
        21005,
        LogLevel.Warning,
        "server {Server} refuses more connections, while this instance uses {Connections} for {Shards} shards. Lower "
        + "Maximum Pool Size, which applies to each shard of each instance, raise the limit, or use PgBouncer")]
    public static partial void ServerFull(ILogger logger, string server, int connections, int shards);
}
