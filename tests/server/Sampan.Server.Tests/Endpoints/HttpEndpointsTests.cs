using System.Globalization;
using System.Net;
using System.Text.Json;
using System.Text.RegularExpressions;
using Google.Protobuf;
using Grpc.Core;
using Sampan.Protocol.Etcd;
using Sampan.TestClusters;
using Sampan.TestSupport;

namespace Sampan.Server.Tests.Endpoints;

/// <summary>Purpose: the plain HTTP endpoints of the client port answer like those of etcd.</summary>
[Trait("Level", "Slow")]
public sealed partial class HttpEndpointsTests : IAsyncLifetime
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-http-").FullName;
    private TestStore? _store;

    private TestStore Store => _store ?? throw new InvalidOperationException("not started");

    public async Task InitializeAsync()
    {
        _store = await new TestStore(
            TestStore.OptionsOf(1, _folder, ("quota-backend-bytes", "2000"))[0]).StartAsync();
        await _store.PutAsync("key", "value");
    }

    public async Task DisposeAsync()
    {
        await Store.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [Theory]
    [InlineData("/health")]
    [InlineData("/health?serializable=true")]
    [InlineData("/health?exclude=NOSPACE")]
    public async Task A_healthy_store_says_so(string path)
    {
        var response = await Store.Http.GetAsync(path);
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        Assert.Equal("application/json", response.Content.Headers.ContentType?.MediaType);
        Assert.Equal("""{"health":"true","reason":""}""", await response.Content.ReadAsStringAsync());
    }

    [Fact]
    public async Task Too_much_data_is_an_illness_unless_it_is_excluded()
    {
        var large = new PutRequest
        {
            Key = ByteString.CopyFromUtf8("key"),
            Value = ByteString.CopyFrom(new byte[1000]),
        };
        await Store.CallAsync<PutRequest, PutResponse>(large);
        var refused = await Assert.ThrowsAsync<RpcException>(() => Store.CallAsync<PutRequest, PutResponse>(large));
        Assert.Equal("etcdserver: mvcc: database space exceeded", refused.Status.Detail);
        var response = await Store.Http.GetAsync("/health");
        Assert.Equal(HttpStatusCode.ServiceUnavailable, response.StatusCode);
        Assert.Equal("""{"health":"false","reason":"ALARM NOSPACE"}""", await response.Content.ReadAsStringAsync());
        Assert.Equal(HttpStatusCode.OK, (await Store.Http.GetAsync("/health?exclude=NOSPACE")).StatusCode);
        var metrics = await Store.Http.GetStringAsync("/metrics");
        Assert.Contains("sampan_nospace 1\n", metrics, StringComparison.Ordinal);
        Assert.Contains("sampan_writes_refused{reason=\"quota\"} 1\n", metrics, StringComparison.Ordinal);
        Assert.Contains("etcd_server_health_failures 1\n", metrics, StringComparison.Ordinal);
        Assert.Matches(
            "NOSPACE: [0-9]+ bytes of data, the quota is 2000", await Store.Lines.WhenAsync("NOSPACE: "));

        var delete = await Store.CallAsync<DeleteRangeRequest, DeleteRangeResponse>(
            new DeleteRangeRequest { Key = large.Key });
        await Store.CallAsync<CompactionRequest, CompactionResponse>(
            new CompactionRequest { Revision = delete.Header.Revision, Physical = true });
        await Store.Lines.WhenAsync("NOSPACE is over");
        Assert.Equal(HttpStatusCode.OK, (await Store.Http.GetAsync("/health")).StatusCode);
    }

    [Theory]
    [InlineData("/livez", "ok\n")]
    [InlineData("/livez?verbose", "[+]serializable_read ok\nok\n")]
    [InlineData("/livez/serializable_read", "ok\n")]
    [InlineData("/readyz", "ok\n")]
    [InlineData(
        "/readyz?verbose",
        "[+]data_corruption ok\n[+]serializable_read ok\n[+]linearizable_read ok\n[+]non_learner ok\nok\n")]
    [InlineData(
        "/readyz?verbose&exclude=linearizable_read&exclude=non_learner&exclude=unknown",
        "[+]data_corruption ok\n[+]serializable_read ok\nok\n")]
    [InlineData("/readyz/linearizable_read?verbose", "[+]linearizable_read ok\nok\n")]
    public async Task Probes_get_the_answers_of_etcd(string path, string answer)
    {
        var response = await Store.Http.GetAsync(path);
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        Assert.Equal(answer, await response.Content.ReadAsStringAsync());
        using var body = new ByteArrayContent([]);
        Assert.Equal(HttpStatusCode.MethodNotAllowed, (await Store.Http.PostAsync(path, body)).StatusCode);
    }

    /// <summary>A restart does not help a store that waits for others, so it is alive, but not ready.</summary>
    [Fact]
    public async Task A_store_without_a_quorum_is_alive_but_not_ready()
    {
        var options = TestStore.OptionsOf(3, Path.Combine(_folder, "three"));
        await using var store = await new TestStore(options[0]).StartAsync();
        Assert.Equal("ok\n", await store.Http.GetStringAsync("/livez"));
        using var ready = await store.Http.GetAsync("/readyz");
        Assert.Equal(HttpStatusCode.ServiceUnavailable, ready.StatusCode);
        Assert.Contains(
            "[-]linearizable_read failed: RAFT NO LEADER",
            await ready.Content.ReadAsStringAsync(),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Metrics_can_have_a_port_of_their_own()
    {
        var port = Ports.Take(1)[0];
        var url = $"http://127.0.0.1:{port.ToString(CultureInfo.InvariantCulture)}";
        var options = TestStore.OptionsOf(1, Path.Combine(_folder, "other"), ("listen-metrics-urls", url))[0];
        await using var store = await new TestStore(options).StartAsync();
        await store.PutAsync("key", "value");
        using var http = new HttpClient { BaseAddress = new Uri(url) };
        Assert.Equal("ok\n", await http.GetStringAsync("/readyz"));
        Assert.Contains("etcd_server_has_leader 1\n", await http.GetStringAsync("/metrics"), StringComparison.Ordinal);
        using var body = new ByteArrayContent([]);
        Assert.Equal(HttpStatusCode.NotFound, (await http.PostAsync("/v3/kv/range", body)).StatusCode);
        var second = TestStore.OptionsOf(1, Path.Combine(_folder, "second"), ("listen-metrics-urls", url))[0];
        await using var late = new TestStore(second);
        var error = Assert.Throws<ServerFailedException>(late.Server.Listen);
        Assert.Contains("--listen-metrics-urls", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_version_is_one_of_etcd()
    {
        using var json = JsonDocument.Parse(await Store.Http.GetStringAsync("/version"));
        var status = await Store.CallAsync<StatusRequest, StatusResponse>(new StatusRequest());
        Assert.Equal(status.Version, json.RootElement.GetProperty("etcdserver").GetString());
        Assert.Equal(status.Version, json.RootElement.GetProperty("etcdcluster").GetString());
        Assert.Matches(@"^\d+\.\d+\.\d+$", json.RootElement.GetProperty("sampan").GetString());
    }

    [Fact]
    public async Task Metrics_are_prometheus_text_with_etcds_names()
    {
        var response = await Store.Http.GetAsync("/metrics");
        Assert.Equal("text/plain; version=0.0.4; charset=utf-8", response.Content.Headers.ContentType?.ToString());
        var text = await response.Content.ReadAsStringAsync();
        var samples = new Dictionary<string, double>(StringComparer.Ordinal);
        foreach (var line in text.Split('\n', StringSplitOptions.RemoveEmptyEntries).Where(line => line[0] != '#'))
        {
            Assert.Matches(Sample(), line);
            var space = line.LastIndexOf(' ');
            samples.Add(line[..space], double.Parse(line[(space + 1)..], CultureInfo.InvariantCulture));
        }

        Assert.Equal(1, samples["etcd_server_has_leader"]);
        Assert.Equal(1, samples["etcd_server_is_leader"]);
        Assert.Equal(1, samples["etcd_server_leader_changes_seen_total"]);
        Assert.Equal(0, samples["sampan_failed"]);
        Assert.Equal(0, samples["sampan_nospace"]);
        Assert.Equal(0, samples["sampan_disk_damages_total"]);
        Assert.True(samples["etcd_server_proposals_committed_total"] >= 2);
        Assert.True(samples["etcd_server_proposals_applied_total"] >= 2);
        Assert.True(samples["etcd_mvcc_db_total_size_in_bytes"] > 0);
        Assert.True(samples["process_cpu_seconds_total"] > 0);
        Assert.True(samples["process_resident_memory_bytes"] > 0);
        Assert.InRange(samples["process_open_fds"], 10, samples["process_max_fds"]);
        Assert.True(samples["etcd_disk_wal_fsync_duration_seconds_count"] > 0);
        Assert.Equal(
            samples["etcd_disk_wal_fsync_duration_seconds_count"],
            samples["etcd_disk_wal_fsync_duration_seconds_bucket{le=\"+Inf\"}"]);
        Assert.True(samples[
            "grpc_server_handled_total{grpc_code=\"OK\",grpc_method=\"Put\",grpc_service=\"etcdserverpb.KV\","
            + "grpc_type=\"unary\"}"] >= 1);
        const string Durations = "grpc_server_handling_seconds";
        const string Put = "grpc_method=\"Put\",grpc_service=\"etcdserverpb.KV\",grpc_type=\"unary\"";
        Assert.True(samples[$"{Durations}_count{{{Put}}}"] >= 1);
        Assert.Equal(
            samples[$"{Durations}_count{{{Put}}}"], samples[$"{Durations}_bucket{{{Put},le=\"+Inf\"}}"]);
        Assert.True(samples[$"{Durations}_sum{{{Put}}}"] > 0);
        Assert.True(samples["etcd_network_client_grpc_received_bytes_total"] > 0);
        Assert.True(samples["etcd_network_client_grpc_sent_bytes_total"] > 0);
        Assert.True(samples["etcd_mvcc_put_total"] >= 1);
        Assert.True(samples["etcd_debugging_mvcc_keys_total"] >= 1);
        Assert.True(samples["etcd_disk_backend_commit_duration_seconds_count"] > 0);
        Assert.Equal(0, samples["etcd_server_proposals_failed_total"]);
        Assert.Equal(0, samples["sampan_messages_dropped_total"]);
        // etcd's dashboards rely on these types.
        Assert.Contains("# TYPE etcd_server_proposals_committed_total gauge\n", text, StringComparison.Ordinal);
        Assert.Contains("# TYPE etcd_server_proposals_applied_total gauge\n", text, StringComparison.Ordinal);
        Assert.Contains("# TYPE etcd_network_peer_sent_failures_total counter\n", text, StringComparison.Ordinal);
    }

    /// <summary>
    /// The metrics in the alert rules and dashboards of etcd 3.4 and 3.5 and of kube-prometheus, and further ones of
    /// etcd that operators use. docs/operate/monitoring.md names those that do not exist here.
    /// </summary>
    [Fact]
    public async Task Alert_rules_and_dashboards_of_etcd_find_their_metrics()
    {
        string[] names =
        [
            "etcd_disk_backend_commit_duration_seconds", "etcd_disk_wal_fsync_duration_seconds",
            "etcd_mvcc_db_total_size_in_bytes", "etcd_mvcc_db_total_size_in_use_in_bytes",
            "etcd_network_client_grpc_received_bytes_total", "etcd_network_client_grpc_sent_bytes_total",
            "etcd_network_peer_received_bytes_total", "etcd_network_peer_round_trip_time_seconds",
            "etcd_network_peer_sent_bytes_total", "etcd_network_peer_sent_failures_total",
            "etcd_server_has_leader", "etcd_server_leader_changes_seen_total",
            "etcd_server_proposals_applied_total", "etcd_server_proposals_committed_total",
            "etcd_server_proposals_failed_total", "etcd_server_proposals_pending", "etcd_server_quota_backend_bytes",
            "grpc_server_handled_total", "grpc_server_handling_seconds", "grpc_server_started_total",
            "process_max_fds", "process_open_fds", "process_resident_memory_bytes",
            "etcd_server_health_failures", "etcd_server_health_success", "etcd_server_slow_apply_total",
            "os_fd_limit", "os_fd_used",
        ];
        var text = await Store.Http.GetStringAsync("/metrics");
        Assert.Equal([], names.Where(name => !text.Contains($"# TYPE {name} ", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task What_is_not_there_is_told()
    {
        Assert.Equal(HttpStatusCode.NotFound, (await Store.Http.GetAsync("/nothing")).StatusCode);
        using var body = new ByteArrayContent([]);
        Assert.Equal(HttpStatusCode.MethodNotAllowed, (await Store.Http.PostAsync("/health", body)).StatusCode);
    }

    [GeneratedRegex(
        "^[a-z_]+(\\{([a-z_]+=\"[^\"]*\",?)+\\})? [0-9.E+-]+$",
        RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Sample();
}
