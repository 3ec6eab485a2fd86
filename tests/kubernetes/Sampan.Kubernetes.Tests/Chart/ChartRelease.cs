using System.Text.Json;
using Sampan.Kubernetes.Pods.Api;
using Sampan.Kubernetes.Tests.Fixture;
using Sampan.TestSupport;
using Sampan.TestSupport.Processes;

namespace Sampan.Kubernetes.Tests.Chart;

/// <summary>The release <c>sampan</c>, with the real helm, API server and controllers.</summary>
internal sealed class ChartRelease : IDisposable
{
    public const string All = "sampan-0 sampan-1 sampan-2";

    public static readonly string Chart = $"{RepositoryRoot.Path}/deploy/chart";

    private string _connection = "--endpoints sampan-client.default:2379 --cacert /run/sampan/tls/ca.crt";

    private ChartRelease(ControlPlane plane, ApiServer api)
    {
        (Processes, Api, Node) = (plane.Processes, api, new ChartNode(plane.Processes, api));
        Kubelet = new ChartKubelet(api, Node);
    }

    public ApiServer Api { get; }

    public ChartNode Node { get; }

    public ChartKubelet Kubelet { get; }

    public Processes Processes { get; }

    /// <summary>Runs a test in a new control plane, whose namespace admits only restricted pods.</summary>
    public static async Task RunAsync(Func<ChartRelease, Task> test)
    {
        using var plane = await ControlPlane.StartAsync();
        using var release = new ChartRelease(plane, await plane.StartApiServerAsync());
        await plane.StartControllersAsync(release.Api);
        await release.KubectlAsync("label namespace default pod-security.kubernetes.io/enforce=restricted");
        await release.Node.StartAsync();
        await test(release);
    }

    public Task<string> KubectlAsync(string arguments) => Api.KubectlAsync(arguments.Split(' '));

    /// <summary>Runs helm, and meanwhile the pods.</summary>
    public async Task<(int Code, string Said)> HelmAsync(params string[] arguments)
    {
        var helm = Processes.RunAsync(
            $"{RepositoryRoot.Path}/artifacts/peers/helm/bin/helm",
            [.. arguments, $"--kubeconfig={Api.KubeconfigPath}"]);
        await UntilAsync($"helm {string.Join(' ', arguments)} ends", () => helm.IsCompleted);
        return await helm;
    }

    /// <summary>Installs or upgrades the release, and waits for it.</summary>
    public Task InstallAsync(string values) => ApplyAsync(Chart, values, "--wait", "--wait-for-jobs", "--timeout=7m");

    /// <summary>Installs or upgrades the release.</summary>
    public async Task ApplyAsync(string chart, string values, params string[] flags)
    {
        var (code, said) = await HelmAsync(["upgrade", "--install", "sampan", chart, "--set", values, .. flags]);
        Assert.True(code == 0, said + Describe());
        _connection = said.Split("\"$@\"")[1].Split(';')[0];
    }

    /// <summary>Runs the pods until a condition holds.</summary>
    public Task UntilAsync(string what, Func<bool> condition) => Processes.UntilAsync(what, async () =>
    {
        await Kubelet.SyncAsync();
        return condition() ? true : throw new HttpRequestException(Describe());
    });

    /// <summary>Waits until the container of a pod fails with an error that contains a text.</summary>
    public Task UntilRefusedAsync(string pod, string text)
    {
        Kubelet.Errors.Remove(pod);
        return UntilAsync($"{pod} fails with '{text}'", () =>
            Kubelet.Errors.GetValueOrDefault(pod, "").Contains(text, StringComparison.Ordinal));
    }

    /// <summary>Waits until the output of the pods whose names have a prefix contains a text.</summary>
    public Task UntilLoggedAsync(string prefix, string text) => UntilAsync(
        $"{prefix} logs '{text}'", () => Kubelet.OutputOf(prefix).Contains(text, StringComparison.Ordinal));

    /// <summary>Returns the pod template of a workload.</summary>
    public async Task<JsonElement> PodOfAsync(string workload) =>
        JsonElement.Parse(await KubectlAsync($"get {workload} -o jsonpath={{..template.spec}}"));

    /// <summary>Deletes the claims and the pods of members. The StatefulSet creates new ones.</summary>
    public async Task LoseVolumesAsync(params int[] pods)
    {
        await KubectlAsync($"delete pvc {string.Join(' ', pods.Select(pod => $"data-sampan-{pod}"))}");
        await KubectlAsync($"delete pod {string.Join(' ', pods.Select(pod => $"sampan-{pod}"))}");
    }

    /// <summary>Repeats a script until it succeeds, as in a member's pod with the function of the notes.</summary>
    public async Task<string> ExecAsync(string script)
    {
        var (spec, said) = (await PodOfAsync("statefulset/sampan"), string.Empty);
        var command = await Node.ContainerAsync(
            ChartNode.Client,
            spec,
            spec.Items("containers").Single(),
            $"sampan() {{ \"$0\" \"$@\" {_connection}; }}; {script}");
        await Processes.UntilAsync($"`{script}` succeeds", async () =>
        {
            await Kubelet.SyncAsync();
            var (code, output, error) = await ChildProcess.RunAsync(command);
            said = output + error;
            return code == 0 ? true : throw new HttpRequestException(said + Describe());
        });
        return said;
    }

    public void Dispose() => Kubelet.Dispose();

    private string Describe() =>
        $"\nready: {Kubelet.Ready}\n{string.Join('\n', Kubelet.Errors)}\n{Kubelet.OutputOf("sampan-rollout")}";
}
