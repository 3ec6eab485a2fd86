using System.CommandLine;
using System.Runtime.Versioning;
using System.Text;
using System.Text.Json.Nodes;
using Sampan.Cli.Connections;
using Sampan.Kubernetes.Kms;
using Sampan.Kubernetes.Tests.Fixture;
using Sampan.TestSupport;
using Sampan.TestSupport.Processes;

namespace Sampan.Kubernetes.Tests.Kms;

/// <summary>Purpose: real API servers with the files of <c>deploy</c> lose no secret, and store none as text.</summary>
[SupportedOSPlatform("linux")]
[Trait("Level", "Nightly"), Trait("Part", "chart")]
public sealed class ApiServerSecretsTests
{
    private const string Secrets = "/api/v1/namespaces/default/secrets";

    // The length is a multiple of three, so the Base64 of each value begins with the Base64 of this text.
    private const string Password = "correct-horse-battery";

    private Dictionary<string, string> _expected = new(StringComparer.Ordinal);

    [KubernetesFact]
    public async Task Secrets_survive_a_rotation_a_kill_of_the_leader_and_restores()
    {
        using var plane = await ControlPlane.StartAsync();
        using var store = Connect(plane.Store);
        var (one, two) = await EnableAsync(plane, store);
        var (early, inEarly) = (await plane.Store.SaveAsync("early.db"), _expected.ToDictionary(_expected.Comparer));
        var before = await KmsRecords.ReadAsync(store, CancellationToken.None);

        await RunAsync(plane, "rotate");
        var newer = $"{(await KmsRecords.ReadAsync(store, CancellationToken.None)).CurrentId}";
        var exchanging = plane.Processes.UntilAsync("both use the key", () => ExchangeAsync(one, two, store, newer));
        var killed = await plane.Store.KillLeaderAsync();
        await exchanging;
        Assert.True(await ExchangeAsync(one, two, store, newer));
        await plane.Store.StartAsync(killed);
        await AssertHiddenAsync(plane, early);

        // The plug-ins and API servers keep running with a key that this backup does not have.
        await plane.Store.RestoreAsync(early);
        _expected = inEarly;
        Assert.True(await ExchangeAsync(one, two, store, newer));
        await plane.Processes.UntilAsync("the key is current again", async () =>
            (await KmsRecords.ReadAsync(store, CancellationToken.None)).CurrentId == newer);
        Assert.Matches(@"\(current\)\W+2\W+key \w+ \(earlier\)\W+2 ", await RunAsync(plane, "status", code: 1));

        // In the worst case, all nodes are lost before a plug-in has written the key back.
        Array.ForEach([one, two], server => server.Kill());
        Array.ForEach(["node1", "node2"], plane.Processes.Kill);
        var undo = new EtcdTransaction()
            .Delete(EtcdRange.Key(before.PathOfKey(newer))).Put(before.PathOfCurrent, $"{before.CurrentId}");
        await store.WriteAsync(undo, CancellationToken.None);
        var late = await plane.Store.SaveAsync();
        await AssertHiddenAsync(plane, late);
        await plane.Store.RestoreAsync(late);
        await ServeAsync(plane, "recovery", "node1");

        // This is also the first step of a rolling change: the API server decrypts, but does not encrypt yet.
        Configure(plane, "node1", encrypts: false);
        await one.StartAsync();
        var items = Assert.IsType<JsonArray>((await one.GetAsync(Secrets))["items"]);
        Assert.Equal(_expected, items.ToDictionary(item => $"{item?["metadata"]?["name"]}", ValueOf, inEarly.Comparer));

        // Without a kubelet, the API server can only validate the static pod.
        await one.KubectlAsync(["create", "serviceaccount", "default", "--namespace=kube-system"]);
        await one.KubectlAsync(["create", "--dry-run=server", "-f", $"{RepositoryRoot.Path}/deploy/kms-pod.yaml"]);
    }

