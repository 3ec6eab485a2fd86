using System.Net;
using Consul;
using Grpc.Core;
using Sampan.Protocol.Etcd;
using Sampan.Server;
using Sampan.TestClusters;
using Sampan.TestSupport;

namespace Sampan.Server.Gateways.Tests.Consul;

/// <summary>Purpose: .NET programs that use Consul work with a store, unchanged.</summary>
[Trait("Level", "Slow")]
public sealed class StoreConsulTests : IAsyncLifetime
{
    private const string Setting = "listen-consul-address";

    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-consul-").FullName;
    private readonly string _address = $"127.0.0.1:{Ports.Take(1)[0]}";
    private TestStore? _store;

    private TestStore Store => _store ?? throw new InvalidOperationException("the store does not run");

    public async Task InitializeAsync()
    {
        _store = await new TestStore(TestStore.OptionsOf(1, _folder, (Setting, _address))[0]).StartAsync();
        await _store.PutAsync("started", "now");
    }

    public async Task DisposeAsync()
    {
        await Store.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task Services_are_registered_and_found_as_Steeltoe_and_Ocelot_do_it()
    {
        using var client = Connect();
        await client.Agent.ServiceRegister(new AgentServiceRegistration
        {
            ID = "orders-1",
            Name = "orders",
            Address = "10.0.0.7",
            Port = 8080,
            Tags = ["a"],
            Meta = new Dictionary<string, string>(StringComparer.Ordinal) { ["secure"] = "false" },
            Check = new AgentServiceCheck
            {
                TTL = TimeSpan.FromSeconds(30),
                DeregisterCriticalServiceAfter = TimeSpan.FromMinutes(30),
            },
        });
        Assert.Empty((await client.Health.Service("orders", string.Empty, passingOnly: true)).Response);
        await client.Agent.PassTTL("service:orders-1", "ttl");
        var found = await client.Health.Service("orders", "a", passingOnly: true);
        var entry = Assert.Single(found.Response);
        Assert.Equal(("10.0.0.7", 8080), (entry.Service.Address, entry.Service.Port));
        Assert.Equal("false", entry.Service.Meta["secure"]);

        // Ocelot connects to the name of the node.
        Assert.Equal("10.0.0.7", Assert.Single((await client.Catalog.Nodes()).Response).Name);
        Assert.Equal(["orders"], (await client.Catalog.Services()).Response.Keys);
        Assert.Equal(_address, await client.Status.Leader());
        Assert.Equal([_address], await client.Status.Peers());
        Assert.Equal(["dc1"], (await client.Catalog.Datacenters()).Response);
        Assert.Equal("127.0.0.1", Assert.Single((await client.Agent.Members(wan: false)).Response).Addr);
        await client.Agent.EnableServiceMaintenance("orders-1", "repair");
        var checks = (await client.Health.Checks("orders")).Response;
        Assert.Equal("repair", Assert.Single(checks, check => check.Name == "Service Maintenance Mode").Output);
        await client.Agent.DisableServiceMaintenance("orders-1");
        found = await client.Health.Service("orders", "a", passingOnly: true);
        Assert.Single(found.Response);
        var waiting = client.Health.Service(
            "orders", string.Empty, passingOnly: true, new QueryOptions { WaitIndex = found.LastIndex });
        await client.Agent.ServiceDeregister("orders-1");
        Assert.Empty((await waiting).Response);
    }

    /// <summary>For the .NET client, 404 is an empty result and no error.</summary>
    [Fact]
    public async Task A_request_that_is_not_supported_is_an_error()
    {
        using var client = Connect();
        var error = await Assert.ThrowsAsync<ConsulRequestException>(
            () => client.Event.Fire(new UserEvent { Name = "a" }));
        Assert.Contains("/v1/event/fire/a is not a part", error.Message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<ConsulRequestException>(() => client.Agent.EnableNodeMaintenance("repair"));
        await Assert.ThrowsAsync<ConsulRequestException>(
            () => client.Catalog.Register(new CatalogRegistration { Node = "a", Address = "10.0.0.7" }));
    }

    [Fact]
    public async Task Locks_exclude_each_other()
    {
        using var client = Connect();
        var first = await client.AcquireLock("import");
        var session = await client.Session.Create(new SessionEntry { TTL = TimeSpan.FromSeconds(10) });
        var second = new KVPair("import") { Session = session.Response };
        Assert.False((await client.KV.Acquire(second)).Response);
        await first.Release();
        Assert.True((await client.KV.Acquire(second)).Response);
    }

    [Fact]
    public async Task If_the_cluster_requires_users_requests_are_refused()
    {
        await RequireUsersAsync();
        using var http = new HttpClient();
        using var response = await http.GetAsync($"http://{_address}/v1/kv/a");
        Assert.Equal(HttpStatusCode.Forbidden, response.StatusCode);
        Assert.Equal("Permission denied: etcdserver: user name is empty", await response.Content.ReadAsStringAsync());
    }

    /// <summary>Otherwise its lease would be renewed until the server stops.</summary>
    [Fact]
    public async Task A_session_that_could_not_be_stored_has_no_lease()
    {
        await Store.CallAsync<AuthUserAddRequest, AuthUserAddResponse>(new() { Name = "other", Password = "secret" });

        // The store has a lease too, as the server that checks services.
        await Poll.UntilAsync(() => Store.GetAsync("/sampan/consul/checker"), checker => checker is not null);

        await RequireUsersAsync();
        var before = await ReadLeasesAsync();
        await using var consul = new ConsulCalls(new EtcdClientOptions
        {
            Endpoints = [Store.Options.ClientUrls[0]],
            RequestTimeout = TimeSpan.FromMinutes(1),
            UserName = "other",
            Password = "secret",
        });
        Assert.StartsWith("403 ", await consul.SendAsync("PUT session/create"), StringComparison.Ordinal);
        Assert.Equal(before, await ReadLeasesAsync());
    }

    [Fact]
    public async Task An_address_in_use_ends_the_start()
    {
        var options = TestStore.OptionsOf(1, Path.Combine(_folder, "other"), (Setting, _address))[0];
        await using var other = new TestStore(options);
        var error = await Assert.ThrowsAsync<ServerFailedException>(other.StartAsync);
        Assert.Contains($"Consul client port {_address} is in use", error.Message, StringComparison.Ordinal);
    }

    private async Task RequireUsersAsync()
    {
        await Store.CallAsync<AuthUserAddRequest, AuthUserAddResponse>(new() { Name = "root", Password = "secret" });
        await Store.CallAsync<AuthRoleAddRequest, AuthRoleAddResponse>(new() { Name = "root" });
        await Store.CallAsync<AuthUserGrantRoleRequest, AuthUserGrantRoleResponse>(
            new() { User = "root", Role = "root" });
        await Store.CallAsync<AuthEnableRequest, AuthEnableResponse>(new());
    }

    private async Task<IEnumerable<long>> ReadLeasesAsync()
    {
        var login = await Store.CallAsync<AuthenticateRequest, AuthenticateResponse>(
            new() { Name = "root", Password = "secret" });
        var found = await Store.CallAsync<LeaseLeasesRequest, LeaseLeasesResponse>(
            new(), new Metadata { { "token", login.Token } });
        return found.Leases.Select(lease => lease.ID).Order();
    }

    private ConsulClient Connect() => new(options => options.Address = new Uri($"http://{_address}"));
}
