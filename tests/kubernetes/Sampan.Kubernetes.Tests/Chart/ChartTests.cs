using Sampan.Kubernetes.Pods.Api;
using Sampan.Kubernetes.Tests.Fixture;
using Sampan.TestSupport;
using Sampan.TestSupport.Processes;

namespace Sampan.Kubernetes.Tests.Chart;

/// <summary>The real helm installs the chart into a real API server, and members run from the stored pods.</summary>
[Trait("Level", "Nightly"), Trait("Part", "chart")]
public sealed class ChartTests
{
    [KubernetesFact("helm", "namespaces", "kcat", "curl")]
    public async Task TheChartInstallsUpgradesAndRestoresAClusterAndNeverFoundsASecondOne()
    {
        using var plane = await ControlPlane.StartAsync();
        var api = await plane.StartApiServerAsync();
        var node = new ChartNode(plane.Processes, api);
        await node.StartAsync();
        var scenarios = new Scenarios(plane.Processes, api, node);
        await scenarios.PrepareAsync();
        await scenarios.AllPartsWorkAfterOneCommandAsync();
        await scenarios.AMemberWithoutItsVolumeWaitsForItsReplacementAsync();
        await scenarios.WrongValuesAreRefusedAsync();
        await scenarios.AnUpgradeKeepsDataAndSecretsAsync();
        await scenarios.BackupsAreRestoredOnlyOnRequestAsync();
        await scenarios.OwnSecretsAndNoSecretsWorkTooAsync();
    }

    private sealed class Scenarios(Processes processes, ApiServer api, ChartNode node)
    {
        private const string Values = "users.services.orders={--send=orders,--handle=orders},backup.claim=backups,"
            + "serviceMonitor.enabled=true,pods.enabled=true,settings.quota-backend-bytes=100000000,"
            + "alarms.receivers.on-call.type=webhook,alarms.receivers.on-call.url=http://127.0.0.1:1";

        private readonly ChartRelease _release = new(processes, api, node);

        public async Task PrepareAsync()
        {
            await api.KubectlAsync(["create", "serviceaccount", "default"]);
            await api.KubectlAsync(["label", "namespace", "default", "pod-security.kubernetes.io/enforce=restricted"]);
            await api.KubectlAsync(["create", "--dry-run=server", $"-f={RepositoryRoot.Path}/deploy/kubernetes.yaml"]);
            await DefineAsync("monitoring.coreos.com", "ServiceMonitor", "servicemonitors");
            await DefineAsync("cert-manager.io", "Certificate", "certificates");
            await api.KubectlAsync(["wait", "crd", "--all", "--for=condition=Established", "--timeout=5m"]);
            var (code, said) = await _release.HelmAsync("lint", "--strict", $"{RepositoryRoot.Path}/deploy/chart");
            Assert.True(code == 0, said);
            var pods = await processes.RunAsync(TestedProgram.Path, "pods", $"--kubeconfig={api.KubeconfigPath}");
            Assert.Equal((0, "No pod is late (0 checked).\n"), pods);
        }

        public async Task AllPartsWorkAfterOneCommandAsync()
        {
            await _release.InstallAsync(Values);
            await _release.ExecAsync("sampan kv put color blue");
            await _release.ExecAsync("sampan topics | grep orders || sampan topics create orders");
            await _release.ExecAsync($"echo parcel | {await KcatAsync()} -P");
            await HasDataAsync();
            await _release.ExecAsync("unset ETCDCTL_USER; sampan config list 2>&1 | grep 'needs a user'");
            Assert.Matches("log, on-call", processes.Output);

            // Only an instance that has logged in and holds the lock calls its API server.
            var spec = await _release.PodOfAsync("deployment/sampan-pods");
            var follow = await node.ContainerAsync(ChartNode.Client, spec, spec.Items("containers").Single());
            follow.ArgumentList.Add("--server=http://127.0.0.1:1");
            await processes.Start("follow", follow).LineAsync("Cannot list");
            processes.Kill("follow");
        }

