using System.Text.Json.Nodes;
using Sampan.Registry;
using Sampan.Server.Gateways.Consul;
using Sampan.TestClusters;

namespace Sampan.Server.Gateways.Tests.Consul;

/// <summary>Purpose: clients of Consul and .NET programs find the services of each other.</summary>
[Collection(ClusterTests.Name)]
[Trait("Level", "Slow")]
public sealed class ConsulServicesTests(SharedClusters clusters)
{
    private const string Passing = "health/service/orders?passing=true";
    private const string Record = "/services/orders/10.0.0.7:80";

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task A_service_gets_requests_while_it_reports_that_it_works(ServerKind kind)
    {
        await using var consul = new ConsulCalls(await clusters.GetAsync(kind));
        const string Service = """{"Name":"Orders","ID":"a/1","Port":80,"Tags":["x"],"Check":{"TTL":"60s"}}""";
        Assert.Equal("200", await consul.SendAsync("PUT agent/service/register", Service));
        Assert.Equal("critical", await StatusAsync(consul));
        Assert.Null(await consul.GetAsync(Record));
        foreach (var (report, status, state) in new[]
        {
            ("pass/service:a/1?note=fine", "passing", "ready"), ("warn/service:a/1", "warning", "ready"),
            ("fail/service:a%2F1", "critical", "unready"), ("pass/service:a/1", "passing", "ready"),
        })
        {
            Assert.Equal("200", await consul.SendAsync($"PUT agent/check/{report}"));
            Assert.Equal(status, await StatusAsync(consul));
            Assert.Equal(status == "passing" ? 1 : 0, (await consul.ReadAsync(Passing)).Json.AsArray().Count);
            Assert.Contains(
                $"{{\"uris\":{{\"http\":\"http://10.0.0.7\"}},\"state\":\"{state}\"",
                (await consul.GetAsync(Record))?.Replace(":80\"}", "\"}", StringComparison.Ordinal),
                StringComparison.Ordinal);
        }

        Assert.Equal("200", await consul.SendAsync("PUT agent/service/register", Service));
        Assert.Equal("passing", await StatusAsync(consul));
        Assert.Single((await consul.ReadAsync($"{Passing}&tag=X")).Json.AsArray());
        Assert.Empty((await consul.ReadAsync($"{Passing}&tag=x&tag=y")).Json.AsArray());
        Assert.Equal("""200 {"Orders":["x"]}""", await consul.SendAsync("GET catalog/services"));
        Assert.Equal("200", await consul.SendAsync("PUT agent/service/deregister/a/1"));
        Assert.Equal("200 {}", await consul.SendAsync("GET catalog/services"));
        Assert.Null(await consul.GetAsync(Record));
        Assert.StartsWith(
            "404 Unknown service ID 'a/1'.", await consul.SendAsync("PUT agent/service/deregister/a/1"),
            StringComparison.Ordinal);
        Assert.StartsWith(
            "404 Unknown check ID 'service:a/1'.", await consul.SendAsync("PUT agent/check/pass/service:a/1"),
            StringComparison.Ordinal);
    }

    /// <summary>Convey finds the instances of a service in this way, and takes an error for an empty list.</summary>
    [Theory]
    [InlineData("Service==\"orders\"", "200 {\"a\"")]
    [InlineData("Service == orders", "200 {\"a\"")]
    [InlineData("Service==\"bills\"", "200 {}")]
    [InlineData("Service != orders", "400 filter is 'Service != orders'; it must be Service == NAME.")]
    [InlineData("Service == orders and x in Tags", "400 filter is 'Service == orders and x in Tags'; it must be")]
    public async Task The_services_of_an_agent_can_be_filtered_by_name(string filter, string expected)
    {
        await using var consul = new ConsulCalls(await clusters.GetAsync(ServerKind.Sampan));
        await RegisterAsync(consul, "a", 80);
        Assert.StartsWith(
            expected,
            await consul.SendAsync($"GET agent/services?filter={Uri.EscapeDataString(filter)}"),
            StringComparison.Ordinal);
        Assert.StartsWith(
            "400 filter is 'x'", await consul.SendAsync("GET agent/checks?filter=x"), StringComparison.Ordinal);
    }

