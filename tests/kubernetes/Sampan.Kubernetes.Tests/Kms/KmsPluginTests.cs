using System.Net.Sockets;
using System.Runtime.Versioning;
using Google.Protobuf;
using Grpc.Core;
using Sampan.Kubernetes.Kms;
using Sampan.Protocol.Auth;
using Sampan.Registry;
using Sampan.Secrets;
using Sampan.TestClusters;
using Sampan.TestSupport;
using Sampan.TestSupport.Network;

namespace Sampan.Kubernetes.Tests.Kms;

/// <summary>Purpose: what one plug-in has encrypted stays readable, and a plug-in's failure is visible.</summary>
[SupportedOSPlatform("linux")]
[Trait("Level", "Slow")]
public sealed class KmsPluginTests(SharedClusters clusters) : IClassFixture<SharedClusters>
{
    private const string AddNode2 = "readers add ~/node2.pub --private-key ~/recovery.key";

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task A_new_reader_decrypts_old_secrets_and_a_removed_reader_no_new_ones(ServerKind kind)
    {
        using var site = await KmsSite.CreateAsync(clusters, kind);
        await using var first = await site.ServeAsync("node1");
        var old = await first.EncryptAsync("old");
        Assert.Equal(new() { Version = "v2", Healthz = "ok", KeyId = old.KeyId }, await first.StatusAsync());
        await site.SucceedAsync(AddNode2);
        await using var second = await site.ServeAsync("node2");
        await site.SucceedAsync("readers remove node1 --private-key ~/node2.key");
        await second.LoggedAsync($"the current key is {(await site.ReadAsync()).CurrentId}");
        Assert.Equal("old", await second.DecryptAsync(old));

        await site.UntilAsync("alarms/kms.node1/", "no longer a reader");
        Assert.Contains("no longer a reader", (await first.StatusAsync()).Healthz, StringComparison.Ordinal);
        Assert.Contains("\nsampan_kms_healthy 0\n", first.Plugin.GetMetrics(), StringComparison.Ordinal);
        await FailsAsync(StatusCode.FailedPrecondition, first.EncryptAsync("new"));
        await FailsAsync(StatusCode.NotFound, first.DecryptAsync(await second.EncryptAsync("new")));
    }

    /// <summary>The ID and the ciphertext were computed with Node.js. Never change them.</summary>
    [Fact]
    public async Task Format_1_stays_readable()
    {
        const string Id = "ef929591e273a331", Ciphertext = "AXR3ZWx2ZSBieXRlc1katHihbThzs54yD6defi8y3GcV";
        using var site = new KmsSite(await clusters.GetAsync(ServerKind.Sampan));
        var reader = SecretReader.Load($"{site.Folder}/node1.pub");
        var key = Jwe.Encrypt("0123456789abcdef0123456789abcdef"u8, $"sampan/kms/1/{Id}", [reader]);
        await site.Cluster.PutAsync($"{site.Root}/kms/readers/node1", reader.ToJson());
        await site.Cluster.PutAsync($"{site.Root}/kms/keys/{Id}", key);
        await site.Cluster.PutAsync($"{site.Root}/kms/current", Id);
        await using var plugin = await site.ServeAsync("node1");
        var stored = new DecryptRequest { KeyId = Id, Ciphertext = ByteString.FromBase64(Ciphertext) };
        Assert.Equal("seed", await plugin.DecryptAsync(stored));
        Assert.Equal(key, (await plugin.EncryptAsync("seed")).Annotations["key.kms.sampan"].ToStringUtf8());
    }

