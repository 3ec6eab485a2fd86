using System.Text;
using Google.Protobuf;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Sampan.Protocol.Auth;
using Sampan.Protocol.Etcd;
using Sampan.Registry;
using Sampan.Selection;
using Sampan.TestClusters;
using Sampan.TestSupport;
using Sampan.TestSupport.Clocks;

namespace Sampan.Discovery.Tests;

/// <summary>Purpose: the registry has an instance exactly while it can serve requests.</summary>
[Trait("Level", "Slow")]
public sealed class RegistrationTests(SharedClusters clusters) : IClassFixture<SharedClusters>
{
    private static readonly TimeSpan _drainTime = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan _ttl = TimeSpan.FromSeconds(300);

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task The_registry_follows_an_instance_from_its_start_to_its_end(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        using var connection = cluster.Connect();
        await using var registry = new RegistryView(connection, "followed");
        var health = HealthCheckResult.Unhealthy();
        await using var program = await ServiceProgram.StartAsync(
            cluster.Addresses[0],
            options => (options.Register, options.Zone, options.DrainTime) = ("followed", "b", _drainTime),
            () => health);
        await program.Lines.WhenAsync("followed gets no requests here, because health checks fail: database");
        Assert.Empty(await registry.NextAsync());

        health = HealthCheckResult.Healthy();
        await program.Time.ElapseAsync(InstanceRegistration.FirstInterval);
        var (name, record) = Assert.Single(await registry.NextAsync());
        Assert.Equal(program.Address.Authority, name);
        Assert.StartsWith(
            $$"""{"uris":{"http":"http://{{name}}"},"zone":"b","version":""", record, StringComparison.Ordinal);
        Assert.EndsWith(",\"state\":\"ready\"}", record, StringComparison.Ordinal);

        health = HealthCheckResult.Unhealthy();
        await program.Time.ElapseAsync(InstanceRegistration.Interval);
        Assert.Contains("\"unready\"", (await registry.NextAsync())[name], StringComparison.Ordinal);
        health = HealthCheckResult.Degraded();
        await program.Time.ElapseAsync(InstanceRegistration.Interval);
        Assert.Contains("\"ready\"", (await registry.NextAsync())[name], StringComparison.Ordinal);
        health = HealthCheckResult.Degraded(data: new Dictionary<string, object> { ["unready"] = true });
        await program.Time.ElapseAsync(InstanceRegistration.Interval);
        Assert.Contains("\"unready\"", (await registry.NextAsync())[name], StringComparison.Ordinal);

        var stopping = program.Application.StopAsync();
        Assert.Contains("\"draining\"", (await registry.NextAsync())[name], StringComparison.Ordinal);
        using var http = new HttpClient();
        Assert.Equal($"{program.Address.Port}", await http.GetStringAsync(program.Address));
        await program.Time.ElapseAsync(_drainTime);
        await stopping;
        await program.DisposeAsync();
        Assert.Empty(await registry.NextAsync());
    }

    [Fact]
    public async Task A_health_check_that_hangs_makes_the_instance_unready_and_does_not_prevent_its_end()
    {
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        using var connection = cluster.Connect();
        await using var registry = new RegistryView(connection, "hanging");
        Assert.Empty(await registry.NextAsync());
        var answer = Task.FromResult(HealthCheckResult.Healthy());
        await using var program = await ServiceProgram.StartAsync(
            cluster.Addresses[0],
            options => (options.Register, options.DrainTime) = ("hanging", TimeSpan.Zero),
            add: services => services.AddHealthChecks().AddAsyncCheck("disk", () => answer));
        Assert.Single(await registry.NextAsync());

        answer = new TaskCompletionSource<HealthCheckResult>().Task;
        await program.Time.ElapseAsync(InstanceRegistration.Interval);
        await program.Time.ElapseAsync(InstanceHealth.Limit);
        Assert.Contains("\"unready\"", Assert.Single(await registry.NextAsync()).Value, StringComparison.Ordinal);
        await program.Lines.WhenAsync("because health checks fail: disk (no answer within 10 s)");
        await program.Application.StopAsync();
    }

