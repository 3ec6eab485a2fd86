namespace Sampan.MultiRaft.Abstractions;

/// <summary>A replica that takes a <see cref="CommandRun"/> as one request. Any thread.</summary>
internal interface IRunProposer
{
    /// <summary>
    /// Replicates a run, and returns when all its commands are applied on this store. A follower forwards it to the
    /// leader, at most once. The outcome of a <see cref="RaftException"/> is unknown if any command may be applied.
    /// </summary>
    ValueTask ProposeAsync(CommandRun run);
}
