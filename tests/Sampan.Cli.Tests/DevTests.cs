using System.Globalization;
using Google.Protobuf;
using Grpc.Core;
using Sampan.Protocol.Etcd;
using Sampan.TestSupport;

namespace Sampan.Cli.Tests;

/// <summary>
/// Purpose: the steps that `sampan dev` suggests work: after the leader of a development cluster is killed,
/// acknowledged writes are still there. However the program ends, only the data remains.
/// </summary>
[Trait("Level", "Slow")]
public sealed class DevTests : IDisposable
{
    private const string Row = @"│ (?<name>\w+) +│ (?<endpoint>[0-9.:]+) +│ (?<role>.*?) +│ (?<process>\d+) +│";

    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-dev-").FullName;

    private string DataPath => Path.Combine(_folder, "data");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task The_leader_is_killed_and_what_was_acknowledged_is_there()
    {
        using var dev = Start(out _);
        var stores = await StoresAsync(dev);
        var leader = stores.Single(store => store.Role is "leader");
        await dev.UntilAsync($"^  kill -9 {leader.Process} ");
        await CallAsync<PutRequest, PutResponse>(
            leader.Endpoint,
            new PutRequest { Key = ByteString.CopyFromUtf8("greeting"), Value = ByteString.CopyFromUtf8("hello") });

        // Proxies report a reset connection as an error of the server.
        await OpenWatch.LeaveAsync(leader.Endpoint);

        // On a busy machine, another store may have become leader. DevClusterTests checks the messages about that.
        dev.Signal("-KILL", leader.Process);
        await dev.UntilAsync($"^{leader.Name}.* was killed. It is restarted.$");
        var found = await CallAsync<RangeRequest, RangeResponse>(
            stores.First(store => store != leader).Endpoint,
            new RangeRequest { Key = ByteString.CopyFromUtf8("greeting") });
        Assert.Equal("hello", Assert.Single(found.Kvs).Value.ToStringUtf8());

        var back = await dev.UntilAsync($@"^{leader.Name} (is back as |\()process (?<process>\d+)");
        dev.Signal("-TERM");
        Assert.Equal((0, string.Empty), await dev.EndAsync());
        await ProgramRun.UntilGoneAsync(int.Parse(back.Groups["process"].Value, CultureInfo.InvariantCulture));
    }

    [Fact]
    public async Task Who_kills_the_program_ends_its_stores_and_one_that_was_wiped_is_named()
    {
        using (var dev = Start(out var port))
        {
            var stores = await StoresAsync(dev);
            using (var samePorts = new ProgramRun("dev", "--port", port, "--data-dir", Path.Combine(_folder, "other")))
            {
                var (code, error) = await samePorts.EndAsync();
                Assert.Equal(1, code);
                Assert.Matches("^sampan: The (peer|client) port 127.0.0.1:[0-9]+ is in use; [^\n]+$", error);
                Assert.False(Directory.Exists(Path.Combine(_folder, "other")));
            }

            using (var sameFolder = Start(out _))
            {
                var (code, error) = await sameFolder.EndAsync();
                Assert.Equal(1, code);
                Assert.Matches("^sampan: [^\n]+ is in use by another process.$", error);
            }

            dev.Signal("-KILL");
            await Task.WhenAll(stores.Select(store => ProgramRun.UntilGoneAsync(store.Process)));
        }

        Directory.Delete(Path.Combine(DataPath, "store1"), recursive: true);
        using var again = Start(out _);
        var left = await StoresAsync(again);
        Assert.Equal("none, data lost", left[0].Role);
        await again.UntilAsync($"^store1 lost its data, .* delete {DataPath}$");
        await again.UntilAsync($"^  export ETCDCTL_ENDPOINTS={left[1].Endpoint},{left[2].Endpoint}$");
        again.Signal("-INT");
        Assert.Equal((0, string.Empty), await again.EndAsync());
    }

    /// <summary>The store runs again, but without its data it has no regions that it could hand over.</summary>
    [Fact]
    public async Task A_store_that_lost_its_data_is_removed_without_force()
    {
        using (var dev = Start(out _))
        {
            var first = (await StoresAsync(dev))[0].Endpoint;
            await SucceedAsync(first, "kv", "put", "key", "value");
            await Poll.UntilContainsAsync("store1", () => SucceedAsync(first, "region", "list"));

            dev.Signal("-INT");
            await dev.EndAsync();
        }

        Directory.Delete(Path.Combine(DataPath, "store1"), recursive: true);
        using var again = Start(out _);
        var endpoint = (await StoresAsync(again))[1].Endpoint;
        await again.UntilAsync("^store1 lost its data, .*sampan member remove store1 .*` removes it");
        await SucceedAsync(endpoint, "region", "list");
        await SucceedAsync(endpoint, "member", "remove", "store1");

        // Otherwise the next failure could cost the placement group its majority.
        using var client = new SampanClient(
            new SampanClientOptions { Addresses = [$"http://{endpoint}"], RequestTimeout = TimeSpan.FromMinutes(1) });
        var placement = await client.Group(1UL << 32).ReadStatusAsync();
        Assert.Equal(2, placement.Configuration.Members.Length);
        again.Signal("-INT");
        await again.EndAsync();

        // Groups may not have a leader yet. Each attempt waits for one.
        static async Task<string> SucceedAsync(string endpoint, params string[] command)
        {
            var run = await CommandRun.OfAsync([.. command, "--endpoints", endpoint]);
            for (var left = 20; run.Code != 0 && left > 0; left--)
            {
                run = await CommandRun.OfAsync([.. command, "--endpoints", endpoint]);
            }

            Assert.True(run.Code == 0, run.Error);
            return run.Output;
        }
    }

    private static async Task<TResponse> CallAsync<TRequest, TResponse>(string endpoint, TRequest request)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new()
    {
        using var channel = GrpcClient.Connect(new Uri($"http://{endpoint}"), receiveBytesMax: 1 << 20);
        for (var left = 50; ; left--)
        {
            try
            {
                return await channel.CallAsync<TRequest, TResponse>(request, default);
            }
            catch (RpcException) when (left > 0)
            {
                // There is no leader. The store waits some seconds for one before it answers, so this loop does not
                // spin.
            }
        }
    }

    private static async Task<(string Name, string Endpoint, string Role, int Process)[]> StoresAsync(ProgramRun dev)
    {
        var stores = new (string Name, string Endpoint, string Role, int Process)[3];
        for (var i = 0; i < stores.Length; i++)
        {
            var row = (await dev.UntilAsync(Row)).Groups;
            stores[i] = (row["name"].Value, row["endpoint"].Value, row["role"].Value,
                int.Parse(row["process"].Value, CultureInfo.InvariantCulture));
        }

        return stores;
    }

    private ProgramRun Start(out string port)
    {
        port = Ports.TakeConsecutive(6).ToString(CultureInfo.InvariantCulture);
        return new ProgramRun("dev", "--port", port, "--data-dir", DataPath);
    }
}
