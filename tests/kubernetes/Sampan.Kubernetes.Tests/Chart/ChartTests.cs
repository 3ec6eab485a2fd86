using Sampan.Kubernetes.Pods.Api;
using Sampan.Kubernetes.Tests.Fixture;
using Sampan.TestSupport;
using Sampan.TestSupport.Processes;

namespace Sampan.Kubernetes.Tests.Chart;

/// <summary>The real helm and the real controllers run the chart. Test code plays only the kubelet.</summary>
[Trait("Level", "Nightly"), Trait("Part", "chart")]
public sealed class ChartTests
{
    private const string Values = "users.services.orders={--send=orders,--handle=orders},backup.claim=backups,"
        + "settings.quota-backend-bytes=100000000,"
        + "alarms.receivers.on-call.type=webhook,alarms.receivers.on-call.url=http://127.0.0.1:1";

    private static readonly string _chart = ChartRelease.Chart;

    [KubernetesFact("helm", "namespaces", "kcat", "curl")]
    public Task All_parts_work_and_wrong_values_are_refused() => ChartRelease.RunAsync(async release =>
    {
        await release.Api.KubectlAsync(["create", "--dry-run=server", $"-f={_chart}/../kubernetes.yaml"]);
        await DefineAsync(release.Api, "monitoring.coreos.com", "ServiceMonitor", "servicemonitors");
        await DefineAsync(release.Api, "cert-manager.io", "Certificate", "certificates");
        await release.KubectlAsync("wait crd --all --for=condition=Established --timeout=5m");
        var (code, said) = await release.HelmAsync("lint", "--strict", _chart);
        Assert.True(code == 0, said);
        Assert.Equal(
            (0, "No pod is late (0 checked).\n"),
            await release.Processes.RunAsync(TestedProgram.Path, "pods", $"--kubeconfig={release.Api.KubeconfigPath}"));

        await release.ApplyAsync(
            _chart, $"{Values},pods.enabled=true,serviceMonitor.enabled=true,podPatch.metadata.annotations.a=b");
        await release.UntilLoggedAsync("sampan-rollout", "all members are ready");
        await WriteDataAsync(release);
        await release.ExecAsync("unset ETCDCTL_USER; sampan config list 2>&1 | grep 'needs a user'");
        Assert.Matches("log, on-call", release.Kubelet.OutputOf("sampan-0"));
        Assert.Equal("b", await release.KubectlAsync("get pod sampan-0 -o jsonpath={.metadata.annotations.a}"));

        // Only an instance that has logged in and holds the lock calls its API server.
        var spec = await release.PodOfAsync("deployment/sampan-pods");
        var follow = await release.Node.ContainerAsync(ChartNode.Client, spec, spec.Items("containers").Single());
        follow.ArgumentList.Add("--server=http://127.0.0.1:1");
        await release.Processes.Start("follow", follow).LineAsync("Cannot list");
        release.Processes.Kill("follow");

        await RefusesWrongValuesAsync(release);
        (_, said) = await release.HelmAsync("template", "a", _chart, "--set", "backup.claim=b,backup.messages=false");
        Assert.Contains("--messages=false", said, StringComparison.Ordinal);
        Assert.Matches("Prune=false", await release.KubectlAsync("get configmap sampan-founded -o yaml"));
        var probe = release.Node.Shell(ChartNode.Rollout, "curl -sS --noproxy '*' 'http://[::1]:2392/livez'");
        Assert.Equal((0, "ok\n", ""), await ChildProcess.RunAsync(probe));
        await release.LoseVolumesAsync(2);
        await release.UntilRefusedAsync("sampan-2", "sampan member replace");
        await release.ExecAsync("sampan member replace sampan-2");
        await release.UntilAsync("all are ready", () => release.Kubelet.Ready is ChartRelease.All);

        // The secret that the chart has generated stands in for that of cert-manager.
        await LoseEverythingAsync(release, 0, 1, 2);
        var files = await release.Node.ReadAsync("secrets", "sampan-tls");
        await release.KubectlAsync("delete secret sampan-tls");
        var literals = files.Select(one => $"--from-literal={one.Key}={one.Value}");
        await release.Api.KubectlAsync(["create", "secret", "generic", "sampan-tls", .. literals]);
        await release.InstallAsync("members=1,tls.issuerRef.name=ca");
        Assert.Matches(
            $@"(?s)\*\.{ChartNode.Domain}.*secretName: sampan-tls.*client auth",
            await release.KubectlAsync("get certificate/sampan -o yaml"));

        await LoseEverythingAsync(release, 0);
        await release.InstallAsync("members=1,tls.enabled=false,users.enabled=false,queue.enabled=false");
        await release.ExecAsync("sampan kv put color blue");
    });

