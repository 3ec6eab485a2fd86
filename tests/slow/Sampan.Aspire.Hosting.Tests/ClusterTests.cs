using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Aspire.Hosting.Clusters;
using Confluent.Kafka;
using Sampan.TestSupport;
using Sampan.TestSupport.Network;
using Sampan.TestSupport.Processes;

namespace Sampan.Aspire.Hosting.Tests;

/// <summary>Purpose: an AppHost starts clusters, and its projects find them.</summary>
public sealed class ClusterTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan aspire ").FullName;

    [Fact]
    public async Task A_service_finds_the_cluster_without_settings_and_both_export_telemetry()
    {
        await using var receiver = await OtlpReceiver.StartAsync();
        await using var host = await RunningHost.StartAsync(builder =>
        {
            // That of the dashboard, which tests do not start.
            builder.Configuration["ASPIRE_DASHBOARD_OTLP_ENDPOINT_URL"] = receiver.Address;
            var cluster = builder.AddSampan("cluster");
            builder.AddExecutable("orders", "dotnet", _folder, typeof(ClusterTests).Assembly.Location)
                .WithHttpEndpoint(env: "HTTP_PORTS")
                .WithHttpHealthCheck("/health")
                .WithOtlpExporter()
                .WithReference(cluster)
                .WaitFor(cluster);
        });
        await host.HealthyAsync("orders");
        Assert.Equal("none", await host.GetAsync(host.UrlOf("orders")));
        var url = Assert.Single(await host.ReadUrlsAsync());
        await host.PutAsync(url, "greeting", "hello");
        Assert.Equal("hello", await host.ReadAsync(url, "greeting"));
        Assert.Contains("<title>", await host.GetAsync($"{url}/ui/"), StringComparison.Ordinal);

        // Both export the rest when they end.
        await host.StopAsync();
        Assert.Contains(
            receiver.Logs,
            log => log.Service == "cluster-1" && log.Text.StartsWith("serving clients at", StringComparison.Ordinal));
        Assert.Contains(
            receiver.Logs,
            log => log.Service == "orders" && log.Text.StartsWith("registered orders at", StringComparison.Ordinal));
        Assert.Contains(receiver.Metrics, metric => metric.Name == "etcd_server_has_leader");
        Assert.Contains(receiver.Metrics, metric => metric.Name == "sampan.config.release");
        Assert.Contains(receiver.Spans, span => span is { Service: "cluster-1", Name: "v3/kv/put" });
    }

    [Fact]
    public async Task A_healthy_cluster_has_its_topics()
    {
        SampanResource? cluster = null;
        await using var host = await RunningHost.StartAsync(
            builder => cluster = builder.AddSampan("cluster").WithTopic("orders", partitions: 5).Resource);
        await host.HealthyAsync("cluster");
        Assert.NotNull(cluster);
        var addresses = await cluster.KafkaAddresses.GetValueAsync(CancellationToken.None);
        using var admin = new AdminClientBuilder(new AdminClientConfig { BootstrapServers = addresses }).Build();
        var topic = Assert.Single(admin.GetMetadata(TimeSpan.FromMinutes(1)).Topics);
        Assert.Equal(("orders", 5), (topic.Topic, topic.Partitions.Count));
    }

    [Fact]
    public async Task A_container_gets_a_listener_with_the_addresses_of_its_network()
    {
        // Nothing starts, because that needs a container runtime. So the test allocates the endpoints.
        using var builder = RunningHost.Create();
        var cluster = builder.AddSampan("cluster").WithDataPath(_folder);
        var tool = builder.AddContainer("tool", "tool").WithKafkaAddresses(cluster, "BROKERS").Resource;
        await using var application = await builder.BuildAsync();
        var (member, network) = (cluster.Resource.Members[0], KnownNetworkIdentifiers.DefaultAspireContainerNetwork);
        foreach (var (i, endpoint) in member.Annotations.OfType<EndpointAnnotation>().Index())
        {
            endpoint.AllocatedEndpoint = new(endpoint, "127.0.0.1", 1000 + i);
            endpoint.AllAllocatedEndpoints.AddOrUpdateAllocatedEndpoint(
                network, new(endpoint, "tunnel", 2000 + i, EndpointBindingMode.SingleAddress, null, network));
        }

        var started = await ExecutionConfigurationBuilder.Create(member).WithArgumentsConfig()
            .BuildAsync(builder.ExecutionContext);
        var used = await ExecutionConfigurationBuilder.Create(tool).WithEnvironmentVariablesConfig()
            .BuildAsync(builder.ExecutionContext);
        var arguments = started.Arguments.Select(argument => argument.Value).ToList();
        Assert.Contains("127.0.0.1:1002,containers=127.0.0.1:1003", arguments);
        Assert.Equal(["--advertise-kafka-address", "containers=tunnel:2003"], arguments[^2..]);
        Assert.Contains(new("BROKERS", "tunnel:2003"), used.EnvironmentVariables);
    }

    [Fact]
    [Trait("Level", "Nightly"), Trait("Part", "packages")]
    public async Task Three_members_survive_the_end_of_their_leader_and_keep_their_data()
    {
        await using (var host = await StartAsync())
        {
            await host.HealthyAsync("cluster");
            var urls = await host.ReadUrlsAsync();
            var leader = await FindLeaderAsync(host, urls);
            var (name, other) = ($"cluster-{leader + 1}", urls[(leader + 1) % urls.Length]);
            await host.PutAsync(urls[leader], "first", "1");
            using (var process = Process.GetProcessById(host.ProcessOf(name)))
            {
                process.Kill();
            }

            await host.EndedAsync(name);
            await host.PutAsync(other, "second", "2");
            await host.StartAgainAsync(name);
            await host.HealthyAsync(name);
            Assert.Equal("2", await host.ReadAsync(urls[leader], "second"));
        }

        await using var again = await StartAsync();
        await again.HealthyAsync("cluster");
        foreach (var url in await again.ReadUrlsAsync())
        {
            Assert.Equal("1", await again.ReadAsync(url, "first"));
        }
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_cluster_has_all_parts()
    {
        SampanResource? cluster = null;
        await using var host = await RunningHost.StartAsync(builder =>
            cluster = builder.AddSampan("cluster", members: 3).WithDataPath(Path.Combine(_folder, "data")).Resource);
        await host.HealthyAsync("cluster");
        Assert.NotNull(cluster);
        var endpoints = string.Join(',', await host.ReadUrlsAsync());
        using var script = new ChildProcess(
            "env",
            $"KAFKA={await cluster.KafkaAddresses.GetValueAsync(CancellationToken.None)}",
            Path.Combine(RepositoryRoot.Path, "eng", "packaging", "every-part"),
            endpoints,
            "dotnet",
            Path.Combine(AppContext.BaseDirectory, "sampan-server", "sampan.dll"));
        await script.LineAsync("members: ");
    }

    [Fact]
    public async Task An_AppHost_ends_if_another_program_uses_a_port_of_its_cluster()
    {
        using var other = new TcpListener(IPAddress.Loopback, 0);
        var port = Listen(other);
        var builder = RunningHost.Create();
        var cluster = builder.AddSampan("cluster").WithDataPath(_folder).Resource;
        var time = new SkippedTime(() => { });
        cluster.Time = time;
        await using var host = await builder.BuildAsync();
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1), TimeProvider.System);
        var failure = await Assert.ThrowsAsync<DistributedApplicationException>(() => host.StartAsync(limit.Token));
        Assert.Contains($"port {port}", failure.Message, StringComparison.Ordinal);
        Assert.Contains($"\"{_folder}\"", failure.Message, StringComparison.Ordinal);
        Assert.Equal(TimeSpan.FromSeconds(10), time.Waited);
    }

    [Fact]
    public async Task An_AppHost_waits_for_the_end_of_the_members_before_it()
    {
        using var former = new TcpListener(IPAddress.Loopback, 0);
        var port = Listen(former);
        var cluster = RunningHost.Create().AddSampan("cluster").WithDataPath(_folder).Resource;
        var time = new SkippedTime(former.Stop);
        cluster.Time = time;
        await PeerPorts.WaitAsync(cluster, [port], CancellationToken.None);
        Assert.Equal(TimeSpan.FromMilliseconds(100), time.Waited);
    }

    [Fact]
    public void Wrong_input_is_named()
    {
        var builder = RunningHost.Create();
        var name = string.Join(' ', "two", "words");
        Assert.Contains(name, Assert.ThrowsAny<ArgumentException>(() => builder.AddSampan(name)).Message);
        var two = Assert.ThrowsAny<ArgumentException>(() => builder.AddSampan("cluster", members: 2));
        Assert.Contains("\"cluster\" can have 1 or 3 members", two.Message);

        var cluster = builder.AddSampan("cluster");
        Assert.Contains(name, Assert.Throws<ArgumentException>(() => cluster.WithTopic(name)).Message);
        var file = Path.Combine(_folder, "file");
        File.WriteAllText(file, string.Empty);
        var wrong = Assert.Throws<ArgumentException>(() => cluster.WithDataPath(file));
        Assert.StartsWith($"\"{file}\" is a file", wrong.Message);
        File.WriteAllText(Path.Combine(_folder, "peer-ports.json"), "[1,2,3]");
        var other = Assert.Throws<ArgumentException>(() => cluster.WithDataPath(_folder));
        Assert.Contains("with 3 members, and \"cluster\" has 1", other.Message);
    }

    [Fact]
    public void A_published_application_has_a_parameter_for_the_cluster()
    {
        var builder = DistributedApplication.CreateBuilder(["--operation", "publish"]);
        var cluster = builder.AddSampan("cluster", members: 3).Resource;
        Assert.Equal("{cluster-endpoints.value}", cluster.ConnectionStringExpression.ValueExpression);
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private static async Task<int> FindLeaderAsync(RunningHost host, string[] urls)
    {
        var leaders = 0;
        for (var i = 0; i < urls.Length; i++)
        {
            var status = await host.CallAsync(urls[i], "maintenance/status", new { });
            var isLeader = status.GetProperty("leader").GetString()
                == status.GetProperty("header").GetProperty("member_id").GetString();
            leaders = isLeader ? i : leaders;
        }

        return leaders;
    }

    // Returns the port, which belongs to the data in the folder.
    private int Listen(TcpListener listener)
    {
        listener.Start();
        var port = ((IPEndPoint)listener.LocalEndpoint).Port;
        File.WriteAllText(Path.Combine(_folder, "peer-ports.json"), $"[{port}]");
        return port;
    }

    private Task<RunningHost> StartAsync() => RunningHost.StartAsync(
        builder => builder.AddSampan("cluster", members: 3).WithDataPath(Path.Combine(_folder, "data")));
}
