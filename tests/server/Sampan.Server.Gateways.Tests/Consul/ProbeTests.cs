using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Sampan.Connections;
using Sampan.Server.Gateways.Consul;
using Sampan.Server.Gateways.Consul.Probes;
using Sampan.Server.Gateways.Consul.Services;
using Sampan.TestClusters;
using Sampan.TestSupport;
using Sampan.TestSupport.Clocks;

namespace Sampan.Server.Gateways.Tests.Consul;

/// <summary>Purpose: one server checks the services that do not report their state.</summary>
[Collection(ClusterTests.Name)]
[Trait("Level", "Slow")]
public sealed class ProbeTests(SharedClusters clusters)
{
    private readonly EarlyTime _time = new();

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task A_service_gets_requests_while_its_address_answers(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        var (port, status) = (LocalPort(), StatusCodes.Status200OK);
        await using var service = await StartAsync(
            port, http => http.Response.StatusCode = http.Request.Headers["X-A"] == "b, c" ? status : 400);
        var (root, index) = ($"/{Guid.NewGuid():N}", 0L);
        await using (var consul = new ConsulCalls(cluster, _time, root))
        {
            consul.Start();
            await RegisterAsync(
                consul, port, $$"""HTTP":"http://localhost:{{port}}/health","Header":{"X-A":["b","c"]}""");
            index = await UntilAsync(consul, instances: 1, index);
            Assert.Contains("200 OK", await consul.SendAsync("GET health/checks/orders"), StringComparison.Ordinal);
            Assert.StartsWith(
                "400 The check 'service:orders' has no TTL",
                await consul.SendAsync("PUT agent/check/fail/service:orders"),
                StringComparison.Ordinal);
            status = StatusCodes.Status503ServiceUnavailable;
            await _time.ElapseAsync(TimeSpan.FromMinutes(1));
            index = await UntilAsync(consul, instances: 0, index);
        }

        // Another server continues.
        status = StatusCodes.Status200OK;
        await using var other = new ConsulCalls(cluster, root: root);
        other.Start();
        await UntilAsync(other, instances: 1, index);
    }

    /// <summary>Registrator registers checks with HEAD, and many examples have a header for the content.</summary>
    [Fact]
    public async Task A_check_has_the_method_and_all_headers_of_its_client()
    {
        var port = LocalPort();
        await using var service = await StartAsync(port, http => http.Response.StatusCode =
            HttpMethods.IsHead(http.Request.Method) && http.Request.ContentType == "application/json" ? 200 : 400);
        await using var consul = new ConsulCalls(await clusters.GetAsync(ServerKind.Sampan), _time);
        consul.Start();
        const string Header = "\"Header\":{\"Content-Type\":[\"application/json\"]}";
        await RegisterAsync(consul, port, $"HTTP\":\"http://localhost:{port}\",\"Method\":\"HEAD\",{Header}");
        await UntilAsync(consul, instances: 1, index: 0);
    }

    [Fact]
    public async Task A_client_chooses_how_many_failures_in_a_row_count()
    {
        var (port, status) = (LocalPort(), StatusCodes.Status200OK);
        await using var service = await StartAsync(port, http => http.Response.StatusCode = status);
        await using var consul = new ConsulCalls(await clusters.GetAsync(ServerKind.Sampan), _time);
        consul.Start();
        await RegisterAsync(consul, port, $"HTTP\":\"http://localhost:{port}\",\"FailuresBeforeCritical\":3");
        var index = await UntilAsync(consul, instances: 1, index: 0);
        status = StatusCodes.Status503ServiceUnavailable;

        // The second call waits until the first request has failed.
        await _time.ElapseAsync(TimeSpan.FromMinutes(1));
        await _time.ElapseAsync(TimeSpan.FromMinutes(1));
        await UntilAsync(consul, instances: 1, index: 0);
        await _time.ElapseAsync(TimeSpan.FromMinutes(1));
        await UntilAsync(consul, instances: 0, index);
    }