    [KubernetesFact("helm", "namespaces", "kcat", "curl")]
    public Task No_upgrade_takes_the_majority() => ChartRelease.RunAsync(async release =>
    {
        var kubelet = release.Kubelet;
        await release.InstallAsync(Values);
        await WriteDataAsync(release);
        var certificate = await release.Node.ReadAsync("secrets", "sampan-tls");
        await release.ApplyAsync(_chart, "settings.enable-ui=true", "--reuse-values", "--wait");
        Assert.Equal(["sampan-2 beside 2", "sampan-1 beside 2", "sampan-0 beside 2"], kubelet.Deletions);
        await release.ExecAsync("curl -f --cacert /run/sampan/tls/ca.crt https://sampan-client.default:2379/ui/");

        // The first member needs more memory, and a password is generated again.
        kubelet.Deletions.Clear();
        kubelet.Fails = pod => pod.At("metadata").Text("name") is "sampan-0"
            && !$"{pod}".Contains("3Gi", StringComparison.Ordinal);
        kubelet.Crash("sampan-0");
        await release.UntilAsync("it is down", () => kubelet.Ready is "sampan-1 sampan-2");
        await release.KubectlAsync("delete secret sampan-user-orders");
        var larger = $"{Values},resources.limits.memory=3Gi";
        await release.InstallAsync(larger);
        Assert.Equal(["sampan-0 beside 2", "sampan-2 beside 2", "sampan-1 beside 2"], kubelet.Deletions);
        await HasDataAsync(release);

        // A mistyped setting stops one member. The others can still restart.
        kubelet.Deletions.Clear();
        await release.ApplyAsync(_chart, $"{larger},settings.enable_ui=true");
        await release.UntilRefusedAsync("sampan-2", "enable_ui");
        kubelet.Crash("sampan-0");
        await release.UntilAsync("it is down", () => !kubelet.Ready.Contains("sampan-0", StringComparison.Ordinal));
        await release.UntilAsync("it is back", () => kubelet.Ready is "sampan-0 sampan-1");
        await HasDataAsync(release);
        await release.InstallAsync(larger);
        Assert.Equal(["sampan-2 beside 2", "sampan-2 beside 2"], kubelet.Deletions);

        // A pod that is lost meanwhile gets the wrong setting too. The correction repairs both.
        await release.ApplyAsync(_chart, $"{larger},settings.enable_ui=true");
        await release.UntilRefusedAsync("sampan-2", "enable_ui");
        await release.KubectlAsync("delete pod sampan-0");
        await release.UntilRefusedAsync("sampan-0", "enable_ui");
        await release.InstallAsync(larger);
        await HasDataAsync(release);
        Assert.Equal(certificate, await release.Node.ReadAsync("secrets", "sampan-tls"));
    });

    [KubernetesFact("helm", "namespaces", "kcat", "curl")]
    public Task The_previous_version_is_upgraded_and_rolled_back() => UpgradeAndRollBackAsync(defaults: "0.4");

    [KubernetesFact("helm", "namespaces", "kcat", "curl")]
    public Task The_previous_version_without_defaults_is_upgraded_and_rolled_back() =>
        UpgradeAndRollBackAsync(defaults: string.Empty);

    [KubernetesFact("helm", "namespaces", "kcat", "curl")]
    public Task An_older_chart_is_upgraded_only_through_the_previous_one() => ChartRelease.RunAsync(async release =>
    {
        // The charts of versions 0.2 and 0.3. No pod of this image runs.
        foreach (var commit in (string[])["88a0e150", "07c1ce3b"])
        {
            await ApplyAsync(await ExtractChartAsync(release, commit));
            var refusal = await release.HelmAsync("upgrade", "sampan", _chart, "--reset-values");
            Assert.Matches("first upgrade to the chart and the image of 0.4", refusal.Said);

            // The next chart needs this while no member is ready.
            await release.KubectlAsync(
                """patch statefulset sampan -p {"spec":{"updateStrategy":{"type":"OnDelete","rollingUpdate":null}}}""");
        }

        await ApplyAsync(await ExtractChartAsync(release, ChartNode.Previous));

        // The previous chart has a value of its own for this setting.
        var reused = await release.HelmAsync("upgrade", "sampan", _chart, "--reuse-values");
        Assert.Matches("settings has 'defaults'", reused.Said);
        await ApplyAsync(_chart);

        async Task ApplyAsync(string chart)
        {
            var (code, said) = await release.HelmAsync(
                "upgrade", "--install", "sampan", chart, "--set=image.tag=missing", "--no-hooks");
            Assert.True(code == 0, said);
        }
    });

