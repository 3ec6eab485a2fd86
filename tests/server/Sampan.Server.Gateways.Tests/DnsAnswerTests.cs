using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;
using Sampan.Registry;
using Sampan.Server.Gateways.Consul.Services;
using Sampan.Server.Gateways.Dns;
using Sampan.Server.Gateways.Registry;

namespace Sampan.Server.Gateways.Tests;

/// <summary>Purpose: each query has the answer that resolvers and load balancers expect.</summary>
public sealed class DnsAnswerTests
{
    private const string Srv = "_http._tcp.many.service.sampan";

    private static readonly string[] _instances =
    [
        "orders http://10.0.0.7:80 https://10.0.0.7:443", "orders http://[2001:db8::1]:81", "shop https://shop.example",
        "pg http://10.0.0.1:5432 #master", "pg http://10.0.0.2:5432 #replica #v1.2",
        "node_exporter http://10.0.0.1:9100", "web http://10.0.0.3:80 =10",
    ];

    [Theory]
    [InlineData("orders.service.sampan", 1, "orders.service.sampan A 10.0.0.7")]
    [InlineData("ORDERS.Service.sampan", 28, "ORDERS.Service.sampan Aaaa 2001:db8::1")]
    [InlineData(
        "orders.service.sampan", 255, "orders.service.sampan A 10.0.0.7|orders.service.sampan Aaaa 2001:db8::1")]
    [InlineData(
        "_http._tcp.orders.service.sampan", 33,
        "_http._tcp.orders.service.sampan Srv 0 1 80 10-0-0-7.addr.service.sampan"
        + "|_http._tcp.orders.service.sampan Srv 0 1 81 2001-db8-0-0-0-0-0-1.addr.service.sampan")]
    [InlineData(
        "_https._tcp.orders.service.sampan", 33,
        "_https._tcp.orders.service.sampan Srv 0 1 443 10-0-0-7.addr.service.sampan")]
    [InlineData(
        "_grpc._tcp.orders.service.sampan", 33,
        "_grpc._tcp.orders.service.sampan Srv 0 1 443 10-0-0-7.addr.service.sampan"
        + "|_grpc._tcp.orders.service.sampan Srv 0 1 81 2001-db8-0-0-0-0-0-1.addr.service.sampan")]
    [InlineData("_https._tcp.shop.service.sampan", 33, "_https._tcp.shop.service.sampan Srv 0 1 443 shop.example")]
    [InlineData("10-0-0-7.addr.service.sampan", 1, "10-0-0-7.addr.service.sampan A 10.0.0.7")]
    [InlineData(
        "2001-db8-0-0-0-0-0-1.addr.service.sampan", 28, "2001-db8-0-0-0-0-0-1.addr.service.sampan Aaaa 2001:db8::1")]
    [InlineData("service.sampan", 6, "service.sampan Soa")]
    [InlineData("service.dc1.consul", 6, "service.dc1.consul Soa")]
    [InlineData("pg.service.consul", 1, "pg.service.consul A 10.0.0.1|pg.service.consul A 10.0.0.2")]
    [InlineData("master.pg.service.sampan", 1, "master.pg.service.sampan A 10.0.0.1")]
    [InlineData("Master.pg.service.dc1.consul", 1, "Master.pg.service.dc1.consul A 10.0.0.1")]
    [InlineData("v1.2.pg.service.sampan", 1, "v1.2.pg.service.sampan A 10.0.0.2")]
    [InlineData(
        "master.pg.service.consul", 33, "master.pg.service.consul Srv 0 1 5432 10-0-0-1.addr.service.consul")]
    [InlineData(
        "_pg._master.service.consul", 33, "_pg._master.service.consul Srv 0 1 5432 10-0-0-1.addr.service.consul")]
    [InlineData(
        "_node_exporter._tcp.service.consul", 33,
        "_node_exporter._tcp.service.consul Srv 0 1 9100 10-0-0-1.addr.service.consul")]
    [InlineData("web.service.consul", 33, "web.service.consul Srv 0 10 80 10-0-0-3.addr.service.consul")]
    [InlineData("_node_exporter._tcp.service.consul", 1, "_node_exporter._tcp.service.consul A 10.0.0.1")]
    public async Task A_name_has_the_records_of_the_registry(string name, int type, string expected)
    {
        await using var registry = await FakeRegistry.FollowAsync(_instances);
        var answer = Ask(registry, DnsMessage.Query(name, (DnsType)type));
        Assert.Equal(0, answer.Code);
        Assert.Equal(expected.Split('|'), answer.Sections[0]);
        Assert.Empty(answer.Sections[1]);
    }

