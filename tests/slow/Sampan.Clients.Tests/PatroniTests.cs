using System.Net;
using System.Text;
using System.Text.Json;
using Sampan.TestSupport;
using Sampan.TestSupport.Levels;

namespace Sampan.Clients.Tests;

/// <summary>
/// Tests that Patroni runs a PostgreSQL cluster with Sampan as its store. It uses leases, transactions and watches of
/// the JSON gateway, or sessions and keys of Consul's API.
/// </summary>
[Collection("One cluster at a time")]
[Trait("Level", "Nightly"), Trait("Part", "clients")]
public sealed class PatroniTests
{
    private const string Folder = "/service/demo/";

    [ClientFact("patroni", "pg_createcluster", "setpriv")]
    public async Task Patroni_starts_switches_over_and_fails_over()
    {
        await using var cluster = await LocalCluster.StartAsync();
        var store = $"etcd3: {{hosts: '{string.Join(',', cluster.Endpoints)}'}}";
        using var http = new HttpClient { BaseAddress = new Uri($"http://{cluster.Endpoints[0]}") };
        http.Timeout = Timeout.InfiniteTimeSpan;
        using var watch = await WatchAsync(http, Folder, value => value);
        var ports = Ports.Take(4);
        using var first = new PatroniNode("a", ports[..2], store);
        await UntilAsync(watch, state => Leads(state, "a"), first);
        using var second = new PatroniNode("b", ports[2..], store);
        await UntilAsync(watch, state => Follows(state, "b"), first, second);

        // Patroni refuses a switchover until it has seen that the replica has received everything.
        HttpStatusCode status;
        do
        {
            // Patroni asks both nodes before it refuses, so this loop does not spin.
            using var wanted = new StringContent("""{"leader":"a","candidate":"b"}""");
            using var answer = await first.Process.WhileRunningAsync(
                http.PostAsync($"http://127.0.0.1:{ports[0]}/switchover", wanted));
            status = answer.StatusCode;
        }
        while (status is HttpStatusCode.PreconditionFailed or HttpStatusCode.ServiceUnavailable);

        Assert.Equal(HttpStatusCode.OK, status);

        await UntilAsync(watch, state => Leads(state, "b"), first, second);
        await UntilAsync(watch, state => Follows(state, "a"), first, second);
        second.Kill();
        await UntilAsync(watch, state => Leads(state, "a"), first);
    }

    [ClientFact("patroni", "pg_createcluster", "setpriv", "/usr/lib/python3/dist-packages/consul/base.py")]
    public async Task With_Consul_Patroni_leads_while_it_has_a_session()
    {
        var address = $"127.0.0.1:{Ports.Take(1)[0]}";
        await using var cluster = await LocalCluster.StartAsync(members: 1, more: ("listen-consul-address", address));
        using var http = new HttpClient { BaseAddress = new Uri($"http://{cluster.Endpoints[0]}") };
        http.Timeout = Timeout.InfiniteTimeSpan;
        var session = string.Empty;
        using var watch = await WatchAsync(http, $"/sampan/consul/kv{Folder}", value =>
        {
            using var stored = JsonDocument.Parse(value);
            session = stored.RootElement.TryGetProperty("session", out var own) ? own.GetString() : session;
            return stored.RootElement.GetProperty("value").GetString() ?? string.Empty;
        });
        var store = $"consul: {{host: '{address}', register_service: true}}";
        using var node = new PatroniNode("a", Ports.Take(2), store);
        await UntilAsync(watch, state => Leads(state, "a"), node);

        // Patroni also registers PostgreSQL as a service, with a check that asks Patroni.
        var (found, index) = ("[]", "0");
        while (found is "[]")
        {
            // Each query waits for a change.
            using var query = await node.Process.WhileRunningAsync(http.GetAsync(
                $"http://{address}/v1/health/service/demo?passing&tag=master&index={index}"));
            (found, index) = (
                await query.Content.ReadAsStringAsync(), query.Headers.GetValues("X-Consul-Index").Single());
        }

        node.Kill();

        // The TTL of the session does the same later. Then another node can become the leader.
        using var response = await http.PutAsync($"http://{address}/v1/session/destroy/{session}", content: null);
        await UntilAsync(watch, state => state["leader"].Length == 0);
    }

    private static bool Leads(Dictionary<string, string> state, string name) =>
        state.GetValueOrDefault("leader") == name && HasRole(state, name, "master");

    private static bool Follows(Dictionary<string, string> state, string name) => HasRole(state, name, "replica");

    private static bool HasRole(Dictionary<string, string> state, string name, string role)
    {
        using var member = JsonDocument.Parse(state.GetValueOrDefault($"members/{name}", "{}"));
        return member.RootElement.TryGetProperty("role", out var own) && own.GetString() == role
            && member.RootElement.TryGetProperty("state", out var running) && running.GetString() == "running";
    }

    private static async Task<StateReader> WatchAsync(HttpClient http, string folder, Func<string, string> read)
    {
        var (begin, end) = (Encode(folder), Encode($"{folder[..^1]}0"));
        var json = $$"""{"create_request":{"key":"{{begin}}","range_end":"{{end}}"} }""";
        using var request = new HttpRequestMessage(HttpMethod.Post, "/v3/watch")
        {
            Content = new StringContent(json, Encoding.UTF8, "application/json"),
        };
        var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        return new StateReader(new StreamReader(await response.Content.ReadAsStreamAsync()), folder, read);
    }

    private static string Encode(string text) => Convert.ToBase64String(Encoding.UTF8.GetBytes(text));

    // Reads events until Patroni's keys fulfill the condition. The nodes must run until then.
    private static async Task UntilAsync(
        StateReader watch, Func<Dictionary<string, string>, bool> condition, params PatroniNode[] nodes)
    {
        while (!condition(watch.State))
        {
            await nodes.Aggregate(watch.ReadAsync(), (read, node) => node.Process.WhileRunningAsync(read));
        }
    }

    /// <summary>The keys of Patroni, as a watch reports them.</summary>
    private sealed class StateReader(StreamReader lines, string folder, Func<string, string> read) : IDisposable
    {
        public Dictionary<string, string> State { get; } = new(StringComparer.Ordinal);

        public async Task ReadAsync()
        {
            using var line = JsonDocument.Parse(await lines.ReadLineAsync()
                ?? throw new InvalidOperationException("the watch ended"));
            var result = line.RootElement.GetProperty("result");
            foreach (var one in result.TryGetProperty("events", out var events) ? events.EnumerateArray() : default)
            {
                var pair = one.GetProperty("kv");
                var key = Encoding.UTF8.GetString(pair.GetProperty("key").GetBytesFromBase64());
                State[key[folder.Length..]] = pair.TryGetProperty("value", out var value)
                    ? read(Encoding.UTF8.GetString(value.GetBytesFromBase64()))
                    : string.Empty;
            }
        }

        public void Dispose() => lines.Dispose();
    }
}