    [Fact]
    public async Task An_interrupted_add_raises_an_alarm_until_it_is_repeated()
    {
        using var site = await KmsSite.CreateAsync(clusters);
        using var key = site.KeyOf("recovery");
        await new KmsEditor(site.Connection)
            .AddAsync([SecretReader.Load($"{site.Folder}/node2.pub")], key, CancellationToken.None);
        Assert.Matches("node2 .* 0 of 1", await site.SucceedAsync("readers list"));
        await using var plugin = await site.ServeAsync("node2");
        await site.UntilAsync("alarms/kms.node2/", "cannot decrypt the key");
        Assert.NotNull(plugin.Plugin.GetProblem());

        await site.SucceedAsync(AddNode2);
        await site.UntilAsync("alarms/", text: null);
        Assert.Null(plugin.Plugin.GetProblem());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_key_that_a_restore_has_removed_comes_back(bool isPluginRunning)
    {
        using var site = await KmsSite.CreateAsync(clusters);
        var (backup, newer) = (await site.ReadAsync(), await site.RotateAsync());
        await using var plugin = await site.ServeAsync("node1");
        var stored = await plugin.EncryptAsync("seed");
        if (!isPluginRunning)
        {
            await plugin.DisposeAsync();
        }

        var restore = new EtcdTransaction()
            .Delete(EtcdRange.Key(backup.PathOfKey(newer))).Put(backup.PathOfCurrent, $"{backup.CurrentId}");
        await site.Connection.WriteAsync(restore, CancellationToken.None);
        if (isPluginRunning)
        {
            await site.UntilAsync("kms/current", newer);
            Assert.DoesNotContain($"the current key is {backup.CurrentId}", plugin.Lines.All);
        }

        await using var recovery = await site.ServeAsync("recovery");
        Assert.Equal("seed", await recovery.DecryptAsync(stored));

        // A later reader is not a recipient of the secret's own copy, so it needs the record.
        await site.UntilAsync($"kms/keys/{newer}", "recipients");
        await site.SucceedAsync(AddNode2);
        await using var later = await site.ServeAsync("node2");
        Assert.Equal("seed", await later.DecryptAsync(stored));
    }

    [Fact]
    public async Task A_plugin_waits_for_the_cluster_survives_an_outage_and_keeps_a_rotation_that_it_missed()
    {
        using var site = await KmsSite.CreateAsync(clusters);
        await using var link = new Link(site.Cluster.Addresses[0]);
        link.Cut();
        await using var plugin = site.Start("node1", link.Address);
        await plugin.LoggedAsync("waits for the cluster");
        Assert.Equal("The cluster has not answered yet.", plugin.Plugin.GetProblem());
        Assert.False(Path.Exists($"{site.Folder}/node1.sock"));
        link.Open();
        await plugin.LoggedAsync("answers the API server");

        link.Cut();
        var lost = (await plugin.EncryptAsync("seed")).KeyId;
        var newer = await site.RotateAsync();
        await site.Cluster.DeleteAsync($"{site.Root}/kms/keys/{lost}");
        await using var other = await site.ServeAsync("recovery");
        Assert.Equal("ok", (await plugin.StatusAsync()).Healthz);
        Assert.Equal("seed", await plugin.DecryptAsync(await other.EncryptAsync("seed")));

        link.Open();
        await site.UntilAsync($"kms/keys/{lost}", "recipients");
        Assert.Equal((newer, newer), ((await site.ReadAsync()).CurrentId, (await plugin.StatusAsync()).KeyId));
    }

    [Fact]
    public async Task Wrong_requests_and_a_wrong_current_key_do_not_stop_the_plugin()
    {
        using var site = await KmsSite.CreateAsync(clusters);
        await using var plugin = await site.ServeAsync("node1");
        await site.Cluster.PutAsync($"{site.Root}/kms/current", "wrong");
        await site.UntilAsync("alarms/kms.node1/", "sampan kms rotate");
        var stored = await plugin.EncryptAsync("seed");
        await site.RotateAsync();
        await site.UntilAsync("alarms/", text: null);

        var bytes = stored.Ciphertext.ToByteArray();
        foreach (var wrong in (byte[][])[[], bytes[..^1], [2, .. bytes[1..]], [.. bytes[..^1], (byte)(bytes[^1] ^ 1)]])
        {
            var request = new DecryptRequest(stored) { Ciphertext = ByteString.CopyFrom(wrong) };
            await FailsAsync(StatusCode.InvalidArgument, plugin.DecryptAsync(request));
        }

        await FailsAsync(StatusCode.InvalidArgument, plugin.EncryptAsync(new string('x', 1000)));
        await FailsAsync(StatusCode.InvalidArgument, plugin.DecryptAsync(new(stored) { KeyId = "\e[2J" }));
        await FailsAsync(StatusCode.NotFound, plugin.DecryptAsync(new(stored) { KeyId = "0123456789abcdef" }));
        await site.UntilAsync("alarms/kms.node1/", "A secret needs the key 0123456789abcdef");
        Assert.Equal("seed", await plugin.DecryptAsync(stored));
        Assert.Contains("failures_total{method=\"Decrypt\"} 6\n", plugin.Plugin.GetMetrics(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Serve_replaces_only_a_stale_socket_and_has_the_metrics_of_the_alerts()
    {
        const string Serve = "serve --private-key ~/node1.key --socket ~/kms.sock";
        using var site = await KmsSite.CreateAsync(clusters);
        var (path, address) = ($"{site.Folder}/kms.sock", $"127.0.0.1:{Ports.Take(1)[0]}");
        using (var stale = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified))
        {
            // Under its first name, the file would be deleted with the object.
            stale.Bind(new UnixDomainSocketEndPoint($"{path}.first"));
            File.Move($"{path}.first", path);
        }

        using var stop = new CancellationTokenSource();
        var serving = site.RunAsync($"{Serve} --listen-metrics-address {address}", stop.Token);
        Assert.NotSame(serving, await Task.WhenAny(serving, site.UntilAsync("services/kms-node1/", "process")));
        Assert.Contains("another process listens", (await site.RunAsync(Serve)).Said, StringComparison.Ordinal);
        var (_, said) = await site.RunAsync($"{Serve}2 --listen-metrics-address {address}");
        Assert.StartsWith($"sampan: Cannot listen at {address}", said, StringComparison.Ordinal);
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(path));

        using var http = new HttpClient();
        Assert.Equal("ok\n", await http.GetStringAsync($"http://{address}/readyz"));
        var metrics = await http.GetStringAsync($"http://{address}/metrics");
        var used = (await File.ReadAllTextAsync($"{RepositoryRoot.Path}/deploy/alerts.yaml")).Split(' ', '(', '[')
            .Where(word => word.StartsWith("sampan_kms_", StringComparison.Ordinal)).ToList();
        Assert.NotEmpty(used);
        Assert.All(used, name => Assert.Contains($"# TYPE {name} ", metrics, StringComparison.Ordinal));

        await stop.CancelAsync();
        Assert.Equal((0, string.Empty), await serving);
        Assert.False(Path.Exists(path));
    }

    [Fact]
    public async Task The_permissions_of_the_manual_suffice_and_Prometheus_gets_no_target_without_an_address()
    {
        const string Serve = "serve --private-key ~/node1.key --socket ~/kms.sock --user ";
        await using var cluster = await Cluster.StartAsync(ServerKind.Sampan);
        using var site = new KmsSite(cluster, "/sampan", "root");
        await site.SucceedAsync("create ~/node1.pub");
        await cluster.PutAsync("/sampan/alarms/kms.node1/default", "of an earlier run");
        string[] prefixes = ["/sampan/kms/", "/sampan/services/kms-node1/", "/sampan/alarms/kms.node1/"];
        var permissions = prefixes.Select(prefix => TestUsers.PermissionOf(Permission.Types.Type.Readwrite, prefix));
        await TestUsers.AddAsync(cluster, "root");
        await TestUsers.AddAsync(cluster, "other");
        await TestUsers.AddAsync(cluster, "node1", [.. permissions]);
        await cluster.CallAsync<Protocol.Etcd.AuthEnableRequest, Protocol.Etcd.AuthEnableResponse>(new());
        Assert.Matches("lacks a permission", (await site.RunAsync($"{Serve}other:secret")).Said);

        using var stop = new CancellationTokenSource();
        var serving = site.RunAsync($"{Serve}node1:secret", stop.Token);
        var started = Task.WhenAll(site.UntilAsync("services/", "process"), site.UntilAsync("alarms/", text: null));
        Assert.Same(started, await Task.WhenAny(serving, started));
        using var http = new HttpClient();
        http.DefaultRequestHeaders.Authorization = new("Basic", Convert.ToBase64String("root:secret"u8));
        Assert.Equal("[]", await http.GetStringAsync($"{cluster.Addresses[0]}discovery/prometheus"));
        await stop.CancelAsync();
        Assert.Equal(0, (await serving).Code);
    }

    /// <summary>The cluster raises <c>services.NAME</c> unless the last state of the instance is draining.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Only_a_requested_stop_is_registered_as_graceful(bool isRequested)
    {
        using var site = new KmsSite(await clusters.GetAsync(ServerKind.Sampan));
        using var stop = new CancellationTokenSource();
        await using var cache = new KeyRangeCache(site.Connection, EtcdRange.Prefix($"{site.Root}/services/a/"));
        await cache.ReadNextAsync(CancellationToken.None);
        await using (ServiceRegistration.Start(site.Connection, "a", stop.Token))
        {
            await cache.ReadNextAsync(CancellationToken.None);
            await (isRequested ? stop.CancelAsync() : Task.CompletedTask);
        }

        EtcdKeyValue? last = null;
        while (last is null)
        {
            last = (await cache.ReadNextAsync(CancellationToken.None)).Changes
                .FirstOrDefault(change => change.Now is null)?.Before;
        }

        Assert.Equal(isRequested ? InstanceState.Draining : InstanceState.Ready, InstanceRecord.Read(last)?.State);
    }

    private static async Task FailsAsync(StatusCode expected, Task call)
    {
        var failure = await Assert.ThrowsAsync<RpcException>(() => call);
        Assert.Equal(expected, failure.StatusCode);
        WrongRecords.AssertPlain(failure.Status.Detail);
    }
}