    /// <summary>Kratos registers the URLs of a service in this way, and reads them from there.</summary>
    [Fact]
    public async Task Clients_get_the_further_addresses_of_a_service()
    {
        await using var consul = new ConsulCalls(await clusters.GetAsync(ServerKind.Sampan));
        const string Addresses =
            """{"grpc":{"Address":"grpc://10.0.0.7:81","Port":81},"http":{"Address":"http://10.0.0.7:80","Port":80}}""";
        Assert.Equal(
            "200",
            await consul.SendAsync(
                "PUT agent/service/register", $$"""{"Name":"orders","Port":80,"TaggedAddresses":{{Addresses}}}"""));
        var (json, _) = await consul.ReadAsync(Passing);
        Assert.Equal(Addresses, json[0]?["Service"]?["TaggedAddresses"]?.ToJsonString());
        (json, _) = await consul.ReadAsync("catalog/service/orders");
        Assert.Equal(Addresses, json[0]?["ServiceTaggedAddresses"]?.ToJsonString());
    }

    [Fact]
    public async Task A_node_has_one_name_and_a_maintenance_has_its_reason_in_the_notes()
    {
        await using var consul = new ConsulCalls(await clusters.GetAsync(ServerKind.Sampan));
        Assert.Equal("200", await consul.SendAsync("PUT agent/service/register", """{"Name":"web","Port":80}"""));
        Assert.Equal("200", await consul.SendAsync("PUT agent/service/maintenance/web?enable=true&reason=upgrade"));
        await consul.SendAsync("PUT session/create", """{"TTL":"10s"}""");
        var check = Assert.Single((await consul.ReadAsync("health/checks/web")).Json.AsArray());
        Assert.Equal("upgrade 10.0.0.7", $"{check?["Notes"]} {check?["Node"]}");
        var self = (await consul.ReadAsync("agent/self")).Json;
        Assert.Equal("10.0.0.7 10.0.0.7", $"{self["Config"]?["NodeName"]} {self["Member"]?["Name"]}");
        Assert.Single((await consul.ReadAsync("session/node/10.0.0.7")).Json.AsArray());
    }

    /// <summary>DNS clients read the weight of the current state from the record of the instance.</summary>
    [Fact]
    public async Task A_service_has_the_weight_of_its_state()
    {
        await using var consul = new ConsulCalls(await clusters.GetAsync(ServerKind.Sampan));
        const string Service =
            """{"Name":"orders","Port":80,"Weights":{"Passing":10,"Warning":2},"Check":{"TTL":"60s"}}""";
        Assert.Equal("200", await consul.SendAsync("PUT agent/service/register", Service));
        foreach (var (report, weight) in new[] { ("pass", 10), ("warn", 2) })
        {
            Assert.Equal("200", await consul.SendAsync($"PUT agent/check/{report}/service:orders"));
            Assert.Contains($"\"weight\":{weight}", await consul.GetAsync(Record), StringComparison.Ordinal);
        }

        const string Weights = """{"Passing":10,"Warning":2}""";
        var (json, _) = await consul.ReadAsync("health/service/orders");
        Assert.Equal(Weights, json[0]?["Service"]?["Weights"]?.ToJsonString());
        (json, _) = await consul.ReadAsync("catalog/service/orders");
        Assert.Equal(Weights, json[0]?["ServiceWeights"]?.ToJsonString());
    }

    /// <summary>
    /// Without a report, the cluster ends the service by a lease. Only a running server removes it, so a service
    /// returns after an outage of all servers.
    /// </summary>
    [Fact]
    public async Task Without_reports_a_service_fails_and_the_next_one_brings_it_back()
    {
        await using var consul = new ConsulCalls(await clusters.GetAsync(ServerKind.Sampan));
        await consul.SendAsync(
            "PUT agent/service/register",
            """
            {"Name":"orders","Port":80,"Check":{"TTL":"1s","Status":"passing","DeregisterCriticalServiceAfter":"1s"}}
            """);
        await UntilAsync(consul, Passing, instances: 0);
        var (json, _) = await consul.ReadAsync("health/state/critical");
        Assert.Equal("orders TTL expired", $"{json[0]?["ServiceID"]} {json[0]?["Output"]}");
        var keys = await consul.Connection.ReadAsync(
            EtcdRange.Prefix($"{consul.Connection.Root}/consul/services/"), CancellationToken.None);
        Assert.Equal(0, Assert.Single(keys.All.Values).Lease);
        Assert.Equal("200", await consul.SendAsync("PUT agent/check/pass/service:orders"));
        Assert.Single((await consul.ReadAsync(Passing)).Json.AsArray());
    }

