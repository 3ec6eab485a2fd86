using System.Diagnostics;
using System.Text;
using System.Text.Json;
using Sampan.Kubernetes.Pods.Api;
using Sampan.Kubernetes.Tests.Fixture;
using Sampan.Kubernetes.Tests.Pods.Support;
using Sampan.TestSupport;
using Sampan.TestSupport.Processes;

namespace Sampan.Kubernetes.Tests.Chart;

/// <summary>
/// Plays the container runtime. Each container gets private mounts and a private network, so it runs with exactly the
/// arguments, variables, paths and host names that the API server has stored.
/// </summary>
internal sealed class ChartNode(Processes processes, ApiServer api)
{
    /// <summary>The commit of version 0.4. An image with this tag has the binary of that commit.</summary>
    public const string Previous = "8a53eda0";

    /// <summary>The number of the pod for jobs and clients. Those below it are the members.</summary>
    public const int Client = 3;

    /// <summary>The number of the only pod that reaches the API server.</summary>
    public const int Rollout = 4;

    public const string Domain = "sampan.default.svc.cluster.local";

    private const string Network = """
        mount -t tmpfs none /run
        mount --bind hosts /etc/hosts
        ip link add pods up type bridge
        for n in 0 1 2 3 4; do
            ip netns add pod$n
            ip link add pod$n up master pods type veth peer name eth0 netns pod$n
            nsenter --net=/run/netns/pod$n sh -ec "ip address add 10.0.0.1$n/24 dev eth0; ip link set eth0 up"
            nsenter --net=/run/netns/pod$n ip link set lo up
        done
        echo connected
        exec cat
        """;

    // A socket file leads from the private network to the API server.
    private const string Relay = """
        const net = require('net'), [from, to] = process.argv.slice(1).map(one => +one ? [+one, '127.0.0.1'] : [one]);
        net.createServer(near => require('stream').pipeline(near, net.connect(...to), near, () => {}))
            .listen(...from, () => console.log('listening'));
        """;

    private readonly List<(string Folder, JsonElement Volume)> _filled = [];
    private int _network;

    public async Task StartAsync()
    {
        await File.WriteAllLinesAsync(
            processes.PathOf("hosts"),
            Enumerable.Range(0, Client).Select(pod => $"10.0.0.1{pod} sampan-{pod}.{Domain}")
                .Append("10.0.0.10 sampan-client.default"));
        var network = processes.Start(
            "network", processes.Command("unshare", "--map-root-user", "--net", "--mount", "sh", "-ec", Network));
        await network.LineAsync("connected");
        _network = network.Id;

        var node = KubernetesFactAttribute.PathOf("node");
        var inner = Shell(Rollout, $"exec '{node}' -e \"$1\" 443 api.sock");
        inner.ArgumentList.Add(Relay);
        await processes.Start("inner relay", inner).LineAsync("listening");
        await processes.Start("outer relay", processes.Command(node, "-e", Relay, "api.sock", $"{api.Url.Port}"))
            .LineAsync("listening");
    }

    /// <summary>Updates the mounted files of a volume, as the kubelet does about once a minute.</summary>
    public async Task RefreshAsync(string volume)
    {
        foreach (var one in _filled.Where(one => one.Volume.Text("name") == volume))
        {
            await FillAsync(one.Folder, one.Volume);
        }
    }

    /// <summary>Describes a script in the network of a pod. In the script, <c>$0</c> is the binary.</summary>
    public ProcessStartInfo Shell(int pod, string script, string? program = null) => processes.Command(
        "nsenter",
    [
        $"--target={_network}", "--user", "--mount", "--wd", "--preserve-credentials",
        "nsenter", $"--net=/run/netns/pod{pod}", "unshare", "--mount", "sh", "-ec", script,
        program ?? TestedProgram.Path,
    ]);

