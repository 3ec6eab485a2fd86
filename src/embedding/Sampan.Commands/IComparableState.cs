namespace Sampan;

/// <summary>
/// A state on disk whose replicas are compared from time to time. A replica that differs from the majority stops
/// serving, and gets the state of the leader.
/// </summary>
public interface IComparableState : IDurableState
{
    /// <summary>
    /// Freezes the committed data, as <see cref="IDurableState.BeginCheckpoint"/> does, and returns a function that
    /// computes its hash under the same rules. Equal data must give equal bytes, so hash the rows or keys in a fixed
    /// order, and not the files. Leave out the records of Sampan. An exception only skips this comparison.
    /// </summary>
    Func<CancellationToken, byte[]> BeginDigest();
}
