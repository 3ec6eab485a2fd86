using Sampan.Kubernetes.Tests.Fixture;
using Sampan.TestSupport;
using Sampan.TestSupport.Network;
using Sampan.TestSupport.Processes;

namespace Sampan.Kubernetes.Tests.Store;

/// <summary>
/// kubeadm checks its external etcd before it creates a cluster. Its other checks open ports and resolve names, so it
/// runs in a network namespace that contains only the member.
/// </summary>
public sealed class KubeadmTests
{
    [KubernetesFact("namespaces")]
    public async Task KubeadmAcceptsSampanAsItsExternalEtcd()
    {
        using var processes = new Processes();
        using var authority = new TestAuthority("etcd-ca");
        authority.Save(processes.Folder, "member");
        var member = processes.Start("member", processes.Command(
            "unshare", "--map-root-user", "--net", "sh", "-c", "ip link set lo up && exec \"$@\"", "sh",
            TestedProgram.Path, "server", "--data-dir=data", "--listen-client-urls=https://127.0.0.1:2379",
            "--cert-file=certificate.pem", "--key-file=key.pem", "--trusted-ca-file=authority.pem",
            "--client-cert-auth=true"));
        await member.LineAsync("ready to serve client requests");
        await File.WriteAllTextAsync(processes.PathOf("kubeadm.yaml"), ConfigurationOf(processes));

        // This machine is no node, so other checks fail. kubeadm then prints each failed check as a warning.
        var (code, said) = await processes.RunAsync(
            "nsenter", $"--target={member.Id}", "--user", "--preserve-credentials", "--net",
            "env", $"KUBEADM_INIT_DRYRUN_DIR={processes.PathOf("dry-run")}", KubernetesFactAttribute.PathOf("kubeadm"),
            "init", "phase", "preflight", "--config=kubeadm.yaml", "--dry-run", "--ignore-preflight-errors=all", "-v1");
        Assert.True(code == 0, said);
        Assert.Contains("validating the external etcd version", said, StringComparison.Ordinal);
        Assert.DoesNotContain("ExternalEtcd", said, StringComparison.Ordinal);
    }

    private static string ConfigurationOf(Processes processes)
    {
        (string Template, string Value)[] changes =
        [
            ("10.0.0.1", "127.0.0.1"), ("10.0.0.2", "127.0.0.1"), ("10.0.0.3", "127.0.0.1"),
            ("/etc/kubernetes/pki/etcd/ca.crt", processes.PathOf("authority.pem")),
            ("/etc/kubernetes/pki/apiserver-etcd-client.crt", processes.PathOf("certificate.pem")),
            ("/etc/kubernetes/pki/apiserver-etcd-client.key", processes.PathOf("key.pem")),
        ];
        var cluster = changes.Aggregate(
            File.ReadAllText(Path.Combine(RepositoryRoot.Path, "deploy", "kubeadm.yaml")),
            (text, change) => text.Replace(change.Template, change.Value, StringComparison.Ordinal));

        // kubeadm refuses a loopback address for the API server. It only validates this one, which is for examples.
        return cluster + $$"""
            ---
            apiVersion: kubeadm.k8s.io/v1beta4
            kind: InitConfiguration
            localAPIEndpoint: {advertiseAddress: 192.0.2.1}
            nodeRegistration: {name: localhost, criSocket: "unix://{{processes.PathOf("none.sock")}}"}
            """;
    }
}
