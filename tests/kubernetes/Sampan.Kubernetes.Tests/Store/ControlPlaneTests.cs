using System.Globalization;
using System.Text.Json.Nodes;
using Sampan.Kubernetes.Tests.Fixture;

namespace Sampan.Kubernetes.Tests.Store;

/// <summary>The API server, the controller manager and the scheduler keep their objects in Sampan.</summary>
[Trait("Level", "Nightly"), Trait("Part", "chart")]
public sealed class ControlPlaneTests
{
    private const string Maps = "/api/v1/namespaces/default/configmaps";
    private const string Deployments = "/apis/apps/v1/namespaces/default/deployments";
    private const int Writers = 4;
    private const int Writes = 20;

    [KubernetesFact]
    public async Task KubernetesContinuesAfterAKillOfTheLeaderAndAfterARestore()
    {
        using var plane = await ControlPlane.StartAsync();
        var api = await plane.StartApiServerAsync();
        await plane.StartControllersAsync(api);
        await api.EnsureAsync(HttpMethod.Post, "/api/v1/nodes", """
            {"metadata": {"name": "node"}, "status": {"allocatable": {"cpu": "8", "memory": "8Gi", "pods": "100"},
             "conditions": [{"type": "Ready", "status": "True"}]}}
            """);
        await DeployAsync(plane, api, "first");

        var written = await WriteThroughAKillAsync(plane, api);
        await DeployAsync(plane, api, "after-the-kill");

        var backup = await plane.Store.SaveAsync();
        await WriteAsync(api, "not-in-the-backup");
        var version = VersionOf(await api.GetAsync(Maps));
        await plane.Store.RestoreAsync(backup);

        // Version 0 reads the cache of the API server, which was not restarted.
        await plane.Processes.UntilAsync("the cache has the objects of the backup", async () =>
            NamesOf(await api.GetAsync($"{Maps}?labelSelector=test&resourceVersion=0")).SequenceEqual(written));
        Assert.True(VersionOf(await api.GetAsync(Maps)) > version);
        await DeployAsync(plane, api, "after-the-restore");
        await api.ReadyAsync();
        Assert.DoesNotMatch("code = (Internal|Unimplemented|DataLoss)|PrevKv", plane.Processes.Output);
    }

    // Returns the names of the objects. Each must be stored, and must reach a watcher exactly once.
    private static async Task<string[]> WriteThroughAKillAsync(ControlPlane plane, ApiServer api)
    {
        var start = VersionOf(await api.GetAsync(Maps));
        using var watch = new StreamReader(await api.Http.GetStreamAsync(
            new Uri($"{Maps}?watch=1&labelSelector=test&resourceVersion={start}", UriKind.Relative)));
        var names = Enumerable.Range(0, Writers * Writes).Select(number => $"map-{number:D3}").ToArray();
        var killed = -1;
        await Task.WhenAll(names.Chunk(Writes).Select(async share =>
        {
            foreach (var name in share)
            {
                if (name == names[Writes / 4])
                {
                    killed = await plane.Store.KillLeaderAsync();
                }

                await WriteAsync(api, name);
            }
        }));

        var watched = await ReadNamesAsync(api, watch, start, names.Length);
        Assert.Equal(names, watched.Order(StringComparer.Ordinal));
        Assert.Equal(names, NamesOf(await api.GetAsync($"{Maps}?labelSelector=test")));
        await plane.Store.StartAsync(killed);
        return names;
    }

    // Stops early if the API server ends the watch, which it does if the store has had no leader for some seconds.
    private static async Task<List<string>> ReadNamesAsync(ApiServer api, StreamReader watch, long version, int count)
    {
        var names = new List<string>();
        while (names.Count < count && await watch.ReadLineAsync() is { } line
            && JsonNode.Parse(line)?["object"] is { } item && (string?)item["kind"] == "ConfigMap")
        {
            names.Add($"{item["metadata"]?["name"]}");
            version = VersionOf(item);
        }

        // Like a client of Kubernetes, the test then lists the rest. An event that the watch skipped stays missing.
        var all = (await api.GetAsync($"{Maps}?labelSelector=test"))["items"]?.AsArray() ?? [];
        names.AddRange(all.Where(item => VersionOf(item) > version).Select(item => $"{item?["metadata"]?["name"]}"));
        return names;
    }

    private static Task<JsonNode> WriteAsync(ApiServer api, string name) => api.EnsureAsync(
        HttpMethod.Post, Maps, $$"""{"metadata": {"name": "{{name}}", "labels": {"test": "yes"} } }""");

    // The controller manager creates the pods, and the scheduler assigns them to the node.
    private static async Task DeployAsync(ControlPlane plane, ApiServer api, string name)
    {
        await api.EnsureAsync(HttpMethod.Post, Deployments, $$"""
            {"metadata": {"name": "{{name}}"},
             "spec": {"replicas": 3, "selector": {"matchLabels": {"app": "{{name}}"} },
             "template": {"metadata": {"labels": {"app": "{{name}}"} },
             "spec": {"containers": [{"name": "app", "image": "app:1"}]} } } }
            """);
        await plane.Processes.UntilAsync($"the pods of {name} have a node", async () => NamesOf(await api.GetAsync(
            $"/api/v1/pods?labelSelector=app%3D{name}&fieldSelector=spec.nodeName%3Dnode")).Length >= 3);
    }

    private static string[] NamesOf(JsonNode list) =>
        [.. (list["items"]?.AsArray() ?? []).Select(item => $"{item?["metadata"]?["name"]}")];

    private static long VersionOf(JsonNode? item) =>
        long.Parse($"{item?["metadata"]?["resourceVersion"]}", CultureInfo.InvariantCulture);
}
