using Sampan.TestSupport;
using Sampan.TestSupport.Levels;

namespace Sampan.Kubernetes.Tests.Fixture;

/// <summary>A test with the binaries of Kubernetes. It is skipped with a reason if they are missing.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class KubernetesFactAttribute : FactAttribute, INeedsPrograms
{
    private static readonly string _peers = Path.Combine(RepositoryRoot.Path, "artifacts", "peers");

    /// <summary>Also skips the test if <c>eng/testing/peers</c> has reported one of these as missing.</summary>
    public KubernetesFactAttribute(params string[] others) => Skip = File.Exists(PathOf("kube-apiserver"))
        ? others.Select(name => Path.Combine(_peers, $"{name}.skip")).Where(File.Exists).Select(File.ReadAllText)
            .FirstOrDefault()
        : "Kubernetes is not installed; eng/testing/peers says why";

    /// <summary>Returns the path of a binary, such as <c>kubectl</c>.</summary>
    public static string PathOf(string name) => Path.Combine(_peers, "conda", "bin", name);
}
