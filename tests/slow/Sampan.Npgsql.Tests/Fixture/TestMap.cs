using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;
using Sampan.Io;
using Sampan.Npgsql.Moves;
using Sampan.Sharding.Administration;

namespace Sampan.Npgsql.Tests.Fixture;

/// <summary>A shard map in the cluster of a <see cref="Site"/>.</summary>
public sealed class TestMap(Site site, string name)
{
    /// <summary>Longer than any test. Limits of real time must not decide the result of one.</summary>
    public static readonly TimeSpan Unlimited = TimeSpan.FromMinutes(30);

    public string Name => name;

    /// <summary>The database of shard 0.</summary>
    public string Database => $"{name}_000";

    /// <summary>The context of a command that waits as long as necessary.</summary>
    internal ShardsRun Run
    {
        get
        {
            var time = new BootTimeProvider();
            var document = new MapDocument(new ClusterAccess(site.Cluster, "test", time), name);
            return new ShardsRun(document, time, TextWriter.Null, CancellationToken.None)
            {
                LockTimeout = Unlimited,
                AnnounceTimeout = Unlimited,
                StandbyTimeout = Unlimited,
                StallTimeout = Unlimited,
                IsKill = exception => exception is EndOfStreamException,
            };
        }
    }

    /// <summary>Runs <c>sampan shards COMMAND MAP</c>, which must succeed. Returns its output.</summary>
    public Task<string> SucceedAsync(string command, params string[] more) => ExpectAsync(0, command, more);

    /// <summary>Runs <c>sampan shards COMMAND MAP</c>, which must fail. Returns its output.</summary>
    public Task<string> FailAsync(string command, params string[] more) => ExpectAsync(1, command, more);

    /// <summary>The databases of the map on a server, without the IDs of moves, such as <c>000 001_out</c>.</summary>
    public async Task<string?> DatabasesAsync(Postgres server) => await server.SqlAsync(
        "postgres",
        $$"""
        SELECT coalesce(string_agg(regexp_replace(datname, '^{{name}}_|_\w{9}$', '', 'g'), ' ' ORDER BY datname), '')
        FROM pg_database WHERE starts_with(datname, '{{name}}_')
        """);

    /// <summary>The keys of the map's document.</summary>
    public Task<EtcdKeys> ReadKeysAsync() =>
        site.Cluster.ReadAsync(EtcdRange.Prefix($"/sampan/config/shards-{name}/"), CancellationToken.None);

    /// <summary>The keys about the map's unfinished moves, in order.</summary>
    public async Task<EtcdKeyValue[]> ReadMovesAsync() =>
    [
        .. (await site.Cluster.ReadAsync(EtcdRange.Prefix($"/sampan/moves/{name}/"), CancellationToken.None))
            .All.Values.OrderBy(key => key.Key, StringComparer.Ordinal),
    ];

    /// <summary>The servers that the map names for shard 0.</summary>
    public async Task<string> PlacesAsync() =>
        string.Join(',', (await Run.Document.ReadAsync(CancellationToken.None)).Places["0"]);

    /// <summary>
    /// Builds a program that follows the map. Its services contain a <see cref="ShardedDataSource"/>.
    /// </summary>
    public IHost BuildProgram(string lastGoodFile = "")
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Configuration.AddInMemoryCollection([new($"Shards:{name}:MoveTimeout", Unlimited.ToString())]);
        builder.Configuration.AddSampanConfiguration(
            site.Endpoint, ["payments"], options => (options.LastGoodFile, options.Instance) = (lastGoodFile, name));
        builder.AddShardedNpgsql(name);
        return builder.Build();
    }

    /// <summary>Moves shard 0, and calls a function after each step.</summary>
    internal async Task MoveAsync(
        string target, bool isOnline, Func<MoveStep, Task>? reached = null, ShardsRun? run = null)
    {
        run = (run ?? Run) with { ReachedAsync = reached ?? (_ => Task.CompletedTask) };
        await new ShardMove(run, await run.Document.ReadAsync(CancellationToken.None), "0", target, isOnline)
            .RunAsync();
    }

    /// <summary>Begins a move of shard 0, and ends it after a step without any cleanup, as a kill does.</summary>
    internal Task InterruptAsync(string target, bool isOnline, MoveStep last) =>
        Assert.ThrowsAsync<EndOfStreamException>(() => MoveAsync(
            target, isOnline, step => step == last ? throw new EndOfStreamException() : Task.CompletedTask));

    private async Task<string> ExpectAsync(int expected, string command, string[] more)
    {
        var (code, output) = await site.SampanAsync(["shards", command, name, .. more]);
        Assert.True(code == expected, $"The exit code is {code}:\n{output}");
        return output;
    }
}
