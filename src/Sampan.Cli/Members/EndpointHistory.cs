namespace Sampan.Cli.Members;

/// <summary>The cluster to which an endpoint believes that it belongs.</summary>
/// <param name="Endpoint">The endpoint.</param>
/// <param name="Cluster">The ID of its cluster.</param>
/// <param name="Member">The ID of its member.</param>
/// <param name="Process">Identifies its process; null if it does not tell.</param>
/// <param name="Members">The members that it has listed after a linearizable read; null if that read failed.</param>
internal sealed record EndpointHistory(string Endpoint, ulong Cluster, ulong Member, string? Process, ulong[]? Members)
{
    /// <summary>Returns why two of these endpoints have separate histories; null if nothing shows that.</summary>
    public static string? FindSplit(IReadOnlyList<EndpointHistory> endpoints) => (
        from first in endpoints
        from second in endpoints
        let proof = first.Compare(second)
        where proof is not null
        select $"The endpoints {first.Endpoint} and {second.Endpoint} have two separate histories: {proof}. A write "
            + "through one of them does not reach the other. Stop the one that is a copy, has lost its data, or was "
            + "excluded by a recovery.").FirstOrDefault();

    // A member that has lost its disk computes the same cluster ID again, and a recovery keeps it.
    private string? Compare(EndpointHistory other) => (this, other) switch
    {
        _ when Cluster != other.Cluster => "their cluster IDs differ",
        ({ Process: { } own }, { Process: { } others })
            when Member == other.Member && !string.Equals(own, others, StringComparison.Ordinal) =>
            "two processes run as the same member",
        ({ Members: { } members }, { Members: not null }) when !members.Contains(other.Member) =>
            "both serve clients, but the second one is no member of the first one's cluster",
        _ => null,
    };
}