    [Theory]
    [InlineData(0, 0, "+-+", "+-+")]
    [InlineData(2, 3, "+---++", "+++--+")]
    [InlineData(2, 3, "--+--+-+++", "--------++")]
    [InlineData(3, 0, "-+++-", "---+-")]
    public void A_state_changes_after_enough_equal_results(
        int successes, int failures, string results, string expected)
    {
        var counts = new ProbeResults(new Probe
        {
            Address = new Uri("http://a"),
            Interval = default,
            Timeout = default,
            SuccessBeforePassing = successes,
            FailuresBeforeCritical = failures,
        });
        var (states, state) = (string.Empty, ' ');
        foreach (var result in results)
        {
            state = counts.Add(result is '+' ? CheckStatus.Passing : CheckStatus.Critical) ? result : state;
            states += state;
        }

        Assert.Equal(expected, states);
    }

    [Fact]
    public async Task A_certificate_without_an_authority_is_accepted_on_request()
    {
        using var key = ECDsa.Create();
        using var certificate = new CertificateRequest("CN=orders", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.MaxValue.AddYears(-1));
        var port = LocalPort();
        await using var service = await StartAsync(port, _ => { }, certificate);
        await using var consul = new ConsulCalls(await clusters.GetAsync(ServerKind.Sampan), _time);
        consul.Start();
        await RegisterAsync(consul, port, $"HTTP\":\"https://localhost:{port}\",\"TLSSkipVerify\":true");
        var index = await UntilAsync(consul, instances: 1, index: 0);
        await RegisterAsync(consul, port, $"HTTP\":\"https://localhost:{port}\"");
        await UntilAsync(consul, instances: 0, index);
    }

    [Fact]
    public async Task A_port_is_checked_without_a_request()
    {
        using var service = new TcpListener(IPAddress.Loopback, 0);
        service.Start();
        var port = ((IPEndPoint)service.LocalEndpoint).Port;
        await using var consul = new ConsulCalls(await clusters.GetAsync(ServerKind.Sampan), _time);
        consul.Start();
        await RegisterAsync(consul, port, $"TCP\":\"127.0.0.1:{port}\"");
        var index = await UntilAsync(consul, instances: 1, index: 0);
        service.Stop();
        await _time.ElapseAsync(TimeSpan.FromMinutes(1));
        await UntilAsync(consul, instances: 0, index);
    }

    /// <summary>A store is a gRPC server that reports its health.</summary>
    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task A_gRPC_server_reports_its_health(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        await using var consul = new ConsulCalls(cluster, _time);
        consul.Start();
        var server = cluster.Addresses[0];
        await RegisterAsync(consul, server.Port, $"GRPC\":\"{server.Authority}\"");
        var index = await UntilAsync(consul, instances: 1, index: 0);
        var (checks, _) = await consul.ReadAsync("health/checks/orders");
        Assert.Equal(
            $"grpc {server.Authority}: SERVING", $"{checks[0]?["Type"]} {checks[0]?["Output"]}");
        await RegisterAsync(consul, server.Port, $"GRPC\":\"{server.Authority}/none\"");
        await UntilAsync(consul, instances: 0, index);
    }

    [Fact]
    public async Task All_checks_of_a_service_must_pass()
    {
        using var service = new TcpListener(IPAddress.Loopback, 0);
        service.Start();
        var port = ((IPEndPoint)service.LocalEndpoint).Port;
        await using var consul = new ConsulCalls(await clusters.GetAsync(ServerKind.Sampan), _time);
        consul.Start();

        // No other timer has a duration near this TTL, so the clock below expires the right timer.
        var checks = $$"""[{"TTL":"200s"},{"TCP":"127.0.0.1:{{port}}","Interval":"600s"}]""";
        await consul.SendAsync(
            "PUT agent/service/register",
            $$"""{"Name":"orders","Address":"127.0.0.1","Port":{{port}},"Checks":{{checks}}}""");
        Assert.Equal("200", await consul.SendAsync("PUT agent/check/pass/service:orders:1"));
        var index = await UntilAsync(consul, instances: 1, index: 0);

        await _time.ElapseAsync(TimeSpan.FromSeconds(200));
        index = await UntilAsync(consul, instances: 0, index);
        Assert.Contains("TTL expired", await consul.SendAsync("GET health/checks/orders"), StringComparison.Ordinal);
        Assert.Equal("200", await consul.SendAsync("PUT agent/check/pass/service:orders:1"));
        await UntilAsync(consul, instances: 1, index);
    }