    [KubernetesFact("helm", "namespaces", "kcat", "curl")]
    public Task A_new_user_restarts_no_member() => ChartRelease.RunAsync(async release =>
    {
        await release.InstallAsync(Values);
        await release.InstallAsync($"{Values},users.services.billing={{--keys=bills/}}");
        await release.Node.RefreshAsync("users");
        var password = (await release.Node.ReadAsync("secrets", "sampan-user-billing"))["password"];
        await release.ExecAsync($"sampan kv put bills/1 paid --user billing:{password}");
        Assert.Empty(release.Kubelet.Deletions);

        // Without access to the cluster, a rendering has other passwords, which must not reach the members.
        var (_, secrets) = await release.HelmAsync("template", "sampan", _chart, "-s", "templates/secrets.yaml");
        var before = await release.Node.ReadAsync("secrets", "sampan-passwords");
        await Assert.ThrowsAnyAsync<Exception>(() => release.Api.KubectlAsync(["apply", "-f", "-"], secrets));
        Assert.Equal(before, await release.Node.ReadAsync("secrets", "sampan-passwords"));
    });

    [KubernetesFact("helm", "namespaces", "kcat", "curl")]
    public Task An_own_secret_can_have_newlines_and_other_keys() => ChartRelease.RunAsync(async release =>
    {
        const string Own = "users.existingSecret=own,backup.claim=backups";
        await release.KubectlAsync("create secret generic own --from-literal=root=a\n --from-literal=pods=b\n "
            + "--from-literal=notes=two\nlines --from-literal=alarms.json={}");
        await release.InstallAsync($"{Own},alarms.existingSecret=own");
        await release.ExecAsync("sampan kv put color blue");
        await release.KubectlAsync("create job save --from=cronjob/sampan-backup");
        await release.UntilLoggedAsync("save", ".backup");

        // No member could start with its files, but the new pods get others.
        await release.KubectlAsync("""patch secret own -p {"stringData":{"alarms.json":"wrong"}}""");
        await release.Node.RefreshAsync("alarms");
        await release.ExecAsync("curl -s http://10.0.0.12:2381/safe-to-stop | grep 'could not start'");
        await release.InstallAsync(Own);
    });

    [KubernetesFact("helm", "namespaces", "kcat", "curl")]
    public Task Plain_manifests_and_a_new_password_work() => ChartRelease.RunAsync(async release =>
    {
        await release.KubectlAsync("create secret generic own --from-literal=root=a:b --from-literal=pods=c "
            + $"--from-file={_chart}/../alarms.json");
        var (_, manifests) = await release.HelmAsync(
            "template", "sampan", _chart, "--set", "users.existingSecret=own,alarms.existingSecret=own");
        Assert.DoesNotContain("helm.sh/hook", manifests, StringComparison.Ordinal);
        await release.Api.KubectlAsync(["apply", "-f", "-"], manifests);
        await release.UntilLoggedAsync("sampan-rollout", "all members are ready");
        await release.ExecAsync("sampan kv put color blue --user root:a:b");

        await release.KubectlAsync("""patch secret own -p {"stringData":{"root":"new"}}""");
        await release.Node.RefreshAsync("users");
        Assert.Matches("blue", await release.ExecAsync("sampan kv get color --user root:new"));

        await release.LoseVolumesAsync(0, 1, 2);
        await release.UntilRefusedAsync("sampan-0", "No member of the cluster answers");
    });

