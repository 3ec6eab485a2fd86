using Sampan.Balancing;
using Sampan.Registry;

namespace Sampan.Selection;

/// <summary>The instances that get requests, by name. The list never changes, but a newer one can replace it.</summary>
/// <param name="Instances">The instances.</param>
/// <param name="Reachable">
/// Those of them that have not refused a connection of this program recently, and are selected for a named zone.
/// </param>
/// <param name="Calls">The gRPC calls of this program to the instances.</param>
/// <param name="Replaced">Is canceled when there is a newer list.</param>
internal sealed record InstanceList(
    IReadOnlyList<KnownInstance> Instances,
    IReadOnlyList<KnownInstance> Reachable,
    ServiceCalls Calls,
    CancellationToken Replaced)
{
    /// <summary>Whether callers would use the other instances in the same way.</summary>
    public bool HasSame(IReadOnlyList<KnownInstance> others, IReadOnlyList<KnownInstance> reachable) =>
        AreSame(Instances, others)
        && ((Reachable == Instances && reachable == others) || AreSame(Reachable, reachable));

    private static bool AreSame(IReadOnlyList<KnownInstance> some, IReadOnlyList<KnownInstance> others)
    {
        var isSame = some.Count == others.Count;
        for (var index = 0; isSame && index < some.Count; index++)
        {
            isSame = AreSame(some[index], others[index]);
        }

        return isSame;
    }

    // After a change, most objects of a long list are the same. The run differs if the instance was restarted.
    private static bool AreSame(KnownInstance one, KnownInstance other) => ReferenceEquals(one, other)
        || (one.Run == other.Run && string.Equals(one.Name, other.Name, StringComparison.Ordinal)
            && one.Record.Uris.SequenceEqual(other.Record.Uris));
}