    [Fact]
    public async Task A_service_that_fails_for_long_is_removed()
    {
        await using var consul = new ConsulCalls(await clusters.GetAsync(ServerKind.Sampan), _time);
        foreach (var (name, port, after) in new[] { ("orders", 80, "1h"), ("bills", 81, "1s") })
        {
            var check = $$"""{"TTL":"60s","DeregisterCriticalServiceAfter":"{{after}}"}""";
            await consul.SendAsync(
                "PUT agent/service/register", $$"""{"Name":"{{name}}","Port":{{port}},"Check":{{check}}}""");
        }

        consul.Start();
        await _time.ElapseAsync(FailedServices.Interval);
        var (json, index) = await consul.ReadAsync("catalog/services");
        Assert.Equal(2, json.AsObject().Count);
        await _time.ElapseAsync(FailedServices.Interval);
        while (json.AsObject().Count > 1)
        {
            (json, index) = await consul.ReadAsync($"catalog/services?index={index}");
        }

        Assert.True(json.AsObject().ContainsKey("orders"));
    }

    /// <summary>The timers are the time limit of a check, and the pause between two removals of services.</summary>
    [Theory]
    [InlineData(7)]
    [InlineData(30)]
    public async Task Checks_start_again_after_an_unexpected_exception(int timerSeconds)
    {
        var port = LocalPort();
        await using var service = await StartAsync(port, http => http.Response.StatusCode = StatusCodes.Status200OK);
        var time = new FailingTime(_time, TimeSpan.FromSeconds(timerSeconds));
        await using var consul = new ConsulCalls(await clusters.GetAsync(ServerKind.Sampan), time);
        await RegisterAsync(consul, port, $"HTTP\":\"http://localhost:{port}\",\"Timeout\":\"7s\"");

        consul.Start();

        await time.Repeated.WaitAsync(TimeSpan.FromMinutes(1));
        await UntilAsync(consul, instances: 1, index: 0);
    }

    [Fact]
    public async Task Without_a_cluster_the_reason_is_logged_once()
    {
        var lines = new LogLines();
        using var connection = new EtcdConnection(
            new EtcdClientOptions { Endpoints = ["http://127.0.0.1:1"], RequestTimeout = TimeSpan.Zero });
        await using (var consul = new ConsulApi(connection, _time, lines))
        {
            consul.Start();
            await _time.ElapseAsync(ProbeRunner.AttemptInterval);
            await _time.ElapseAsync(ProbeRunner.AttemptInterval);
            await _time.ElapseAsync(ProbeRunner.AttemptInterval);
        }

        Assert.Contains("wait: No endpoint", Assert.Single(lines.All));
    }

    private static async Task RegisterAsync(ConsulCalls consul, int port, string check) => Assert.Equal(
        "200",
        await consul.SendAsync(
            "PUT agent/service/register",
            $$"""{"Name":"orders","Address":"127.0.0.1","Port":{{port}},"Check":{"{{check}},"Interval":"60s"} }"""));

    // Waits until so many instances get requests. Returns the index for the next query.
    private static async Task<long> UntilAsync(ConsulCalls consul, int instances, long index)
    {
        while (true)
        {
            var (json, next) = await consul.ReadAsync($"health/service/orders?passing&index={index}");
            if (json.AsArray().Count == instances)
            {
                return next;
            }

            index = next;
        }
    }

    private static int LocalPort() => Ports.Take(1)[0];

    private static async Task<WebApplication> StartAsync(
        int port, Action<HttpContext> answer, X509Certificate2? certificate = null)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, port, listen =>
        {
            if (certificate is not null)
            {
                listen.UseHttps(certificate);
            }
        }));
        var web = builder.Build();
        web.Run(http =>
        {
            answer(http);
            return Task.CompletedTask;
        });
        await web.StartAsync();
        return web;
    }

    /// <summary>Fails to create the first timer with a duration, and skips the delay before a restart.</summary>
    private sealed class FailingTime(TimeProvider time, TimeSpan failing) : TimeProvider
    {
        private readonly TaskCompletionSource _failed = new();
        private readonly TaskCompletionSource _repeated = new(TaskCreationOptions.RunContinuationsAsynchronously);

        /// <summary>Completes when the timer is created a second time.</summary>
        public Task Repeated => _repeated.Task;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            if (dueTime == failing)
            {
                if (_failed.TrySetResult())
                {
                    throw new InvalidOperationException("a bug");
                }

                _repeated.TrySetResult();
            }

            var isRestart = dueTime == BackgroundLoops.FirstDelay;
            return time.CreateTimer(callback, state, isRestart ? TimeSpan.Zero : dueTime, period);
        }
    }
}