    /// <summary>Earlier releases have written the key of a service with a lease, which removes it.</summary>
    [Fact]
    public async Task A_report_keeps_a_service_of_an_earlier_release()
    {
        await using var consul = new ConsulCalls(await clusters.GetAsync(ServerKind.Sampan));
        var lease = await new ClusterRequests(consul.Connection).GrantLeaseAsync(
            TimeSpan.FromMinutes(1), CancellationToken.None);
        var key = $"{consul.Connection.Root}/consul/services/orders";
        await consul.Connection.WriteAsync(
            new EtcdTransaction().Put(
                key,
                """
                {"id":"orders","name":"orders","address":"10.0.0.7","port":80,"tags":[],"meta":{},"check":{
                "id":"service:orders","name":"a","notes":"","ttl":"00:00:30","status":"critical","output":""},"lease":7}
                """,
                revision: 0,
                lease),
            CancellationToken.None);
        Assert.Equal("200", await consul.SendAsync("PUT agent/check/pass/service:orders"));
        var keys = await consul.Connection.ReadAsync(EtcdRange.Key(key), CancellationToken.None);
        Assert.Equal(0, keys.Find(key)?.Lease);
        Assert.Single((await consul.ReadAsync(Passing)).Json.AsArray());
    }

    [Theory]
    [InlineData("node_exporter")]
    [InlineData("Catalog.Api")]
    [InlineData("Größe 100%/a")]
    public async Task A_service_can_have_any_name(string name)
    {
        await using var consul = new ConsulCalls(await clusters.GetAsync(ServerKind.Sampan));
        Assert.Equal(
            "200", await consul.SendAsync("PUT agent/service/register", $$"""{"Name":"{{name}}","Port":80}"""));
        var path = Uri.EscapeDataString(name.ToUpperInvariant());
        Assert.Equal(
            name, $"{(await consul.ReadAsync($"health/service/{path}?passing")).Json[0]?["Service"]?["Service"]}");
        Assert.Equal(name, Assert.Single((await consul.ReadAsync("catalog/services")).Json.AsObject()).Key);
    }

    /// <summary>
    /// An agent of Consul knows only the services of its computer, so they have the same ID on each one.
    /// </summary>
    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task Services_of_several_computers_can_have_the_same_ID(ServerKind kind)
    {
        await using var consul = new ConsulCalls(await clusters.GetAsync(kind)) { Client = "127.0.0.1" };

        // An earlier release has registered it without the address of this computer.
        await consul.Connection.WriteAsync(
            new EtcdTransaction().Put(
                $"{consul.Connection.Root}/consul/services/orders",
                """{"id":"orders","name":"orders","address":"127.0.0.1","port":90,"tags":[],"meta":{}}""",
                revision: 0),
            CancellationToken.None);
        const string Other =
            """
            {"id":"orders@10.0.0.9","node":"10.0.0.9","name":"orders","address":"10.0.0.9","port":80,"tags":[],
            "meta":{}}
            """;
        foreach (var (path, value) in new[]
        {
            ("consul/services/orders@10.0.0.9", Other),
            ("services/orders/10.0.0.9:80", $$"""{"uris":{"http":"http://10.0.0.9"},"consul":{{Other}}}"""),
        })
        {
            await consul.Connection.WriteAsync(
                new EtcdTransaction().Put($"{consul.Connection.Root}/{path}", value, revision: 0),
                CancellationToken.None);
        }

        const string Service = """{"Name":"orders","Port":80,"Check":{"TTL":"60s","Status":"passing"}}""";
        Assert.Equal("200", await consul.SendAsync("PUT agent/service/register", Service));
        Assert.Equal(["10.0.0.9", "127.0.0.1"], await ReadAddressesAsync());
        Assert.Equal("127.0.0.1", $"{Assert.Single(await ReadServicesAsync(consul)).Value?["Address"]}");
        Assert.Equal("orders", $"{(await consul.ReadAsync("agent/service/orders")).Json["ID"]}");
        Assert.Equal("200", await consul.SendAsync("PUT agent/check/fail/service:orders"));
        Assert.Equal(["10.0.0.9"], await ReadAddressesAsync());
        Assert.Equal("200", await consul.SendAsync("PUT agent/service/deregister/orders"));
        Assert.StartsWith(
            "404 ", await consul.SendAsync("PUT agent/service/deregister/orders"), StringComparison.Ordinal);

        // The same computer, as another server sees it.
        consul.Client = "10.0.0.9";
        Assert.Equal("200", await consul.SendAsync("PUT agent/service/deregister/orders"));
        Assert.Empty(await ReadAddressesAsync());

        async Task<IEnumerable<string>> ReadAddressesAsync() => (await consul.ReadAsync(Passing)).Json.AsArray()
            .Select(entry => $"{entry?["Service"]?["Address"]}").Order();
    }