    [Theory]
    [InlineData("_http", 80, 80)]
    [InlineData("_grpc", 81, 80)]
    public async Task Service_records_have_ports_and_weights(string protocol, int canaryPort, int otherPort)
    {
        var source = new FakeRegistry();
        source.Change(
            ("services/cart/a", """{"uris":{"http":"http://a:80"},"ports":{"grpc":"http://a:81"},"version":"2"}"""),
            ("services/cart/b", """{"uris":{"http":"http://b:80"}}"""),
            ("services/cart/c", """{"uris":{"http":"http://c:80"},"weight":0}"""),
            ("disabled/cart/weight/version/2", """{"weight":5}"""));
        await using var registry = new RegistryFollower(source, "/sampan", TimeProvider.System, NullLogger.Instance);
        registry.Start();
        await registry.HasRead;
        var name = $"{protocol}._tcp.cart.service.sampan";
        Assert.Equal(
            [$"{name} Srv 0 5 {canaryPort} a", $"{name} Srv 0 100 {otherPort} b"],
            Ask(registry, DnsMessage.Query(name, DnsType.Srv)).Sections[0]);
    }

    [Fact]
    public async Task All_gateways_list_the_port_for_HTTP_if_the_first_one_accepts_only_gRPC()
    {
        const string Record = """{"uris":{"http":"http://a:81"},"ports":{"grpc":"http://a:81","http":"http://a:80"}}""";
        var source = new FakeRegistry();
        source.Change(("services/cart/a", Record));
        await using var registry = new RegistryFollower(source, "/sampan", TimeProvider.System, NullLogger.Instance);
        registry.Start();
        await registry.HasRead;
        Assert.Equal(
            ["cart.service.sampan Srv 0 1 80 a"],
            Ask(registry, DnsMessage.Query("cart.service.sampan", DnsType.Srv)).Sections[0]);

        using var targets = new MemoryStream();
        await new PrometheusTargets(registry, TimeProvider.System).AnswerAsync(
            new DefaultHttpContext { Request = { Method = "GET" }, Response = { Body = targets } });
        Assert.Contains("""["a:80"]""", Encoding.UTF8.GetString(targets.ToArray()), StringComparison.Ordinal);

        var record = Assert.IsType<InstanceRecord>(InstanceRecord.Parse(Encoding.UTF8.GetBytes(Record)).Record);
        Assert.Equal(80, ConsulService.Of("cart", "a", record).Port);
    }

    [Theory]
    [InlineData("orders.service.sampan", 16, DnsCode.NoError)]
    [InlineData("shop.service.sampan", 1, DnsCode.NoError)]
    [InlineData("_http._tcp.shop.service.sampan", 33, DnsCode.NoError)]
    [InlineData("_tcp.orders.service.sampan", 1, DnsCode.NoError)]
    [InlineData("_ftp._tcp.orders.service.sampan", 33, DnsCode.NameError)]
    [InlineData("_http._udp.orders.service.sampan", 33, DnsCode.NameError)]
    [InlineData("none.service.sampan", 1, DnsCode.NameError)]
    [InlineData("none.pg.service.sampan", 1, DnsCode.NameError)]
    [InlineData("master.orders.service.sampan", 1, DnsCode.NameError)]
    [InlineData("_pg._none.service.sampan", 33, DnsCode.NameError)]
    [InlineData("010-0-0-7.addr.service.sampan", 1, DnsCode.NameError)]
    [InlineData("10-0-0-256.addr.service.sampan", 1, DnsCode.NameError)]
    public async Task Resolvers_may_remember_for_a_second_that_there_is_no_record(string name, int type, object code)
    {
        await using var registry = await FakeRegistry.FollowAsync(_instances);
        var answer = Ask(registry, DnsMessage.Query(name, (DnsType)type));
        Assert.Equal(code, (DnsCode)answer.Code);
        Assert.Empty(answer.Sections[0]);
        Assert.Equal("service.sampan Soa", answer.Sections[1].Single());
    }