        public async Task AMemberWithoutItsVolumeWaitsForItsReplacementAsync()
        {
            _release.LoseVolumes(2);
            Assert.Matches("has run before.*sampan member replace", await _release.RefuseAsync(2));
            await _release.ExecAsync("sampan member replace sampan-2");
            await _release.StartAsync(2);
            await _release.ReadyAsync();
        }

        public async Task WrongValuesAreRefusedAsync()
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
            ];
            foreach (var (values, error) in cases)
            {
                Assert.Matches(error, (await _release.TryInstallAsync(values, "--dry-run=server")).Said);
            }
        }

        public async Task AnUpgradeKeepsDataAndSecretsAsync()
        {
            var before = await node.ReadAsync("secrets", "sampan-tls");
            await api.KubectlAsync(["delete", "secret", "sampan-user-orders"]);
            await _release.InstallAsync($"{Values},settings.enable-ui=true", isUpgrade: true);
            Assert.Equal(before, await node.ReadAsync("secrets", "sampan-tls"));
            await _release.ExecAsync("curl -f --cacert /run/sampan/tls/ca.crt https://sampan-client.default:2379/ui/");
            await HasDataAsync();
        }

        public async Task BackupsAreRestoredOnlyOnRequestAsync()
        {
            var file = (await _release.RunJobAsync("cronjob/sampan-backup")).Split(' ')[^1].TrimEnd('.', '\n');
            await _release.ExecAsync("sampan backup save - --messages > piped.backup");
            foreach (var source in new[] { file, "-" })
            {
                await LoseEverythingAsync();
                await _release.InstallAsync($"{Values},restore={source}");
                await _release.StartAsync(1);
                await _release.ReadyAsync();
                await HasDataAsync();
            }
        }

        public async Task OwnSecretsAndNoSecretsWorkTooAsync()
        {
            // The secret that the chart has generated stands in for that of cert-manager.
            await LoseEverythingAsync();
            await api.KubectlAsync(
            [
                "create", "secret", "generic", "own", "--from-literal=root=a:b", "--from-literal=pods=c",
                $"--from-file={RepositoryRoot.Path}/deploy/alarms.json",
            ]);
            _release.Count = 1;
            await _release.InstallAsync(
                "members=1,tls.issuerRef.name=ca,users.existingSecret=own,alarms.existingSecret=own");
            await _release.ExecAsync("sampan config list --user root:a:b");
            Assert.Matches(
                $@"(?s)\*\.{ChartNode.Domain}.*secretName: sampan-tls.*client auth",
                await api.KubectlAsync(["get", "certificate/sampan", "-o", "yaml"]));

            await LoseEverythingAsync();
            await _release.InstallAsync("members=1,tls.enabled=false,users.enabled=false,queue.enabled=false");
            await _release.ExecAsync("sampan kv put color blue");
        }

        private async Task LoseEverythingAsync()
        {
            _release.LoseVolumes([.. Enumerable.Range(0, _release.Count)]);
            Assert.Matches("No member of the cluster answers", await _release.RefuseAsync(0));
            Assert.Equal(0, (await _release.HelmAsync("uninstall", "sampan")).Code);
            await api.KubectlAsync(["delete", "pvc,configmap", "-l", "app.kubernetes.io/instance=sampan"]);
        }

        private async Task HasDataAsync()
        {
            Assert.Matches("blue", await _release.ExecAsync("sampan kv get color"));
            Assert.Matches("parcel", await _release.ExecAsync($"{await KcatAsync()} -C -c 1"));
        }

        private async Task<string> KcatAsync() =>
            "timeout 60 kcat -b sampan-client.default:9092 -t orders -X security.protocol=sasl_ssl "
            + "-X ssl.ca.location=/run/sampan/tls/ca.crt -X sasl.mechanism=PLAIN -X sasl.username=orders "
            + $"-X sasl.password={(await node.ReadAsync("secrets", "sampan-user-orders"))["password"]}";

        private Task<string> DefineAsync(string group, string kind, string plural) =>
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
}
