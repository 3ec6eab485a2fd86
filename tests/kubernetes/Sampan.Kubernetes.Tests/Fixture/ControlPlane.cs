using System.Security.Cryptography;
using Sampan.TestSupport.Network;

namespace Sampan.Kubernetes.Tests.Fixture;

/// <summary>The real control plane of Kubernetes on three members. No kubelet runs.</summary>
internal sealed class ControlPlane : IDisposable
{
    private readonly List<ApiServer> _servers = [];

    private ControlPlane(Processes processes, TlsStore store)
    {
        (Processes, Store) = (processes, store);
        using var authority = new TestAuthority("kubernetes");
        authority.Save(processes.PathOf("api"), "kube-apiserver");
        using var signer = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        File.WriteAllText(processes.PathOf("api", "accounts.key"), signer.ExportECPrivateKeyPem());
        File.WriteAllText(processes.PathOf("api", "tokens.csv"), $"{ApiServer.AdminToken},admin,1,system:masters\n");
    }

    /// <summary>All processes. A test also starts its own processes here, and waits here.</summary>
    public Processes Processes { get; }

    /// <summary>The members.</summary>
    public TlsStore Store { get; }

    /// <summary>Starts only the members.</summary>
    public static async Task<ControlPlane> StartAsync()
    {
        var processes = new Processes();
        ControlPlane? plane = null;
        try
        {
            return plane = new ControlPlane(processes, await TlsStore.StartAsync(processes));
        }
        finally
        {
            if (plane is null)
            {
                processes.Dispose();
            }
        }
    }

    /// <summary>Starts another API server with additional flags, and waits until it is ready.</summary>
    public async Task<ApiServer> StartApiServerAsync(params string[] flags)
    {
        var server = new ApiServer(
            Processes,
            $"apiserver{_servers.Count}",
        [
            // Kubernetes refuses a loopback address as the endpoint of its own service, so no reconciler runs.
            "--bind-address=127.0.0.1", "--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none",
            $"--etcd-servers={Store.Endpoints}", $"--etcd-cafile={Store.AuthorityPath}",
            $"--etcd-certfile={Store.CertificatePath}", $"--etcd-keyfile={Store.KeyPath}",
            "--tls-cert-file=api/certificate.pem", "--tls-private-key-file=api/key.pem",
            "--token-auth-file=api/tokens.csv", "--authorization-mode=Node,RBAC",
            "--service-account-issuer=https://kubernetes.default.svc.cluster.local",
            "--service-account-key-file=api/accounts.key", "--service-account-signing-key-file=api/accounts.key",
            "--service-cluster-ip-range=10.96.0.0/12", .. flags,
        ]);
        _servers.Add(server);
        await server.StartAsync();
        return server;
    }

    /// <summary>
    /// Starts the scheduler, and the controller manager with additional flags. Waits until pods can be created in the
    /// namespace <c>default</c>. A node stays ready without heartbeats.
    /// </summary>
    public Task StartControllersAsync(ApiServer server, params string[] flags)
    {
        // With leader election, both would exit whenever a test interrupts the API server for ten seconds.
        string[] common =
        [
            $"--kubeconfig={server.KubeconfigPath}", "--bind-address=127.0.0.1", "--secure-port=0",
            "--leader-elect=false", "--kube-api-qps=200", "--kube-api-burst=400",
        ];
        Processes.Start("scheduler", Processes.Command(KubernetesFactAttribute.PathOf("kube-scheduler"), common));
        Processes.Start("controllers", Processes.Command(
            KubernetesFactAttribute.PathOf("kube-controller-manager"),
        [
            .. common, "--service-account-private-key-file=api/accounts.key", "--root-ca-file=api/authority.pem",
            $"--flex-volume-plugin-dir={Processes.PathOf("flex")}", "--node-monitor-grace-period=1h", .. flags,
        ]));
        return Processes.UntilAsync("the default service account exists", async () =>
            await server.GetAsync("/api/v1/namespaces/default/serviceaccounts") is var list
            && list["items"]?.AsArray().Count > 0);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _servers.ForEach(server => server.Dispose());
        Processes.Dispose();
    }
}