    [Theory]
    [InlineData("example.org")]
    [InlineData("sampan")]
    [InlineData("")]
    [InlineData("service.sampan.example")]
    [InlineData("pg.service.dc2.consul")]
    [InlineData("pg.node.consul")]
    public async Task Other_domains_are_refused(string name)
    {
        await using var registry = await FakeRegistry.FollowAsync(_instances);
        var answer = Ask(registry, DnsMessage.Query(name, DnsType.A));
        Assert.Equal(DnsCode.Refused, (DnsCode)answer.Code);
        Assert.All(answer.Sections, Assert.Empty);
    }

    /// <summary>An empty answer would remove all servers of a load balancer.</summary>
    [Fact]
    public async Task Before_the_registry_was_read_queries_fail()
    {
        await using var registry = new RegistryFollower(
            new FakeRegistry(), "/sampan", TimeProvider.System, NullLogger.Instance);
        registry.Start();
        var answer = Ask(registry, DnsMessage.Query("orders.service.sampan", DnsType.A));
        Assert.Equal(DnsCode.ServerFailure, (DnsCode)answer.Code);
    }

    [Theory]
    [InlineData(null, 512, 9)]
    [InlineData(100, 512, 9)]
    [InlineData(1232, 1232, 23)]
    [InlineData(65535, 8192, 100)]
    public async Task A_long_answer_is_truncated_and_always_has_the_same_records(int? payload, int bytesMax, int count)
    {
        await using var registry = await FakeRegistry.FollowAsync(
            [.. Enumerable.Range(100, 100).Select(i => $"many http://10.0.0.{i}:8080")]);
        var responder = new DnsResponder(new DnsZone(registry));
        var first = DnsMessage.Read(responder.AnswerUdp(DnsMessage.Query(Srv, DnsType.Srv, 0, (ushort?)payload)));
        Assert.Equal((count < 100, count), (first.IsTruncated, first.Sections[0].Count));
        var bytes = responder.AnswerUdp(DnsMessage.Query(Srv, DnsType.Srv, id: 7, (ushort?)payload));
        Assert.InRange(bytes.Length, 1, bytesMax);
        var next = DnsMessage.Read(bytes);
        Assert.Equal(first.Sections[0].Order(), next.Sections[0].Order());

        // Only complete answers begin with another record each time, and have the addresses too.
        Assert.Equal(count == 100, first.Sections[0][0] != next.Sections[0][0]);
        Assert.Equal(count == 100 ? 101 : payload is null ? 0 : 1, next.Sections[2].Count);
        var byTcp = DnsMessage.Read(responder.AnswerTcp(DnsMessage.Query(Srv, DnsType.Srv)));
        Assert.Equal((false, 100, 100), (byTcp.IsTruncated, byTcp.Sections[0].Count, byTcp.Sections[2].Count));
    }

    [Fact]
    public async Task Malformed_messages_have_the_code_that_says_so()
    {
        await using var registry = await FakeRegistry.FollowAsync(_instances);
        var responder = new DnsResponder(new DnsZone(registry));
        var query = DnsMessage.Query("orders.service.sampan", DnsType.A, id: 0x1234, payload: 1232);
        (int At, byte Value, DnsCode Code)[] cases =
        [
            (2, 0x11, DnsCode.NotImplemented), (5, 0, DnsCode.FormatError), (5, 2, DnsCode.FormatError),
            (11, 2, DnsCode.FormatError), (12, 64, DnsCode.FormatError), (12, 0xC0, DnsCode.FormatError),
            (38, 3, DnsCode.Refused), (query.Length - 5, 1, DnsCode.BadVersion),
            (query.Length - 1, 1, DnsCode.FormatError),
        ];
        foreach (var (at, value, code) in cases)
        {
            var wrong = query.ToArray();
            wrong[at] = value;
            var answer = responder.AnswerUdp(wrong);
            Assert.Equal((code, at), ((DnsCode)DnsMessage.Read(answer).Code, at));
            Assert.Equal([0x12, 0x34], answer[..2].ToArray());

            // Clients ignore an answer with another kind of message.
            Assert.Equal(wrong[2] & 0x78, answer.Span[2] & 0x78);
        }

        // An answer to an answer could be the beginning of an endless exchange.
        query[2] = 0x81;
        Assert.True(responder.AnswerUdp(query).IsEmpty);
        Assert.True(responder.AnswerUdp(query.AsSpan(..11)).IsEmpty);
    }

    private static DnsMessage Ask(RegistryFollower registry, byte[] query) =>
        DnsMessage.Read(new DnsResponder(new DnsZone(registry)).AnswerUdp(query));
}
