using System.Text.Json;
using Sampan.Kubernetes.Pods.Api;
using Sampan.Kubernetes.Tests.Fixture;
using Sampan.Kubernetes.Tests.Pods.Support;
using Sampan.TestSupport.Processes;

namespace Sampan.Kubernetes.Tests.Chart;

/// <summary>Plays the kubelet: runs the pods that the real controllers create, and reports their status.</summary>
internal sealed class ChartKubelet(ApiServer api, ChartNode node) : IDisposable
{
    private const int BackOffRounds = 8;

    private readonly Dictionary<string, Run> _runs = new(StringComparer.Ordinal);

    /// <summary>Returns whether the containers of a pod cannot run, as when they lack memory.</summary>
    public Func<JsonElement, bool> Fails { get; set; } = _ => false;

    /// <summary>The deleted pods of members, each with the number of other members that were running.</summary>
    public List<string> Deletions { get; } = [];

    /// <summary>The last line of each container that has failed, by pod.</summary>
    public Dictionary<string, string> Errors { get; } = new(StringComparer.Ordinal);

    /// <summary>The names of the ready members.</summary>
    public string Ready => string.Join(
        ' ', Members.Where(run => run.IsReady).Select(run => run.Name).Order(StringComparer.Ordinal));

    private IEnumerable<Run> Members => _runs.Values.Where(run => run.Number < ChartNode.Client);

    /// <summary>Returns the output of the present pods whose names begin with a text.</summary>
    public string OutputOf(string prefix) => string.Concat(_runs.Values
        .Where(run => run.Name.StartsWith(prefix, StringComparison.Ordinal))
        .Select(run => run.Output + run.Process?.Output));

    /// <summary>Ends the container of a member, which is then restarted.</summary>
    public void Crash(string name) => Members.Single(run => run.Name == name).Process?.Kill();

    /// <summary>Takes one step for each pod.</summary>
    public async Task SyncAsync()
    {
        var pods = (await api.GetAsync(Kubelets.PodsPath)).Element().Items("items")
            .Where(pod => !pod.At("metadata").Has("deletionTimestamp")
                && pod.At("metadata").At("labels").Text("app.kubernetes.io/component") is not "pods")
            .ToDictionary(pod => pod.At("metadata").Text("uid"), StringComparer.Ordinal);
        foreach (var (uid, run) in _runs.Where(one => !pods.ContainsKey(one.Key)).ToList())
        {
            _runs.Remove(uid);
            run.Process?.Dispose();
            if (run.Number < ChartNode.Client)
            {
                Deletions.Add($"{run.Name} beside {Members.Count(other => other.Process?.IsRunning == true)}");
            }
        }

        foreach (var (uid, pod) in pods)
        {
            var run = _runs[uid] = _runs.GetValueOrDefault(uid) ?? new Run(pod);
            if (run.Phase is "Running")
            {
                await StepAsync(run);
                await ReportAsync(run, uid);
            }
        }
    }

    public void Dispose() => _runs.Values.ToList().ForEach(run => run.Process?.Dispose());

    private async Task StepAsync(Run run)
    {
        var (container, isLast) = (run.Containers[run.Next], run.Next == run.Containers.Length - 1);
        if (run.Process is { IsRunning: false } ended)
        {
            var (code, policy) = (await ended.EndAsync(), run.Spec.Text("restartPolicy"));
            (run.Output, run.Process, run.IsStarted, run.IsReady) = (run.Output + ended.Output, null, false, false);
            Errors[run.Name] = code == 0 ? string.Empty : ended.Output.TrimEnd().Split('\n')[^1];
            run.Phase = code == 0 && isLast && policy is not "Always" ? "Succeeded"
                : code != 0 && policy is "Never" ? "Failed"
                : "Running";
            (run.Next, run.Pause) = code == 0 && !isLast ? (run.Next + 1, 0) : (run.Next, BackOffRounds);
            ended.Dispose();
        }
        else if (run.Process is null && --run.Pause < 0 && !Fails(run.Pod)
            && !container.Text("image").EndsWith(":missing", StringComparison.Ordinal))
        {
            var script = container.IsTrue("stdin") ? "exec \"$0\" \"$@\" < piped.backup" : "exec \"$0\" \"$@\"";
            run.Process = new ChildProcess(await node.ContainerAsync(run.Number, run.Spec, container, script));
        }
        else if (run.Process is not null && isLast)
        {
            run.IsStarted = run.IsStarted || await ProbeAsync(run, container, "startupProbe");
            run.IsReady = run.IsStarted && await ProbeAsync(run, container, "readinessProbe");
        }
    }

    private async Task<bool> ProbeAsync(Run run, JsonElement container, string probe)
    {
        var call = container.At(probe).At("httpGet");
        var port = call.Number("port") + container.Items("ports")
            .Where(one => one.Text("name") == call.Text("port")).Sum(one => one.Number("containerPort"));
        var url = $"http://10.0.0.1{run.Number}:{port}{call.Text("path")}";
        return !container.Has(probe)
            || (await ChildProcess.RunAsync(node.Shell(ChartNode.Client, $"curl -fs -m 10 '{url}'"))).Item1 == 0;
    }

    private async Task ReportAsync(Run run, string uid)
    {
        var status = $$"""
            {"metadata": {"uid": "{{uid}}"}, "status": {"phase": "{{run.Phase}}", "podIP": "10.0.0.1{{run.Number}}",
             "conditions": [
               {"type": "Ready", "status": "{{run.IsReady}}", "lastTransitionTime": "2026-01-01T00:00:00Z"}],
             "containerStatuses": [
               {"name": "{{run.Containers[^1].Text("name")}}", "started": {{(run.IsStarted ? "true" : "false")}} }]} }
            """;
        if (status != run.Reported)
        {
            var (code, body) = await api.CallAsync(HttpMethod.Patch, $"{Kubelets.PodsPath}/{run.Name}/status", status);
            (run.Reported, Errors[$"status of {run.Name}"]) = (int)code < 300 ? (status, "") : ("", $"{body}");
        }
    }

    private sealed class Run(JsonElement pod)
    {
        public JsonElement Pod => pod;

        public JsonElement Spec => pod.At("spec");

        public string Name => pod.At("metadata").Text("name");

        public int Number => pod.At("metadata").At("labels").Text("app.kubernetes.io/component") switch
        {
            "member" => Name[^1] - '0',
            "rollout" => ChartNode.Rollout,
            _ => ChartNode.Client,
        };

        public JsonElement[] Containers => [.. Spec.Items("initContainers"), .. Spec.Items("containers")];

        public int Next { get; set; }

        public int Pause { get; set; }

        public ChildProcess? Process { get; set; }

        public string Phase { get; set; } = "Running";

        public bool IsStarted { get; set; }

        public bool IsReady { get; set; }

        public string Output { get; set; } = string.Empty;

        public string Reported { get; set; } = string.Empty;
    }
}
