using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Nodes;
using Sampan.Kubernetes.Pods.Api;
using Sampan.Kubernetes.Tests.Fixture;
using Sampan.Kubernetes.Tests.Pods.Support;
using Sampan.TestSupport;
using Sampan.TestSupport.Processes;

namespace Sampan.Kubernetes.Tests.Chart;

/// <summary>Runs the real helm for the release <c>sampan</c>, and plays the controllers of its workloads.</summary>
internal sealed class ChartRelease(Processes processes, ApiServer api, ChartNode node)
{
    private const string Jobs = "/apis/batch/v1/namespaces/default/jobs";
    private const string Complete = """
        {"status": {"startTime": "2026-01-01T00:00:00Z", "completionTime": "2026-01-01T00:00:01Z", "succeeded": 1,
         "conditions": [{"type": "SuccessCriteriaMet", "status": "True"}, {"type": "Complete", "status": "True"}]}}
        """;

    private JsonElement _members;
    private string _connection = string.Empty;

    public int Count { get; set; } = 3;

    private JsonElement Server => _members.Items("containers").Single();

    public Task<(int Code, string Said)> HelmAsync(params string[] arguments) => processes.RunAsync(
        $"{RepositoryRoot.Path}/artifacts/peers/helm/bin/helm", [.. arguments, $"--kubeconfig={api.KubeconfigPath}"]);

    public Task<(int Code, string Said)> TryInstallAsync(string values, params string[] flags) =>
        HelmAsync(["upgrade", "--install", "sampan", $"{RepositoryRoot.Path}/deploy/chart", "--set", values, .. flags]);

    /// <summary>Installs the chart, or upgrades it and restarts one member after the other.</summary>
    public async Task InstallAsync(string values, bool isUpgrade = false)
    {
        var helm = TryInstallAsync(values, "--timeout=20m");
        await processes.UntilAsync("the job exists", async () =>
            helm.IsCompleted || (await api.GetAsync(Jobs))["items"]?.AsArray().Count > 0);
        Assert.False(helm.IsCompleted, helm.IsCompleted ? (await helm).Said : null);
        _members = await PodOfAsync("statefulset/sampan");
        for (var pod = 0; pod < Count; pod++)
        {
            await StartAsync(pod);
            await (isUpgrade || pod == Count - 1 ? ReadyAsync() : Task.CompletedTask);
        }

        await RunJobAsync("job/sampan-setup");
        await api.EnsureAsync(HttpMethod.Patch, $"{Jobs}/sampan-setup/status", Complete);
        var (code, said) = await helm;
        Assert.True(code == 0, said);
        _connection = said.Split("\"$@\"")[1].Split(';')[0];
    }

    /// <summary>Returns the pod of a workload, after the API server has admitted it as a restricted one.</summary>
    public async Task<JsonElement> PodOfAsync(string workload)
    {
        var spec = await api.KubectlAsync(["get", workload, "-o", "jsonpath={..template.spec}"]);
        var pod = JsonNode.Parse(spec) ?? throw new JsonException();
        (pod["volumes"] ??= Objects.Json("[]")).AsArray().Add(Objects.Json("{'name': 'data'}"));
        await api.EnsureAsync(
            HttpMethod.Post,
            "/api/v1/namespaces/default/pods?dryRun=All",
            Objects.Json("{'metadata': {'name': 'a'}}").With("spec", pod).ToJsonString());
        return JsonElement.Parse(spec);
    }

    public async Task<string> RunJobAsync(string workload)
    {
        var (spec, said) = (await PodOfAsync(workload), string.Empty);
        foreach (var container in spec.Items("initContainers").Concat(spec.Items("containers")))
        {
            said += await SucceedAsync(await node.ContainerAsync(ChartNode.Client, spec, container));
        }

        return said;
    }

    public async Task StartAsync(int pod) => processes.Start($"sampan-{pod}", await PrepareAsync(pod));

    /// <summary>Starts a member that must exit with an error, and returns that error.</summary>
    public async Task<string> RefuseAsync(int pod)
    {
        using var member = new ChildProcess(await PrepareAsync(pod));
        var line = await member.LineAsync("sampan");
        Assert.StartsWith("sampan: ", line, StringComparison.Ordinal);
        Assert.Equal(1, await member.EndAsync());
        return line;
    }

    public void LoseVolumes(params int[] pods)
    {
        foreach (var pod in pods)
        {
            processes.Kill($"sampan-{pod}");
            Directory.Delete(processes.PathOf($"data-{pod}"), recursive: true);
        }
    }

    public Task ReadyAsync()
    {
        var urls =
            from pod in Enumerable.Range(0, Count)
            from probe in (string[])["startupProbe", "livenessProbe", "readinessProbe"]
            let call = Server.At(probe).At("httpGet")
            let port = Server.Items("ports").Single(port => port.Text("name") == call.Text("port"))
            select $"'http://10.0.0.1{pod}:{port.Number("containerPort")}{call.Text("path")}'";
        return SucceedAsync(node.Shell(ChartNode.Client, $"curl -fsS --fail-early {string.Join(' ', urls)}"));
    }

    /// <summary>Runs a script in the first pod, with the function <c>sampan</c> of the chart's notes.</summary>
    public async Task<string> ExecAsync(string script) => await SucceedAsync(
        await node.ContainerAsync(0, _members, Server, $"sampan() {{ \"$0\" \"$@\" {_connection}; }}; {script}"));

    private async Task<ProcessStartInfo> PrepareAsync(int pod)
    {
        processes.Kill($"sampan-{pod}");
        foreach (var container in _members.Items("initContainers"))
        {
            var input = container.IsTrue("stdin") ? "cat piped.backup | " : string.Empty;
            await SucceedAsync(await node.ContainerAsync(pod, _members, container, $"{input}\"$0\" \"$@\""));
        }

        return await node.ContainerAsync(pod, _members, Server);
    }

    // Kubernetes also retries a container or a probe that fails.
    private async Task<string> SucceedAsync(ProcessStartInfo command)
    {
        var (said, attempts) = (string.Empty, 0);
        await processes.UntilAsync("a command succeeds", async () =>
        {
            var (code, output, error) = await ChildProcess.RunAsync(command);
            said = output + error;
            return code == 0 ? true : throw new HttpRequestException($"attempt {++attempts}: {said}");
        });
        return said;
    }
}