    [KubernetesFact("helm", "namespaces", "kcat", "curl")]
    public Task One_volume_or_a_backup_brings_the_cluster_back() => ChartRelease.RunAsync(async release =>
    {
        await release.InstallAsync(Values);
        await WriteDataAsync(release);
        await release.KubectlAsync("create job save --from=cronjob/sampan-backup");
        await release.UntilLoggedAsync("save", ".backup");
        await release.ExecAsync("sampan backup save - > piped.backup");
        var file = Path.GetFileName(Directory.GetFiles(release.Processes.PathOf("backups"), "*.backup").Single());
        await release.InstallAsync($"{Values},task.args={{backup,status,/var/lib/sampan-backups/{file}}}");
        Assert.Matches("checksum.*correct", release.Kubelet.OutputOf("sampan-task"));

        await release.LoseVolumesAsync(0, 1);
        await release.InstallAsync(
            $"{Values},task.member=sampan-2,task.args={{recover,/var/lib/sampan/data,--give-up-others}}");
        await release.ApplyAsync(_chart, Values);
        foreach (var (pod, ready) in new[] { ("sampan-0", "sampan-0 sampan-2"), ("sampan-1", ChartRelease.All) })
        {
            await release.ExecAsync($"sampan member add {pod} --peer-urls https://{pod}.{ChartNode.Domain}:2380");
            await release.UntilAsync($"{pod} is ready", () => release.Kubelet.Ready == ready);
        }

        await HasDataAsync(release);
        foreach (var source in new[] { file, "-" })
        {
            await LoseEverythingAsync(release, 0, 1, 2);
            await release.InstallAsync($"{Values},restore={source}");
            await release.KubectlAsync("delete pod sampan-1");
            await release.UntilLoggedAsync("sampan-1", "Nothing was restored");
            await HasDataAsync(release);
        }
    });

    // With an empty value, the previous chart passes no flag.
    private static Task UpgradeAndRollBackAsync(string defaults) => ChartRelease.RunAsync(async release =>
    {
        var previous = await ExtractChartAsync(release, ChartNode.Previous);
        await release.ApplyAsync(previous, $"{Values},settings.defaults={defaults}", "--wait");
        await WriteDataAsync(release);
        var load = await ChartLoad.StartAsync(release);
        await AssertRunsAsync(ChartNode.Previous, defaults);

        var refusal = await release.HelmAsync("upgrade", "sampan", _chart, $"--set={Values},settings.defaults=0.4");
        Assert.Matches("settings has 'defaults'", refusal.Said);
        Assert.Empty(release.Kubelet.Deletions);
        await release.ApplyAsync(_chart, "settings.defaults=", "--reuse-values", "--wait");
        await AssertReplacedAsync("0.5", string.Empty);

        var (code, said) = await release.HelmAsync("rollback", "sampan", "--wait");
        Assert.True(code == 0, said);
        await AssertReplacedAsync(ChartNode.Previous, defaults);

        await release.InstallAsync(Values);
        await AssertReplacedAsync("0.5", string.Empty);
        await load.StopAndCheckAsync();

        Task AssertReplacedAsync(string tag, string setting)
        {
            Assert.Equal(["sampan-2 beside 2", "sampan-1 beside 2", "sampan-0 beside 2"], release.Kubelet.Deletions);
            release.Kubelet.Deletions.Clear();
            return AssertRunsAsync(tag, setting);
        }

        async Task AssertRunsAsync(string tag, string setting)
        {
            var image = await release.KubectlAsync("get pod sampan-0 -o jsonpath={.spec..image}");
            Assert.Contains($":{tag}", image, StringComparison.Ordinal);
            var arguments = await release.KubectlAsync("get pod sampan-0 -o jsonpath={..args}");
            Assert.Equal(setting is not "", arguments.Contains($"--defaults={setting}", StringComparison.Ordinal));
            await load.UntilMoreAsync();
            await HasDataAsync(release);
        }
    });

    private static async Task<string> ExtractChartAsync(ChartRelease release, string commit)
    {
        const string Script = "mkdir $1; git -C \"$0\" archive $1:deploy/chart | tar -x -C $1; "
            + "sed -i \"s/^appVersion:.*/appVersion: $1/\" $1/Chart.yaml";
        var (code, said) = await release.Processes.RunAsync("sh", "-ec", Script, RepositoryRoot.Path, commit);
        Assert.True(code == 0, said);
        return release.Processes.PathOf(commit);
    }

