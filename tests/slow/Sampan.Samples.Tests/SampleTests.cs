using System.Globalization;
using System.Text.Json.Nodes;
using Sampan.TestClusters;
using Sampan.TestSupport;
using Sampan.TestSupport.Processes;

namespace Sampan.Samples.Tests;

/// <summary>Purpose: the samples work from packages, and do what their first lines say.</summary>
[Collection(nameof(SamplePackages))]
[Trait("Level", "Nightly"), Trait("Part", "packages")]
public sealed class SampleTests(SamplePackages packages) : IDisposable
{
    private readonly string _folder = packages.NewFolder();
    private readonly int[] _ports = Ports.Take(8);
    private readonly List<SampleProcess> _running = [];

    [Fact]
    public async Task The_counter_keeps_its_sum_when_it_is_killed()
    {
        var counter = await StartAloneAsync("Counter");
        Assert.Equal("5", await counter.SendAsync(HttpMethod.Post, "/5"));
        counter.Kill();
        counter = await StartAloneAsync("Counter");
        Assert.Equal("5", await counter.GetAsync("/"));
    }

    [Fact]
    public async Task A_booking_gets_all_its_rooms_or_none_and_keeps_them_when_it_is_killed()
    {
        var hotel = await StartAloneAsync("ReplicatedRocks");
        Assert.Equal("2", await hotel.PostAsync("/bookings", """{"day":7,"name":"ann","rooms":["A1","A2"]}"""));
        var refusal = await Record.ExceptionAsync(
            () => hotel.PostAsync("/bookings", """{"day":7,"name":"bob","rooms":["A3","A2"]}"""));
        Assert.Contains("A2 is taken", refusal?.Message);
        hotel.Kill();
        hotel = await StartAloneAsync("ReplicatedRocks");
        Assert.Equal("""{"A1":"ann","A2":"ann"}""", await hotel.GetAsync("/days/7"));
    }

    [Fact]
    public async Task The_database_loses_its_leader_grows_and_shrinks_without_losing_a_key()
    {
        var stores = await StartClusterAsync("EmbeddedKv");
        for (var i = 0; i < stores.Length; i++)
        {
            Assert.Equal("1", await stores[i].SendAsync(HttpMethod.Put, $"/keys/{i}?value=v{i}"));
        }

        var leader = await FindLeaderAsync(stores);
        leader.Kill();
        var rest = stores.Except([leader]).ToArray();
        Assert.Equal("2", await rest[0].SendAsync(HttpMethod.Put, "/keys/0?value=new&version=1"));

        // The others have never heard of the fourth store's address.
        var fourth = await StartAsync("EmbeddedKv", 4, [.. ClusterOf(3), $"--Sampan:Stores:4=127.0.0.1:{_ports[7]}"]);
        await rest[1].SendAsync(HttpMethod.Post, "/members/4");
        await rest[1].SendAsync(HttpMethod.Delete, $"/members/{Array.IndexOf(stores, leader) + 1}");
        Assert.Contains("\"value\":\"new\"", await fourth.GetAsync("/keys/0"));
        Assert.Contains("\"value\":\"v1\"", await fourth.GetAsync("/keys/1"));
        Assert.Equal("2", await fourth.SendAsync(HttpMethod.Put, "/keys/2?value=last"));
        Assert.Equal("Healthy", await fourth.GetAsync("/health"));
    }

    [Fact]
    public async Task Orders_take_articles_from_the_stock_and_are_kept_when_the_store_is_killed()
    {
        var store = await StartAloneAsync("KeyValues");
        Assert.Equal("5", await store.SendAsync(HttpMethod.Post, "/tea/stock?count=5"));
        Assert.Equal("tea/order/00000001", await store.SendAsync(HttpMethod.Post, "/tea/orders?count=3"));
        store.Kill();
        store = await StartAloneAsync("KeyValues");
        Assert.Equal("-1", await store.SendAsync(HttpMethod.Post, "/tea/stock?count=-3"));
        Assert.Equal("""["tea/order/00000001: 3"]""", await store.GetAsync("/tea/orders"));
    }

    [Fact]
    public async Task A_program_for_Alpine_gets_the_RocksDB_for_musl()
    {
        var folder = SamplePackages.CopyOf("KeyValues", packages.NewFolder());
        await packages.BuildAsync(
            folder, "publish", "-r", "linux-musl-x64", "--no-self-contained", "-p:UseAppHost=false", "-o", "out");
        var library = Assert.Single(Directory.GetFiles(Path.Combine(folder, "out"), "librocksdb*"));
        Assert.Equal("librocksdb.so", Path.GetFileName(library));
        Assert.NotEqual(-1, (await File.ReadAllBytesAsync(library)).AsSpan().IndexOf("libc.musl-x86_64.so.1"u8));
    }

    [Fact]
    public async Task One_instance_prints_and_another_continues_when_it_is_killed()
    {
        var stores = await StartClusterAsync("Elector");
        await PrintedAsync(stores[0], 2);
        var printing = (await File.ReadAllLinesAsync(Path.Combine(_folder, "printed.txt")))[^1].Split(' ')[0];
        foreach (var store in stores)
        {
            if (store.Output.Contains($"prints in term {printing}", StringComparison.Ordinal))
            {
                store.Kill();
                var rest = stores.First(other => other != store);
                await PrintedAsync(rest, await ReadAsync(rest) + 2);
            }
        }

        var lines = await File.ReadAllLinesAsync(Path.Combine(_folder, "printed.txt"));
        Assert.Equal(Enumerable.Range(1, lines.Length).Select(i => $"{i}"), lines.Select(line => line.Split(' ')[1]));
        Assert.NotEqual(printing, lines[^1].Split(' ')[0]);
    }