    [Fact]
    public async Task Services_without_a_port_do_not_replace_each_other()
    {
        await using var consul = new ConsulCalls(await clusters.GetAsync(ServerKind.Sampan));
        await RegisterAsync(consul, "a", 0);
        await RegisterAsync(consul, "b", 0);
        Assert.Equal(2, (await consul.ReadAsync(Passing)).Json.AsArray().Count);
        Assert.Equal("200", await consul.SendAsync("PUT agent/service/maintenance/a?enable=true"));
        Assert.Equal("b", $"{Assert.Single((await consul.ReadAsync(Passing)).Json.AsArray())?["Service"]?["ID"]}");
        Assert.Equal("200", await consul.SendAsync("PUT agent/service/deregister/b"));
        Assert.Equal("a", Assert.Single(await ReadServicesAsync(consul)).Key);
    }

    [Theory]
    [InlineData("::ffff:10.0.0.8", "", "10.0.0.8")]
    [InlineData("2001:db8::1", "", "2001:db8::1")]
    [InlineData("127.0.0.1", "10.0.0.9, 10.0.0.1", "10.0.0.9")]
    [InlineData("10.0.0.8", "unknown", "10.0.0.8")]
    public async Task Without_an_address_a_service_has_that_of_its_client(
        string client, string forwarded, string address)
    {
        await using var consul = new ConsulCalls(await clusters.GetAsync(ServerKind.Sampan)) { Client = client };
        await consul.SendAsync(
            "PUT agent/service/register", """{"Name":"orders","Port":80}""", ("X-Forwarded-For", forwarded));
        Assert.Equal(address, $"{(await consul.ReadAsync(Passing)).Json[0]?["Service"]?["Address"]}");
    }

    [Fact]
    public async Task Another_registration_replaces_that_of_the_same_address_or_ID()
    {
        await using var consul = new ConsulCalls(await clusters.GetAsync(ServerKind.Sampan));
        await RegisterAsync(consul, "a", 80);
        await RegisterAsync(consul, "b", 80);
        Assert.Equal("b", Assert.Single(await ReadServicesAsync(consul)).Key);
        await RegisterAsync(consul, "b", 81);
        Assert.Equal("81", $"{Assert.Single(await ReadServicesAsync(consul)).Value?["Port"]}");
        Assert.Null(await consul.GetAsync(Record));
        Assert.NotNull(await consul.GetAsync("/services/orders/10.0.0.7:81"));
    }

    [Fact]
    public async Task Instances_of_NET_programs_are_listed_and_can_be_disabled()
    {
        await using var consul = new ConsulCalls(await clusters.GetAsync(ServerKind.Sampan));
        await consul.Connection.WriteAsync(
            new EtcdTransaction().Put(
                $"{consul.Connection.Root}/services/orders/10.0.0.9:443",
                """{"uris":{"https":"https://10.0.0.9"},"zone":"b","version":"1.4","state":"ready"}""",
                revision: 0),
            CancellationToken.None);
        var (json, _) = await consul.ReadAsync(Passing);
        var entry = Assert.Single(json.AsArray());
        Assert.Equal("10.0.0.9", $"{entry?["Node"]?["Node"]}");
        Assert.Equal("443", $"{entry?["Service"]?["Port"]}");
        Assert.Equal(
            """{"secure":"true","version":"1.4","zone":"b"}""", entry?["Service"]?["Meta"]?.ToJsonString());
        Assert.Equal("200 {}", await consul.SendAsync("GET agent/services"));

        var waiting = UntilAsync(consul, Passing, instances: 0);
        await new RegistryEditor(consul.Connection).DisableAsync(
            "orders", "10.0.0.9:443", new Disabling("me", default), CancellationToken.None);
        await waiting;
        Assert.Equal("critical", await StatusAsync(consul, check: 1));
    }

