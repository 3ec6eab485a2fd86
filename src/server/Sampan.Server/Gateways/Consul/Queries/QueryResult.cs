namespace Sampan.Server.Gateways.Consul.Queries;

/// <summary>The result of a query that can wait for a change.</summary>
/// <param name="Response">The response.</param>
/// <param name="Revision">The revision at which the keys were read.</param>
/// <param name="LastChange">The newest revision that has changed one of them.</param>
/// <param name="Ranges">The keys on which the result depends.</param>
internal sealed record QueryResult(
    ConsulResponse Response, long Revision, long LastChange, IReadOnlyList<EtcdRange> Ranges)
{
    /// <summary>
    /// Whether no key can be missing that existed before. Then <see cref="LastChange"/> shows all changes, and
    /// otherwise not the deletions.
    /// </summary>
    public bool IsComplete { get; init; }
}
