using Sampan.Sharding;

namespace Sampan.Npgsql.Moves;

/// <summary>A move as the cluster knows it, for <c>sampan shards check</c> and the console.</summary>
/// <remarks>It is only a report. What a command does next depends on the names of the databases alone.</remarks>
/// <param name="Map">The name of the map.</param>
/// <param name="Shard">The number or tenant.</param>
/// <param name="Record">The record.</param>
/// <param name="IsRunning">Whether its command still renews its lease.</param>
internal sealed record MoveStatus(string Map, string Shard, MoveRecord Record, bool IsRunning)
{
    /// <summary>The beginning of the keys of all moves.</summary>
    public static string PrefixOf(EtcdConnection connection) => $"{connection.Root}/moves/";

    /// <summary>The key of a move's record.</summary>
    public static string KeyOf(EtcdConnection connection, string map, string shard) =>
        $"{PrefixOf(connection)}{map}/{shard}";

    /// <summary>The key that has the lease of the move's command.</summary>
    public static string RunningKeyOf(string key) => $"{key}/running";

    /// <summary>Says whether the command of a move runs, and what to do if not. The move can lack a record.</summary>
    public static string Advise(MoveStatus? move, string map, string shard, string target)
    {
        var remedy = $"with `sampan shards move {map} {shard} --to {target}`, or run `sampan shards abort {map} "
            + $"{shard}`.";
        if (move is null)
        {
            return $"If no command is running, continue {remedy}";
        }

        var command = $"Its command, which {PlainText.Name(move.Record.Author)} started,";
        return move.IsRunning
            ? $"{command} is running. If it is killed, continue {remedy}"
            : $"{command} has stopped. Continue {remedy}";
    }

    /// <summary>Reads the moves of all maps. It skips wrong records with a warning.</summary>
    public static async Task<List<MoveStatus>> ReadAsync(EtcdConnection connection, CancellationToken cancellation)
    {
        var prefix = PrefixOf(connection);
        var keys = await connection.ReadAsync(EtcdRange.Prefix(prefix), cancellation).ConfigureAwait(false);
        var moves = new List<MoveStatus>();
        foreach (var key in keys.All.Values.OrderBy(key => key.Key, StringComparer.Ordinal))
        {
            switch (key.Key[prefix.Length..].Split('/'))
            {
                case [_, _, "running"]:
                    break;
                case [var map, var shard] when ShardMapReader.IsName(map) && ShardMapReader.IsTenant(shard):
                    if (RecordReader.Read(key, MoveJson.Default.MoveRecord, FindProblem) is { } record)
                    {
                        moves.Add(new MoveStatus(map, shard, record, keys.Find(RunningKeyOf(key.Key)) is not null));
                    }

                    break;
                default:
                    RecordReader.Skip(key, "its name does not end with a shard map and a shard");
                    break;
            }
        }

        return moves;
    }

    /// <summary>
    /// Whether the map agrees that the move is not finished. A record stays if its command is killed at the very end,
    /// if version 0.4 finishes the move, or if a backup is restored.
    /// </summary>
    public bool IsUnfinishedIn(ShardMap map) => string.Equals(map.Name, Map, StringComparison.Ordinal)
        && string.Equals(map.Places.GetValueOrDefault(Shard)?[0], Record.Source, StringComparison.Ordinal)
        && map.Servers.ContainsKey(Record.Target);

    private static string? FindProblem(MoveRecord record) =>
        record.Format == MoveRecord.CurrentFormat ? null : $"this version cannot read its format {record.Format}";
}
