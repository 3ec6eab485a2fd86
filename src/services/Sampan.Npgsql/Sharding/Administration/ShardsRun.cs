using Npgsql;

namespace Sampan.Sharding.Administration;

/// <summary>What one command of <c>sampan shards</c>, or one change of a tenant, works with.</summary>
/// <param name="Document">The document of the map.</param>
/// <param name="Time">The clock.</param>
/// <param name="Output">Receives the progress.</param>
/// <param name="Cancellation">Ends the command.</param>
internal sealed record ShardsRun(
    MapDocument Document, TimeProvider Time, TextWriter Output, CancellationToken Cancellation)
{
    /// <summary>Settings of Npgsql that override those of all servers.</summary>
    public string? Connection { get; init; }

    /// <summary>The servers as an application knows them. Its own configuration can override the document.</summary>
    public IReadOnlyDictionary<string, string>? Servers { get; init; }

    /// <summary>Creates a data source with an application's passwords and certificates; null in the CLI.</summary>
    public Func<string, NpgsqlDataSource>? CreateSource { get; init; }

    /// <summary>Settings of Npgsql that differ for the connection of an online move from target to source.</summary>
    public string? Subscription { get; init; }

    /// <summary>Whether a move only warns of a risk for a password or for the clients of PgBouncer.</summary>
    public bool AllowsRiskyMove { get; init; }

    /// <summary>How long the command waits for another one. A killed one can still have a statement running.</summary>
    public TimeSpan LockTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>How long a move waits until all programs know of it.</summary>
    public TimeSpan AnnounceTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>How long running transactions may continue before the shard is closed.</summary>
    public TimeSpan CloseDelay { get; init; } = TimeSpan.FromMilliseconds(300);

    /// <summary>How long the removal of a tenant waits until its outbox is empty.</summary>
    public TimeSpan OutboxTimeout { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>How long a move waits for standbys.</summary>
    public TimeSpan StandbyTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>How long a move waits for a subscription that makes no progress.</summary>
    public TimeSpan StallTimeout { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>Is called after each step of a move.</summary>
    public Func<MoveStep, Task> ReachedAsync { get; init; } = _ => Task.CompletedTask;

    /// <summary>Whether an exception of <see cref="ReachedAsync"/> stands for a kill, which no abort follows.</summary>
    public Func<Exception, bool> IsKill { get; init; } = _ => false;

    /// <summary>Logs a warning in an application; null in the CLI.</summary>
    public Action<string>? Warn { get; init; }

    /// <summary>Reports a problem that does not stop the command.</summary>
    public Task WarnAsync(string problem)
    {
        Warn?.Invoke(problem);
        return SayAsync($"Warning: {problem}");
    }

    /// <summary>Writes a line of progress, without characters that control a terminal.</summary>
    public async Task SayAsync(string line)
    {
        try
        {
            await Output.WriteLineAsync(PlainText.Lines(line, int.MaxValue).ReplaceLineEndings()).ConfigureAwait(false);
        }
        catch (IOException)
        {
            // The output can be a file on a full disk. That must not interrupt a move.
        }
    }

    /// <summary>Waits before a server is asked again.</summary>
    public Task PauseAsync(int milliseconds = 10) =>
        Task.Delay(TimeSpan.FromMilliseconds(milliseconds), Time, Cancellation);

    /// <summary>The shard that an argument names. Its database's name is accepted too.</summary>
    public static string ShardOf(ShardMap map, string text) =>
        map.Find(text.Trim())
            ?? map.Shards.FirstOrDefault(shard => string.Equals(map.DatabaseOf(shard), text, StringComparison.Ordinal))
        ?? throw new ShardsException(
            $"{ShardRouter.Unknown(map, text).Message} `sampan shards list {map.Name}` shows all.");

    /// <summary>Throws if a server may not get a new shard.</summary>
    public static void CheckNotDrained(ShardMap map, string server)
    {
        if (map.Marks.Drained.Contains(server))
        {
            throw new ShardsException(
                $"Server {server} is drained, so it gets no new shards. Choose another server, or run "
                + $"`sampan shards drain {map.Name} {server} --undo`.");
        }
    }

    /// <summary>The exception for a map in which no server can get a new shard.</summary>
    public static ShardsException NoServer(ShardMap map, IEnumerable<string> failures) => new(string.Join(
        ' ',
        failures.Prepend($"Each server of {map.Name} is drained or unavailable.")
            .Append($"`sampan shards add {map.Name} --server` adds a server.")));

    /// <summary>The server that an option names.</summary>
    public static string ServerOf(ShardMap map, string option, string text) =>
        text.Trim().ToLowerInvariant() is var server && map.Servers.ContainsKey(server)
            ? server
            : throw new ShardsException(
                $"{option} is '{text}'; the servers of {map.Name} are {string.Join(", ", map.Servers.Keys)}. "
                + $"`sampan shards add {map.Name} --server` adds one.");
}
