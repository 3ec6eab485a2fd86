using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.Extensions.Logging;
using Sampan.Base;
using Sampan.Kubernetes.Pods.Api;

namespace Sampan.Kubernetes.Members;

/// <summary>
/// Replaces the outdated pods of the chart's StatefulSet, whose strategy is <c>OnDelete</c>, and records that its
/// cluster exists. It keeps no state, so it can be restarted at any time. While it does not run, no pod is replaced.
/// </summary>
internal sealed class PodRollout(ApiClient api, string space, string name, TimeProvider time, ILogger logger)
{
    private const int MetricsPort = 2381;

    // Smaller clusters have no majority without one member, so their upgrade cannot wait for that.
    private const int TolerantMembersMin = 3;

    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(2), _restartTime = TimeSpan.FromMinutes(1);

    private (string Pods, long Timestamp) _unready = (string.Empty, time.GetTimestamp());

    /// <summary>What remains to be done; null if all members are ready and up to date. Any thread.</summary>
    public string? Remaining { get; private set; } = "the pods are not read yet";

    /// <summary>Runs until it is stopped.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        using var members = new HttpClient(new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false })
        {
            Timeout = ApiClient.RequestTimeout,
        };
        while (!stop.IsCancellationRequested)
        {
            var before = Remaining;
            try
            {
                Remaining = await StepAsync(members, stop).ConfigureAwait(false);
            }
            catch (Exception failure) when (failure is ApiException or OperationCanceledException)
            {
                Remaining = stop.IsCancellationRequested ? before : failure.Message;
            }

            if (!string.Equals(before, Remaining, StringComparison.Ordinal))
            {
                Log.Rollout(logger, Remaining ?? "all members are ready and up to date");
            }

            await Task.Delay(_interval, time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static async Task<string?> FindObstacleAsync(HttpClient members, MemberPod pod, CancellationToken stop)
    {
        try
        {
            var query = $"?{string.Join('&', pod.Cured.Select(code => $"exclude={code}"))}";
            var url = new UriBuilder(Uri.UriSchemeHttp, pod.Address, MetricsPort, "/safe-to-stop", query).Uri;
            using var answer = await members.GetAsync(url, stop).ConfigureAwait(false);
            return answer.IsSuccessStatusCode
                ? null
                : PlainText.Line((await answer.Content.ReadAsStringAsync(stop).ConfigureAwait(false)).Trim());
        }
        catch (Exception failure) when (failure is HttpRequestException or UriFormatException)
        {
            return $"cannot ask {pod.Name} whether it is safe to stop: {failure.Message}";
        }
    }

    private async Task<string?> StepAsync(HttpClient members, CancellationToken stop)
    {
        var set = await api.FindAsync($"apis/apps/v1/namespaces/{space}/statefulsets/{name}", stop)
            .ConfigureAwait(false);
        var revision = set.At("status").Text("updateRevision");
        if (revision is "" || set.At("status").Number("observedGeneration") < set.At("metadata").Number("generation"))
        {
            return $"waiting for the StatefulSet {space}/{name}";
        }

        var pods = new List<MemberPod>();
        foreach (var pod in Enumerable.Range(0, set.At("spec").Number("replicas")).Select(one => $"{name}-{one}"))
        {
            var found = await api.FindAsync($"api/v1/namespaces/{space}/pods/{pod}", stop).ConfigureAwait(false);
            pods.Add(MemberPod.Of(pod, found, set));
        }

        // A founder that starts after the record exists would be refused.
        if (pods.Count > 0 && pods.TrueForAll(pod => pod.IsReady))
        {
            await RecordAsync(set.At("metadata"), stop).ConfigureAwait(false);
        }

        var unready = pods.FindAll(pod => !pod.IsReady);
        var ids = string.Join(' ', unready.Select(pod => pod.Uid));
        _unready = string.Equals(ids, _unready.Pods, StringComparison.Ordinal) ? _unready : (ids, time.GetTimestamp());
        if (set.At("spec").At("updateStrategy").Text("type") is not "OnDelete" && pods.Exists(pod => pod.IsOutdated))
        {
            return "waiting for the rolling update of Kubernetes";
        }

        if (RolloutPlan.Choose(pods, time.GetElapsedTime(_unready.Timestamp) >= _restartTime) is not { } next)
        {
            return unready.Count == 0 ? null
                : $"waiting for {string.Join(", ", unready.Select(pod => pod.Name))} to become ready";
        }

        return (next.IsReady && pods.Count >= TolerantMembersMin
            ? await FindObstacleAsync(members, next, stop).ConfigureAwait(false)
            : null) ?? await ReplaceAsync(next, stop).ConfigureAwait(false);
    }

    // An eviction respects the disruption budget, so it cannot coincide with the drain of another node.
    private async Task<string> ReplaceAsync(MemberPod pod, CancellationToken stop)
    {
        var path = $"namespaces/{space}/pods/{pod.Name}";
        var options = new JsonObject { ["preconditions"] = new JsonObject { ["uid"] = pod.Uid } };
        await (pod.IsReady
            ? api.SendAsync(
                HttpMethod.Post,
                $"{path}/eviction",
                new JsonObject
                {
                    ["apiVersion"] = "policy/v1",
                    ["kind"] = "Eviction",
                    ["metadata"] = new JsonObject { ["namespace"] = space, ["name"] = pod.Name },
                    ["deleteOptions"] = options,
                },
                $"evict {pod.Name}",
                stop)
            : api.SendAsync(HttpMethod.Delete, path, options, $"delete {pod.Name}", stop)).ConfigureAwait(false);
        return $"replacing {pod.Name}";
    }

    // Each later start of a container reads this ConfigMap. So members with empty volumes neither create a new cluster
    // nor restore a backup, even if all volumes are lost. It does not belong to the release, and outlasts it.
    private async Task RecordAsync(JsonElement set, CancellationToken stop)
    {
        var (path, record) = ($"namespaces/{space}/configmaps", $"{name}-founded");
        if ((await api.FindAsync($"api/v1/{path}/{record}", stop).ConfigureAwait(false)).Has("metadata"))
        {
            return;
        }

        var labels = new JsonObject { ["app.kubernetes.io/name"] = "sampan", ["app.kubernetes.io/instance"] = name };

        // Argo CD 2 takes an object with the instance label for a leftover of the release.
        var annotations = new JsonObject
        {
            ["argocd.argoproj.io/sync-options"] = "Prune=false,Delete=false",
            ["argocd.argoproj.io/compare-options"] = "IgnoreExtraneous",
        };
        var map = new JsonObject
        {
            ["metadata"] = new JsonObject { ["name"] = record, ["labels"] = labels, ["annotations"] = annotations },
            ["data"] = new JsonObject
            {
                ["state"] = "existing",
                ["scheme"] = set.At("annotations").Text("sampan/scheme"),
                ["restore"] = set.At("annotations").Text("sampan/restore"),
            },
        };
        await api.SendAsync(HttpMethod.Post, path, map, $"create {record}", stop).ConfigureAwait(false);
    }
}