    /// <summary>Describes a container, or another script with its variables and mounts.</summary>
    public async Task<ProcessStartInfo> ContainerAsync(
        int pod, JsonElement spec, JsonElement container, string script = "exec \"$0\" \"$@\"")
    {
        var mounts = new StringBuilder("mount -t tmpfs none /var/lib\n");
        foreach (var mount in container.Items("volumeMounts"))
        {
            var (name, path) = (mount.Text("name"), mount.Text("mountPath"));
            var volume = spec.Items("volumes").FirstOrDefault(one => one.Text("name") == name);
            var claim = volume.At("persistentVolumeClaim").Text("claimName");
            var folder = claim.StartsWith("data-", StringComparison.Ordinal)
                ? await api.KubectlAsync(["get", "pvc", claim, "-o", "jsonpath={.metadata.uid}"])
                : claim is "" ? Path.GetRandomFileName() : claim;
            _filled.Add((Directory.CreateDirectory(processes.PathOf(folder)).FullName, volume));
            await FillAsync(_filled[^1].Folder, volume);
            mounts.AppendJoin(' ', "mkdir -p", path, "\nmount --bind", folder, path, "\n");
        }

        var isPrevious = container.Text("image").EndsWith($":{Previous}", StringComparison.Ordinal);
        var previous = $"{RepositoryRoot.Path}/artifacts/earlier-release/{Previous}/sampan";
        var start = Shell(pod, mounts + script, isPrevious ? previous : null);
        start.Environment["KUBERNETES_SERVICE_HOST"] = "127.0.0.1";
        start.Environment["KUBERNETES_SERVICE_PORT"] = "443";
        foreach (var variable in container.Items("env"))
        {
            var from = variable.At("valueFrom");
            var (kind, source) = from.Has("secretKeyRef")
                ? ("secrets", from.At("secretKeyRef"))
                : ("configmaps", from.At("configMapKeyRef"));
            start.Environment[variable.Text("name")] = variable.Has("value") ? Expand(variable.At("value"))
                : from.At("fieldRef").Text("fieldPath") is "metadata.name" ? $"sampan-{pod}"
                : (await ReadAsync(kind, source.Text("name"))).GetValueOrDefault(source.Text("key"));
            Assert.True(start.Environment[variable.Text("name")] is not null || source.IsTrue("optional"));
        }

        container.Items("args").Select(Expand).ToList().ForEach(start.ArgumentList.Add);
        return start;

        string Expand(JsonElement text) => start.Environment.Aggregate(
            $"{text}", (all, one) => all.Replace($"$({one.Key})", one.Value, StringComparison.Ordinal));
    }

    /// <summary>Returns the values of a secret or a ConfigMap, or none if it does not exist.</summary>
    public async Task<Dictionary<string, string>> ReadAsync(string kind, string name) =>
        (await api.GetAsync($"/api/v1/namespaces/default/{kind}?fieldSelector=metadata.name%3D{name}")).Element()
            .Items("items").SelectMany(item => item.At("data").EnumerateObject()).ToDictionary(
                one => one.Name,
                one => kind is "secrets" ? Encoding.UTF8.GetString(one.Value.GetBytesFromBase64()) : $"{one.Value}",
                StringComparer.Ordinal);

    private async Task FillAsync(string folder, JsonElement volume)
    {
        foreach (var one in volume.At("projected").Items("sources").Append(volume))
        {
            if (one.Has("serviceAccountToken"))
            {
                var token = await api.KubectlAsync(["create", "token", "sampan-rollout"]);
                await File.WriteAllTextAsync($"{folder}/token", token);
            }

            var (kind, source) =
                one.Has("secret") ? ("secrets", one.At("secret")) : ("configmaps", one.At("configMap"));
            var values = source.Text("name") + source.Text("secretName") is [_, ..] name
                ? await ReadAsync(kind, name)
                : [];
            var files = source.Has("items")
                ? source.Items("items").Select(item => (item.Text("key"), item.Text("path")))
                : values.Keys.Select(key => (key, key));
            foreach (var (key, path) in files)
            {
                // The kubelet also mounts links into a hidden folder.
                Directory.CreateDirectory($"{folder}/..data");
                await File.WriteAllTextAsync($"{folder}/..data/{path}", values[key]);
                File.Delete($"{folder}/{path}");
                File.CreateSymbolicLink($"{folder}/{path}", $"..data/{path}");
            }
        }
    }
}
