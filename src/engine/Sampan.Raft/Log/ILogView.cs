using Sampan.Model;

namespace Sampan.Raft.Log;

/// <summary>
/// The part of a group's log that is in memory. The host implements it. It must contain an entry from the time that the
/// entry is handed out in a <see cref="PersistTask"/> until that task is reported durable.
/// </summary>
internal interface ILogView
{
    /// <summary>
    /// Appends to <paramref name="into"/> the entries from the first index of <paramref name="range"/> on, as far as
    /// they are in memory without a gap and until their sizes exceed <paramref name="bytesMax"/> (the first is taken
    /// whatever its size), and returns how many. 0 if the first one is not in memory.
    /// </summary>
    int Read(IndexRange range, long bytesMax, List<Entry> into);
}
