using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Text;
using Google.Protobuf;
using Sampan.Protocol.Auth;
using Sampan.Protocol.Etcd;
using Sampan.Server;
using Sampan.Server.Gateways.Dns;
using Sampan.TestClusters;
using Sampan.TestSupport;

namespace Sampan.Server.Gateways.Tests;

/// <summary>Purpose: a store serves its own registry, by DNS and to Prometheus.</summary>
[Trait("Level", "Slow")]
public sealed class StoreDiscoveryTests : IAsyncLifetime
{
    private const string Path = "/discovery/prometheus";
    private const string Record = """{"uris":{"http":"http://10.0.0.7:80"}}""";

    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-discovery-").FullName;
    private readonly string _address = $"127.0.0.1:{Ports.Take(1)[0]}";
    private TestStore? _store;

    private TestStore Store => _store ?? throw new InvalidOperationException("the store does not run");

    public async Task InitializeAsync() => _store = await new TestStore(
        TestStore.OptionsOf(1, _folder, ("listen-dns-address", _address))[0]).StartAsync();

    public async Task DisposeAsync()
    {
        await Store.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task The_answers_follow_the_keys_over_compactions_and_restarts()
    {
        await Store.PutAsync("/sampan/services/orders/10.0.0.7:80", Record);
        await UntilAsync("10.0.0.7");
        for (var i = 1; i < 4; i++)
        {
            var revision = await Store.PutAsync("/sampan/services/orders/10.0.0.8:80", Record.Replace("0.7", "0.8"));
            await Store.CallAsync<CompactionRequest, CompactionResponse>(new CompactionRequest { Revision = revision });
            await UntilAsync("10.0.0.7 10.0.0.8");
            await Store.PutAsync("/sampan/disabled/orders/10.0.0.8:80", "{}");
            await UntilAsync("10.0.0.7");
            await Store.CallAsync<DeleteRangeRequest, DeleteRangeResponse>(
                new DeleteRangeRequest { Key = ByteString.CopyFromUtf8("/sampan/disabled/orders/10.0.0.8:80") });
            await UntilAsync("10.0.0.7 10.0.0.8");
        }

        Assert.Contains("\"10.0.0.8:80\"", await Store.Http.GetStringAsync(Path), StringComparison.Ordinal);
        await Store.DisposeAsync();
        _store = await new TestStore(Store.Options).StartAsync();
        await UntilAsync("10.0.0.7 10.0.0.8");
    }

    [Fact]
    public async Task With_users_the_HTTP_endpoint_needs_one_that_may_read_the_registry()
    {
        await Store.PutAsync("/sampan/services/orders/10.0.0.7:80", Record);
        await UntilAsync("10.0.0.7");
        Assert.Equal(HttpStatusCode.OK, await GetAsync());
        await AddUserAsync("prometheus", "/sampan/services/");
        await AddUserAsync("other", "/other/");
        await AddUserAsync("root", "/");
        await Store.CallAsync<AuthEnableRequest, AuthEnableResponse>(new());
        Assert.Equal(HttpStatusCode.Unauthorized, await GetAsync());
        Assert.Equal(HttpStatusCode.OK, await GetAsync("Basic", Base64("prometheus:secret")));
        Assert.Equal(HttpStatusCode.OK, await GetAsync("Basic", Base64("root:secret")));
        Assert.Equal(HttpStatusCode.Forbidden, await GetAsync("Basic", Base64("other:secret")));
        Assert.Equal(HttpStatusCode.Unauthorized, await GetAsync("Basic", Base64("prometheus:wrong")));
        Assert.Equal(HttpStatusCode.Unauthorized, await GetAsync("Basic", Base64("none:secret")));
        Assert.Equal(HttpStatusCode.Unauthorized, await GetAsync("Basic", Base64("prometheus")));
        Assert.Equal(HttpStatusCode.Unauthorized, await GetAsync("Basic", "?"));
        Assert.Equal(HttpStatusCode.Unauthorized, await GetAsync("Bearer", "wrong"));
        var login = await Store.CallAsync<AuthenticateRequest, AuthenticateResponse>(
            new AuthenticateRequest { Name = "prometheus", Password = "secret" });
        Assert.Equal(HttpStatusCode.OK, await GetAsync("Bearer", login.Token));
    }

    [Fact]
    public async Task An_address_in_use_ends_the_start()
    {
        var folder = System.IO.Path.Combine(_folder, "other");
        var options = TestStore.OptionsOf(1, folder, ("listen-dns-address", _address))[0];
        await using var other = new TestStore(options);
        var error = await Assert.ThrowsAsync<ServerFailedException>(other.StartAsync);
        Assert.Contains($"DNS client port {_address} is in use", error.Message, StringComparison.Ordinal);
        Assert.False(Directory.Exists(options.DataPath));
    }

    [Theory]
    [InlineData("8600")]
    [InlineData("127.0.0.1")]
    [InlineData("127.0.0.1:0")]
    [InlineData("store1:8600")]
    public void A_wrong_address_is_refused(string address)
    {
        var error = Assert.Throws<Sampan.Server.Options.SettingException>(
            () => TestStore.From(("listen-dns-address", address)));
        Assert.Contains($"--listen-dns-address is '{address}'", error.Message, StringComparison.Ordinal);
        Assert.Contains($"{ListenAddress.Rule}", error.Message, StringComparison.Ordinal);
    }

    private static string Base64(string text) => Convert.ToBase64String(Encoding.UTF8.GetBytes(text));

    private async Task<HttpStatusCode> GetAsync(string? scheme = null, string? credentials = null)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, Path);
        request.Headers.Authorization = scheme is null ? null : new AuthenticationHeaderValue(scheme, credentials);
        using var response = await Store.Http.SendAsync(request);
        var hasRecords = (await response.Content.ReadAsStringAsync()).Contains("10.0.0.7", StringComparison.Ordinal);
        Assert.Equal(response.StatusCode == HttpStatusCode.OK, hasRecords);
        return response.StatusCode;
    }

    private async Task AddUserAsync(string name, string prefix)
    {
        await Store.CallAsync<AuthUserAddRequest, AuthUserAddResponse>(new() { Name = name, Password = "secret" });
        await Store.CallAsync<AuthRoleAddRequest, AuthRoleAddResponse>(new() { Name = name });
        await Store.CallAsync<AuthUserGrantRoleRequest, AuthUserGrantRoleResponse>(new() { User = name, Role = name });
        if (name != "root")
        {
            await Store.CallAsync<AuthRoleGrantPermissionRequest, AuthRoleGrantPermissionResponse>(
                new() { Name = name, Perm = TestUsers.PermissionOf(Permission.Types.Type.Read, prefix) });
        }
    }

    // Waits until the store returns these addresses.
    private async Task UntilAsync(string expected)
    {
        using var client = new UdpClient();
        client.Connect(IPEndPoint.Parse(_address));
        var found = string.Empty;
        while (found != expected)
        {
            await client.SendAsync(DnsMessage.Query("orders.service.sampan", DnsType.A));
            var answer = DnsMessage.Read((await client.ReceiveAsync()).Buffer);
            found = string.Join(
                ' ', answer.Sections[0].Select(record => record.Split(' ')[2]).Order(StringComparer.Ordinal));
        }
    }
}
