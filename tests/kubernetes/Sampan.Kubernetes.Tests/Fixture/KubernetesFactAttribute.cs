using Sampan.TestSupport;
using Sampan.TestSupport.Levels;

namespace Sampan.Kubernetes.Tests.Fixture;

/// <summary>A test with the binaries of Kubernetes. It is skipped with a reason if they are missing.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class KubernetesFactAttribute : FactAttribute, INeedsPrograms
{
    /// <summary>Skips the test if the binaries are missing.</summary>
    public KubernetesFactAttribute() => Skip = File.Exists(PathOf("kube-apiserver"))
        ? null
        : "Kubernetes is not installed; eng/testing/peers says why";

    /// <summary>Returns the path of a binary, such as <c>kubectl</c>.</summary>
    public static string PathOf(string name) =>
        Path.Combine(RepositoryRoot.Path, "artifacts", "peers", "conda", "bin", name);
}