    [Fact]
    public async Task A_health_check_that_cannot_be_created_fails_alone()
    {
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        using var connection = cluster.Connect();
        await using var registry = new RegistryView(connection, "created");
        Assert.Empty(await registry.NextAsync());
        var setting = new StringBuilder();
        await using var program = await ServiceProgram.StartAsync(
            cluster.Addresses[0],
            options => (options.Register, options.DrainTime) = ("created", TimeSpan.Zero),
            add: services => services.AddSingleton(setting).AddHealthChecks().AddCheck<DatabaseCheck>("orders-db"));
        await program.Lines.WhenAsync("because health checks fail: orders-db (no connection string)");
        setting.Append("Host=db");
        await program.Time.ElapseAsync(InstanceRegistration.FirstInterval);
        Assert.Single(await registry.NextAsync());
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task An_instance_whose_session_was_lost_registers_again(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        using var observer = cluster.Connect();
        await using var registry = new RegistryView(observer, "paused");
        Assert.Empty(await registry.NextAsync());
        var time = new EarlyTime();
        var options = new EtcdClientOptions { Endpoints = { $"{cluster.Addresses[0]}" }, SessionTtl = _ttl };
        await using var program = await ServiceProgram.StartAsync(
            cluster.Addresses[0],
            options => (options.Register, options.DrainTime) = ("paused", TimeSpan.Zero),
            add: services => services
                .AddSingleton(_ => new EtcdConnection(options, time, NullLogger.Instance))
                .AddSingleton<EtcdSharedSession>());
        Assert.Single(await registry.NextAsync());

        var session = await program.Application.Services.GetRequiredService<EtcdSharedSession>().GetAsync(default);
        await cluster.CallAsync<LeaseRevokeRequest, LeaseRevokeResponse>(new() { ID = session.LeaseId });
        Assert.Empty(await registry.NextAsync());
        await time.ElapseAsync(_ttl / 3);
        Assert.Single(await registry.NextAsync());
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task The_record_of_a_crashed_process_with_the_same_address_is_replaced(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        using var connection = cluster.Connect();
        await using var registry = new RegistryView(connection, "restarted");
        await cluster.PutAsync("/sampan/services/restarted/10.0.0.7:8080", "old");
        Assert.Equal("old", (await registry.NextAsync())["10.0.0.7:8080"]);
        await using (await ServiceProgram.StartAsync(
            cluster.Addresses[0],
            options => (options.Register, options.Advertise, options.DrainTime) =
                ("restarted", "http://10.0.0.7:8080/, https://orders.example", TimeSpan.Zero)))
        {
            Assert.StartsWith(
                "{\"uris\":{\"http\":\"http://10.0.0.7:8080\",\"https\":\"https://orders.example\"},",
                (await registry.NextAsync())["10.0.0.7:8080"],
                StringComparison.Ordinal);
        }

        // The program was not stopped but ended, so its last state was not "draining".
        Assert.Empty(await registry.NextAsync());
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task A_service_needs_only_the_documented_rights(ServerKind kind)
    {
        await using var cluster = await Cluster.StartAsync(kind);
        await TestUsers.AddAsync(cluster, "root");
        await TestUsers.AddAsync(
            cluster,
            "rights",
            TestUsers.PermissionOf(Permission.Types.Type.Read, "/sampan/services/"),
            TestUsers.PermissionOf(Permission.Types.Type.Readwrite, "/sampan/services/rights/"),
            TestUsers.PermissionOf(Permission.Types.Type.Read, "/sampan/disabled/"));
        await cluster.CallAsync<AuthEnableRequest, AuthEnableResponse>(new());
        await using var program = await ServiceProgram.StartAsync(
            cluster.Addresses[0],
            options => (options.Register, options.DrainTime) = ("rights", TimeSpan.Zero),
            add: services => services.AddEtcdClient(
                cluster.Addresses[0].ToString(),
                options => (options.UserName, options.Password) = ("rights", "secret")));
        await program.Lines.WhenAsync("registered rights at ");
        var found = program.Application.Services.GetRequiredService<ServiceRegistry>();
        Assert.Single((await found.GetAsync("rights", default)).Selected);
        Assert.Empty((await found.GetAsync("other", default)).Selected);
    }

    [Fact]
    public async Task A_program_without_a_web_server_is_not_registered()
    {
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        var lines = new LogLines();
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddProvider(lines);
        builder.Services.AddEtcdClient($"{cluster.Addresses[0]}")
            .AddSampanDiscovery(options => options.Register = "worker");
        using var host = builder.Build();
        await host.StartAsync();
        await lines.WhenAsync(
            "worker is not registered: the application has no web server. Set Advertise to its address");
        await host.StopAsync();
    }

    [Fact]
    public async Task A_drain_time_above_that_of_the_host_is_refused()
    {
        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => ServiceProgram.StartAsync(
            new Uri("http://127.0.0.1:1"),
            options => (options.Register, options.DrainTime) = ("slow", TimeSpan.FromSeconds(30))));
        Assert.Contains("DrainTime is 00:00:30", error.Message, StringComparison.Ordinal);
        Assert.Contains("HostOptions.ShutdownTimeout", error.Message, StringComparison.Ordinal);
    }

    private sealed class DatabaseCheck : IHealthCheck
    {
        public DatabaseCheck(StringBuilder setting)
        {
            if (setting.Length == 0)
            {
                throw new InvalidOperationException("no connection string");
            }
        }

        public Task<HealthCheckResult> CheckHealthAsync(
            HealthCheckContext context, CancellationToken cancellationToken = default) =>
            Task.FromResult(HealthCheckResult.Healthy());
    }
}
