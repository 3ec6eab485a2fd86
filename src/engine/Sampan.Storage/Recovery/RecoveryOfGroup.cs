using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Storage.Recovery;

/// <summary>The state of a group on this store, and the planned recovery.</summary>
internal sealed record RecoveryOfGroup
{
    /// <summary>The state of the group in the log.</summary>
    public required RecoveredGroup Found { get; init; }

    /// <summary>
    /// The newest configuration, committed or not, with the index of its entry; 0 for the initial configuration.
    /// </summary>
    public required ConfigurationEntry Configuration { get; init; }

    /// <summary>The planned change.</summary>
    public required RecoveryOutcome Outcome { get; init; }

    /// <summary>
    /// Why the recovery is refused, as a sentence without a final period; empty if it is not refused.
    /// </summary>
    public required string Refusal { get; init; }

    /// <summary>How the group continues on several survivors; null if this store is the only one.</summary>
    public Succession? Succession { get; init; }

    /// <summary>The highest term that the replica on this store knows.</summary>
    public ulong Term => Found.Snapshots.Select(mark => mark.Last.Term).Append(Last.Term).Append(Found.HardState.Term)
        .Max();

    /// <summary>
    /// The position of the last entry on this store. If several stores remain, the one whose last entry has the highest
    /// term, and with equal terms the highest index, contains all entries of the others.
    /// </summary>
    public LogId Last => Found.TermRuns.Count == 0
        ? Found.Base
        : new LogId(Found.TermRuns[^1].Term, Found.LastIndex);

    /// <summary>
    /// The number of entries that may not be committed, as far as this store knows. They may have been acknowledged, so
    /// a recovery keeps them.
    /// </summary>
    public ulong UncommittedEntries => Found.LastIndex - Math.Min(Found.LastIndex, KnownCommit);

    private ulong KnownCommit
    {
        get
        {
            var commit = Math.Max(Found.HardState.Commit, Found.Base.Index);
            foreach (var snapshot in Found.Snapshots)
            {
                commit = Math.Max(commit, snapshot.Last.Index);
            }

            return commit;
        }
    }
}
