using Microsoft.AspNetCore.Http;
using Sampan.Server.Gateways.Tests.Consul;
using Sampan.Server.Gateways.Dns;
using Sampan.Server.Gateways.Registry;
using Sampan.TestClusters;
using Sampan.TestSupport;

namespace Sampan.Server.Gateways.Tests;

/// <summary>Purpose: whatever other clients write, DNS, Prometheus and Consul's API have the correct records.</summary>
[Collection(ClusterTests.Name)]
[Trait("Level", "Slow")]
public sealed class WrongRecordsTests(SharedClusters clusters)
{
    // The tests do not start the checks, so no request goes to these addresses.
    private const string Service =
        """
        {"id":"*","name":"orders","address":"a.invalid","port":80,"tags":["a"],"meta":{"zone":"b"},
        "taggedAddresses":{"wan":{"address":"a"}},"checks":[{"id":"c*","name":"web","notes":"","ttl":"00:00:30",
        "probe":{"address":"http://a.invalid","headers":"a: b","interval":"00:00:10","timeout":"00:00:02"},
        "status":"passing","output":""}]}
        """;

    private const string Instance = """services/orders/* {"uris":{"http":"http://a.invalid"},"zone":"b","state":0""";

    [Fact]
    public async Task DNS_and_Prometheus_have_the_correct_instances()
    {
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        await using var consul = new ConsulCalls(cluster);
        var (root, lines) = (consul.Connection.Root, new LogLines());
        await WrongRecords.WriteAsync(
            cluster, root, Instance + ""","consul":{"tags":["a"],"weight":2}}""", "disabled/* {}");
        await cluster.PutAsync($"{root}/services/orders/right", """{"uris":{"http":"http://right.invalid:81"}}""");
        await using var registry = new RegistryFollower(
            new ClusterRegistry(consul.Connection), root, TimeProvider.System, lines);
        registry.Start();
        await registry.HasRead;

        var answer = DnsMessage.Read(
            new DnsResponder(new DnsZone(registry)).AnswerTcp(DnsMessage.Query("orders.service.sampan", DnsType.Srv)));
        Assert.Contains("orders.service.sampan Srv 0 1 81 right.invalid", answer.Sections[0]);
        using var targets = new MemoryStream();
        await new PrometheusTargets(registry, TimeProvider.System).AnswerAsync(
            new DefaultHttpContext { Request = { Method = "GET" }, Response = { Body = targets } });
        Assert.True(targets.ToArray().AsSpan().IndexOf("\"right.invalid:81\""u8) > 0);
        Assert.InRange(lines.All.Count, 1, 100);
        WrongRecords.AssertPlain(string.Concat(lines.All));
    }

    [Fact]
    public async Task Consul_answers_each_query_and_replaces_wrong_records()
    {
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        await using var consul = new ConsulCalls(cluster);
        await WrongRecords.WriteAsync(
            cluster,
            consul.Connection.Root,
            $"consul/services/* {Service}",
            $"{Instance},\"consul\":{Service}}}",
            """disabled/orders/* {"author":"ann","reason":"repair"}""",
            """consul/sessions/* {"name":"a","node":"n","behavior":"release","ttl":"00:00:15"}""",
            """consul/kv/* {"base64":"/wA=","flags":42,"session":"1000","lockIndex":3}""");

        // The keys with the name 1000 have the value null.
        Assert.Equal(
            "200", await consul.SendAsync("PUT agent/service/register", """{"ID":"1000","Name":"orders","Port":81}"""));
        Assert.Equal("200 true", await consul.SendAsync("PUT kv/1000", "right"));
        var session = (await consul.SendAsync("PUT session/create", """{"Name":"right","TTL":"10s"}"""))[11..^2];
        (string Path, string Expected)[] queries =
        [
            ("agent/services", "\"Port\":81"), ("agent/checks", "web"), ("catalog/nodes", "10.0.0.7"),
            ("catalog/services", "orders"), ("catalog/service/orders", "\"ServicePort\":81"),
            ("health/service/orders", "\"Port\":81"), ("health/checks/orders", "repair"), ("health/state/any", "web"),
            ("kv/?recurse", "cmlnaHQ="), ("kv/?keys", "1000"), ("session/list", session),
        ];
        foreach (var (path, expected) in queries)
        {
            var answer = await consul.SendAsync($"GET {path}");
            Assert.StartsWith("200 ", answer, StringComparison.Ordinal);
            Assert.True(answer.Contains(expected, StringComparison.Ordinal), $"{path} lacks {expected}");
        }
    }
}