    [Fact]
    public async Task Checks_can_be_added_and_removed()
    {
        await using var consul = new ConsulCalls(await clusters.GetAsync(ServerKind.Sampan));
        const string Check = """{"Name":"alive","ID":"own","ServiceID":"a","TTL":"60s"}""";
        Assert.StartsWith(
            "400 ServiceID is 'a'",
            await consul.SendAsync("PUT agent/check/register", Check),
            StringComparison.Ordinal);
        await RegisterAsync(consul, "a", 80);
        Assert.Single((await consul.ReadAsync(Passing)).Json.AsArray());
        Assert.Equal("200", await consul.SendAsync("PUT agent/check/register", Check));
        Assert.Empty((await consul.ReadAsync(Passing)).Json.AsArray());
        Assert.Equal("200", await consul.SendAsync("PUT agent/check/update/own", """{"Status":"passing"}"""));
        Assert.Single((await consul.ReadAsync(Passing)).Json.AsArray());
        const string Named = """{"Name":"second","ServiceID":"a","TTL":"60s"}""";
        Assert.Equal("200", await consul.SendAsync("PUT agent/check/register", Named));
        Assert.Equal("critical", await StatusAsync(consul, check: 1));
        Assert.Empty((await consul.ReadAsync(Passing)).Json.AsArray());
        Assert.Equal("200", await consul.SendAsync("PUT agent/check/pass/second"));
        Assert.Single((await consul.ReadAsync(Passing)).Json.AsArray());
        var (checks, _) = await consul.ReadAsync("agent/checks");
        Assert.Equal(["own", "second"], checks.AsObject().Select(check => check.Key));
        Assert.Equal("200", await consul.SendAsync("PUT agent/check/fail/own"));
        Assert.Equal("critical passing", $"{await StatusAsync(consul)} {await StatusAsync(consul, check: 1)}");
        Assert.Empty((await consul.ReadAsync(Passing)).Json.AsArray());
        Assert.Equal("200", await consul.SendAsync("PUT agent/check/deregister/second"));
        Assert.Equal("200", await consul.SendAsync("PUT agent/check/deregister/own"));
        Assert.Equal("200 {}", await consul.SendAsync("GET agent/checks"));
        Assert.Single((await consul.ReadAsync(Passing)).Json.AsArray());
    }

    /// <summary>
    /// An administrator can add a check to a service that registers itself at each start. Without the check, it would
    /// get requests although it fails.
    /// </summary>
    [Fact]
    public async Task A_registration_without_checks_keeps_those_of_the_service()
    {
        await using var consul = new ConsulCalls(await clusters.GetAsync(ServerKind.Sampan)) { Client = "127.0.0.1" };
        await RegisterAsync(consul, "a", 80);
        Assert.Equal(
            "200",
            await consul.SendAsync(
                "PUT agent/check/register", """{"Name":"own","ServiceID":"a","TTL":"60s","Status":"passing"}"""));
        Assert.Equal("200", await consul.SendAsync("PUT agent/check/fail/own"));
        await RegisterAsync(consul, "a", 80);
        Assert.Equal("critical", await StatusAsync(consul));
        Assert.Equal("200", await consul.SendAsync("PUT agent/check/pass/own"));
        Assert.Single((await consul.ReadAsync(Passing)).Json.AsArray());
        const string Service = """{"Name":"orders","ID":"a","Port":80}""";
        Assert.Equal(
            "200", await consul.SendAsync("PUT agent/service/register?replace-existing-checks=true", Service));
        Assert.Equal("200 {}", await consul.SendAsync("GET agent/checks"));
    }

    // Waits until so many instances are found.
    private static async Task UntilAsync(ConsulCalls consul, string path, int instances)
    {
        var (json, index) = await consul.ReadAsync(path);
        while (json.AsArray().Count != instances)
        {
            (json, index) = await consul.ReadAsync($"{path}&index={index}");
        }
    }

    private static async Task RegisterAsync(ConsulCalls consul, string id, int port) => Assert.Equal(
        "200",
        await consul.SendAsync("PUT agent/service/register", $$"""{"Name":"orders","ID":"{{id}}","Port":{{port}}}"""));

    private static async Task<JsonObject> ReadServicesAsync(ConsulCalls consul) =>
        (await consul.ReadAsync("agent/services")).Json.AsObject();

    private static async Task<string> StatusAsync(ConsulCalls consul, int check = 0) =>
        $"{(await consul.ReadAsync("health/service/ORDERS")).Json[0]?["Checks"]?[check]?["Status"]}";
}