    private async Task<(ApiServer, ApiServer)> EnableAsync(ControlPlane plane, EtcdConnection store)
    {
        // This secret exists before the encryption is enabled.
        _expected["old"] = "plain";
        var old = new EtcdTransaction().Put("/registry/secrets/default/old", """
            {"apiVersion": "v1", "kind": "Secret", "data": {"a": "cGxhaW4="}, "metadata":
             {"name": "old", "namespace": "default", "uid": "1", "creationTimestamp": "2026-01-01T00:00:00Z"}}
            """);
        await store.WriteAsync(old, CancellationToken.None);
        ReaderFiles.Write(plane.Processes.Folder);
        await RunAsync(plane, "create node1.pub node2.pub recovery.pub");
        await Task.WhenAll(ServeAsync(plane, "node1", "node1"), ServeAsync(plane, "node2", "node2"));
        var one = await plane.StartApiServerAsync(Configure(plane, "node1", encrypts: true));
        var two = await plane.StartApiServerAsync(Configure(plane, "node2", encrypts: true));
        await PassAsync(one, two);
        Assert.Matches(@"\(current\)\W+1\W+not encrypted\W+1 ", await RunAsync(plane, "status", code: 1));
        await two.KubectlAsync(["replace", "-f", "-"], await two.KubectlAsync(["get", "secrets", "-A", "-o", "json"]));
        Assert.Matches(@"\(current\)\W+2\W+not encrypted\W+0 ", await RunAsync(plane, "status"));
        return (one, two);
    }

    // Each API server reads a new secret of the other one. Returns whether both secrets use this key.
    private async Task<bool> ExchangeAsync(ApiServer one, ApiServer two, EtcdConnection store, string keyId)
    {
        var usesKey = true;
        foreach (var (writer, reader) in new[] { (one, two), (two, one) })
        {
            // With probes, the API server asks its plug-in every 20 seconds instead of every 60.
            await writer.GetAsync("/readyz/kms-providers");
            var path = $"/registry/secrets/default/{await PassAsync(writer, reader)}";
            var stored = (await store.ReadAsync(EtcdRange.Key(path), CancellationToken.None)).All[path];
            usesKey &= stored.Text.Contains(keyId, StringComparison.Ordinal);
        }

        return usesKey;
    }

    private async Task<string> PassAsync(ApiServer writer, ApiServer reader)
    {
        var name = $"secret-{_expected.Count}";
        var value = _expected[name] = $"{Password}-{name}";
        await writer.EnsureAsync(
            HttpMethod.Post, Secrets, $$"""{"metadata": {"name": "{{name}}"}, "stringData": {"a": "{{value}}"} }""");
        Assert.Equal(value, ValueOf(await reader.GetAsync($"{Secrets}/{name}")));
        return name;
    }

    private static async Task AssertHiddenAsync(ControlPlane plane, string backup)
    {
        var (encoded, logs) = (Convert.ToBase64String(Encoding.UTF8.GetBytes(Password)), plane.Processes.Output);
        Assert.DoesNotMatch($"{Password}|{encoded}|failed to decrypt", logs);
        foreach (var path in plane.Store.DataPaths.Append(backup))
        {
            // The search does find what is not encrypted.
            Assert.NotEmpty((await plane.Processes.RunAsync("grep", "-rlsaF", "default/secret-1", path)).Said);
            Assert.Empty((await plane.Processes.RunAsync("grep", "-rlsaF", "-e", Password, "-e", encoded, path)).Said);
        }
    }

    private static string Configure(ControlPlane plane, string node, bool encrypts)
    {
        var lines = File.ReadAllText($"{RepositoryRoot.Path}/deploy/kms-encryption.yaml")
            .Replace("/run/sampan-kms/kms", plane.Processes.PathOf(node), StringComparison.Ordinal)
            .Replace("apiVersion: v2,", "apiVersion: v2, timeout: 5m,", StringComparison.Ordinal) // for a busy machine
            .TrimEnd().Split('\n');
        lines = encrypts ? lines : [.. lines[..^2], lines[^1], lines[^2]];
        File.WriteAllLines(plane.Processes.PathOf($"{node}.yaml"), lines);
        return $"--encryption-provider-config={node}.yaml";
    }

    private static Task<string> ServeAsync(ControlPlane plane, string reader, string node)
    {
        string[] arguments =
            ["kms", "serve", $"--socket={node}.sock", $"--private-key={reader}.key", .. plane.Store.Flags];
        return plane.Processes.Start(node, plane.Processes.Command(TestedProgram.Path, arguments))
            .LineAsync("answers the API server");
    }

    private static async Task<string> RunAsync(ControlPlane plane, string command, int code = 0)
    {
        var (actual, said) = await plane.Store.RunAsync(["kms", .. command.Split(' ')]);
        Assert.True(actual == code, said);
        return said;
    }

    private static EtcdConnection Connect(TlsStore store)
    {
        var (options, command) = (ConnectionOptions.ForServices(), new Command("test"));
        options.AddTo(command);
        return new EtcdConnection(options.EtcdOptionsOf(command.Parse(store.Flags), TimeSpan.FromMinutes(5)));
    }

    private static string ValueOf(JsonNode? secret) =>
        Encoding.UTF8.GetString(Convert.FromBase64String($"{secret?["data"]?["a"]}"));
}