    [Theory]
    [OnServer(ServerKind.Sampan, "etcdctl")]
    [OnServer(ServerKind.Etcd, "etcdctl")]
    public async Task One_instance_sends_invoices_and_another_continues_when_it_is_killed(ServerKind kind)
    {
        await using var cluster = await Cluster.StartAsync(kind);
        var address = cluster.Addresses[0].ToString();
        var instances = await Task.WhenAll(
            Enumerable.Range(1, 3).Select(i => StartAsync("Invoices", i, $"--Cluster={address}")));
        var first = await await Task.WhenAny(instances.Select(instance => instance.Sends));
        using (var connection = cluster.Connect())
        {
            // All instances hold the lock or wait for it, so etcdctl is the last one.
            await using var keys = new KeyRangeCache(connection, EtcdRange.Prefix("/sampan/locks/invoices/"));
            while ((await keys.ReadNextAsync(default)).Keys.All.Count < instances.Length)
            {
            }
        }

        var sent = Path.Combine(_folder, "sent.txt");
        var waiting = Etcdctl.RunAsync(address, $"lock /sampan/locks/invoices cat {sent}");
        first.Kill();
        var rest = instances.Except([first]).ToArray();
        await await Task.WhenAny(rest.Select(instance => instance.Sends));
        Array.ForEach(rest, instance => instance.Kill());

        // etcdctl got the lock after the last invoice.
        Assert.Equal($"exit 0\n{await File.ReadAllTextAsync(sent)}", await waiting);
        var lines = await File.ReadAllLinesAsync(sent);
        Assert.Equal(Enumerable.Range(1, lines.Length).Select(i => $"{i}"), lines.Select(line => line.Split(' ')[1]));
        var tokens = lines.Select(line => long.Parse(line.Split(' ')[0], CultureInfo.InvariantCulture)).ToArray();
        Assert.Equal(tokens.Order(), tokens);
        Assert.True(tokens[^1] > tokens[0]);
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task Orders_find_all_instances_of_the_payments(ServerKind kind)
    {
        // The packages for services are marked as compatible with Native AOT. This sample shows that they are.
        await packages.MakeNativeAsync("Orders/Orders");
        await using var cluster = await Cluster.StartAsync(kind);
        await Task.WhenAll(StartServiceAsync("Payments", 1, cluster), StartServiceAsync("Payments", 2, cluster));
        using (var connection = cluster.Connect())
        {
            await using var keys = new KeyRangeCache(connection, EtcdRange.Prefix("/sampan/services/payments/"));
            while ((await keys.ReadNextAsync(default)).Keys.All.Count < 2)
            {
            }
        }

        var orders = await StartServiceAsync("Orders", 3, cluster);
        string[] answers = [await orders.SendAsync(HttpMethod.Post, "/"), await orders.SendAsync(HttpMethod.Post, "/")];
        Assert.Equal(
            [$"10 EUR paid at port {_ports[0]}\n", $"10 EUR paid at port {_ports[1]}\n"],
            answers.Order(StringComparer.Ordinal));
        Assert.Equal("Healthy", await orders.GetAsync("/health"));
    }

    public void Dispose() => _running.ForEach(process => process.Dispose());

    private static async Task<long> ReadAsync(SampleProcess store) =>
        long.Parse(await store.GetAsync("/"), CultureInfo.InvariantCulture);

    private static async Task PrintedAsync(SampleProcess store, long invoice)
    {
        // Each request waits for the group, so this does not spin.
        await Poll.UntilAsync(async () => await ReadAsync(store) >= invoice);
    }

    private static async Task<SampleProcess> FindLeaderAsync(SampleProcess[] stores)
    {
        foreach (var store in stores)
        {
            if ((await store.GetAsync("/status")).Contains("group 1: leader", StringComparison.Ordinal))
            {
                return store;
            }
        }

        throw new InvalidOperationException("no store leads");
    }

    // The program gets the environment that `dotnet run` would give it.
    private Task<SampleProcess> StartAloneAsync(string sample)
    {
        var path = Path.Combine(RepositoryRoot.Path, "samples", sample, "Properties", "launchSettings.json");
        var variables = JsonNode.Parse(File.ReadAllText(path))!["profiles"]![0]!["environmentVariables"]!;
        return StartAsync(sample, 1, $"--environment={variables["ASPNETCORE_ENVIRONMENT"]}");
    }

    private async Task<SampleProcess[]> StartClusterAsync(string sample) =>
        await Task.WhenAll(Enumerable.Range(1, 3).Select(store => StartAsync(sample, store, ClusterOf(3))));

    private string[] ClusterOf(int count) =>
    [
        "--environment", "Cluster",
        .. Enumerable.Range(1, count).Select(store => $"--Sampan:Stores:{store}=127.0.0.1:{_ports[store + 3]}"),
        .. Enumerable.Range(1, count).Select(store => $"--Sampan:Founders:{store - 1}={store}"),
    ];

    private async Task<SampleProcess> StartAsync(string sample, int store, params string[] arguments)
    {
        var process = new SampleProcess(
            packages.ProgramOf(sample), _folder, _ports[store - 1], [$"--Sampan:Store={store}", .. arguments]);
        _running.Add(process);
        await process.Started;
        return process;
    }

    private Task<SampleProcess> StartServiceAsync(string program, int number, Cluster cluster) => StartAsync(
        $"Orders/{program}",
        number,
        $"--SampanServices:Endpoints:0={cluster.Addresses[0]}",
        $"--SampanServices:LastGoodFile={Path.Combine(_folder, $"last-good-{number}.json")}");
}
