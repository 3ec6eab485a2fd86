using Sampan.MultiRaft.Abstractions;

namespace Sampan.Store;

/// <summary>Observes what a store reads from its log and writes to it.</summary>
public interface ILogTap
{
    /// <summary>
    /// Called after the log was opened. The store uses the returned log instead of <paramref name="log"/>.
    /// </summary>
    ILogStorage Attach(ILogStorage log, RecoveredStore recovered);
}
