namespace Sampan.MultiRaft.Abstractions;

/// <summary>An answer that knows which of its parts are in memory, and can read the others at the same time.</summary>
internal interface IDividedAnswer : IAnswer
{
    /// <summary>
    /// Reads what is in memory, and returns the next calls that wait for the disk. They can run on different threads,
    /// and must end before this method is called again. If there are none, <see cref="IAnswer.ReadAnswer"/> does not
    /// wait. Returns null if this answer cannot be divided.
    /// </summary>
    IReadOnlyList<Action>? PlanReads(int readsMax);
}
