namespace Sampan.Model;

/// <summary>
/// The state that a replica must not lose. Term and vote are one atomic record, which is durable before any message
/// that depends on it is sent. The commit index is stored with them, but may be older than the actual one.
/// </summary>
public readonly record struct HardState(ulong Term, ReplicaId Vote, ulong Commit)
{
    /// <inheritdoc/>
    public override string ToString() => $"term {Term} vote {Vote} commit {Commit}";
}
