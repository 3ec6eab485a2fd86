using System.Text.Json;
using Sampan.Kubernetes.Pods.Api;

namespace Sampan.Kubernetes.Members;

/// <summary>The pod of a member.</summary>
/// <param name="Name">Its name, which is that of the member.</param>
/// <param name="Uid">Its ID; empty if the pod does not exist or is being deleted.</param>
/// <param name="IsOutdated">Whether it was created from an earlier template.</param>
/// <param name="IsStarted">Whether the server runs, and has passed its startup probe.</param>
/// <param name="IsReady">Whether it passes its readiness probe.</param>
internal sealed record MemberPod(string Name, string Uid, bool IsOutdated, bool IsStarted, bool IsReady)
{
    private static readonly (string Volume, string Code)[] _fileProblems =
        [("tls", "certificate_unusable"), ("alarms", "receivers_unusable")];

    /// <summary>Its IP address.</summary>
    public string Address { get; init; } = string.Empty;

    /// <summary>The codes of problems that end with this pod, because the template mounts another secret.</summary>
    public IReadOnlyList<string> Cured { get; init; } = [];

    /// <summary>Reads a pod of a StatefulSet. The pod can be missing.</summary>
    public static MemberPod Of(string name, JsonElement pod, JsonElement set)
    {
        var template = set.At("spec").At("template");
        var (metadata, status) = (pod.At("metadata"), pod.At("status"));
        var uid = metadata.Has("deletionTimestamp") ? string.Empty : metadata.Text("uid");
        var own = metadata.At("labels").Text("controller-revision-hash");
        return uid.Length == 0 ? new(name, uid, IsOutdated: false, IsStarted: false, IsReady: false) : new(
            name,
            uid,
            IsOutdated: !string.Equals(own, set.At("status").Text("updateRevision"), StringComparison.Ordinal),
            IsStarted: status.Items("containerStatuses")
                .Any(one => one.Text("name") is "sampan" && one.IsTrue("started")),
            IsReady: status.Items("conditions").Any(one => one.Text("type") is "Ready" && one.Text("status") is "True"))
        {
            Address = status.Text("podIP"),
            Cured =
            [
                .. _fileProblems.Where(one =>
                        !SecretOf(pod, one.Volume).Equals(SecretOf(template, one.Volume), StringComparison.Ordinal))
                    .Select(one => one.Code),
            ],
        };
    }

    private static string SecretOf(JsonElement pod, string volume) => pod.At("spec").Items("volumes")
        .FirstOrDefault(one => volume.Equals(one.Text("name"), StringComparison.Ordinal))
        .At("secret").Text("secretName");
}