    private static async Task RefusesWrongValuesAsync(ChartRelease release)
    {
        (string Values, string Error)[] cases =
        [
            ("replicas=5", "'replicas' not allowed"), ("members=1", "by one at a time"),
            ("tls.enabled=false", "the members use https"), ("restore=-", "the cluster exists"),
            ("restore=a", "requires backup.claim"), ("settings.initial-cluster-state=new", "sets itself"),
            ("tls.issuerRef.name=a,tls.existingSecret=b", "only one"), ("users.services.root={a}", "not root"),
            ("users.enabled=null", "missing property 'enabled'"),
            ("networkPolicy.enabled=null", "missing property 'enabled'"),
            ("backup.messages=null", "missing property 'messages'"),
            ("spreadBy=null", "missing property 'spreadBy'"),
            ("resources.limits.memory=null", "missing property 'memory'"),
            ("alarms.receivers.a.type=webhok", "type must be"),
            ("alarms.receivers.a.type=Webhook", "url must be"),
            ("alarms.receivers.a.type=dingtalk", "token is missing"),
            ("alarms.receivers.a.uri=b", "unknown setting"),
            ("networkPolicy.clients={shop}", "want object"),
            ("networkPolicy.clients[0].namespaceSelector.name=shop", "'name' not allowed"),
            ("resources.limit.memory=8Gi", "'limit' not allowed"),
            ("storage.size=10GB", "does not match"),
            ("image.pullSecrets={regcred}", "want object"),
            ("image.repository=a/sampan:1", "does not match"),
            ("backup.claim=a,restore=/var/lib/sampan-backups/b", "such as 'b'"),
            ("users.services.a={--sned=b}", "use --send"), ("task.member=sampan-0", "requires task.args"),
            ("task.member=b,task.args={a}", "such as sampan-0"), ("podPatch.spec.volumes={a}", "leave it out"),
            ("storage.size=20Gi", "enlarge its claims"), ("tls.issuerRef.name=a", "cannot update"),
            ("image.tag=0.4.9", "chart of that version"), ("settings.users-dir=a", "sets itself"),
        ];
        foreach (var (values, error) in cases)
        {
            var refusal = await release.HelmAsync("upgrade", "sampan", _chart, "--set", values, "--dry-run=server");
            Assert.Matches(error, refusal.Said);
        }
    }

    private static async Task LoseEverythingAsync(ChartRelease release, params int[] pods)
    {
        await release.LoseVolumesAsync(pods);
        await release.UntilRefusedAsync("sampan-0", "No member of the cluster answers");

        // With its default strategy, Helm 4 sometimes stops waiting for a foreground deletion, and fails.
        var (code, said) = await release.HelmAsync("uninstall", "sampan", "--wait=legacy", "--cascade=foreground");
        Assert.True(code == 0, said);
        await release.KubectlAsync("delete pvc,configmap -l app.kubernetes.io/instance=sampan");
    }

    private static async Task WriteDataAsync(ChartRelease release)
    {
        await release.ExecAsync("sampan kv put color blue");
        await release.ExecAsync("sampan topics | grep orders || sampan topics create orders");
        await release.ExecAsync($"echo parcel | {await KcatAsync(release)} -P");
        await HasDataAsync(release);
    }

    private static async Task HasDataAsync(ChartRelease release)
    {
        Assert.Matches("blue", await release.ExecAsync("sampan kv get color"));
        Assert.Matches("parcel", await release.ExecAsync($"{await KcatAsync(release)} -C -c 1"));
    }

    private static async Task<string> KcatAsync(ChartRelease release) =>
        "timeout 60 kcat -b sampan-client.default:9092 -t orders -X security.protocol=sasl_ssl "
        + "-X ssl.ca.location=/run/sampan/tls/ca.crt -X sasl.mechanism=PLAIN -X sasl.username=orders "
        + $"-X sasl.password={(await release.Node.ReadAsync("secrets", "sampan-user-orders"))["password"]}";

    private static Task<string> DefineAsync(ApiServer api, string group, string kind, string plural) =>
        api.KubectlAsync(["create", "-f", "-"], $$"""
            apiVersion: apiextensions.k8s.io/v1
            kind: CustomResourceDefinition
            metadata: {name: {{plural}}.{{group}} }
            spec:
              group: {{group}}
              scope: Namespaced
              names: {kind: {{kind}}, plural: {{plural}} }
              versions:
                - name: v1
                  served: true
                  storage: true
                  schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true} }
            """);
}
