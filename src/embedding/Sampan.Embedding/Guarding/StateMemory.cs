using Sampan.Composition;

namespace Sampan.Guarding;

/// <summary>
/// Watches whether the states still fit into memory, together with their JSON. A state that outgrew the memory would do
/// so again at each start, so the store refuses commands before that. It counts only what was measured of the states:
/// the size of the heap only tells when to measure them again. One job runs it.
/// </summary>
internal sealed class StateMemory(IHeap heap, TimeProvider time, Action<string> warn)
{
    private const double WarningShare = 0.6;
    private const double RefusalShare = 0.8;

    // Small commands can create many objects, so the states are measured whenever the heap grows by this part.
    private const int StepShare = 20;

    // A snapshot needs the JSON, and a table of the visited objects.
    private const double SnapshotFactor = 1.5;

    private static readonly TimeSpan _peakMemory = TimeSpan.FromMinutes(5);

    private (long Bytes, long Timestamp) _peak;

    /// <summary>Whether so much memory is used that the job must run often.</summary>
    public bool IsRelevant { get; private set; }

    /// <summary>Why the operator should add memory; null if it suffices. Any thread.</summary>
    public string? Warning { get; private set; }

    /// <summary>Why commands are refused; null if they are not. Any thread.</summary>
    public string? Refusal { get; private set; }

    /// <summary>
    /// Judges the objects of all states, and the largest JSON. Returns whether to measure them again.
    /// </summary>
    public bool Update(long objectBytes, long largestJsonBytes)
    {
        var (limit, used) = heap.Read();
        var needed = objectBytes + (long)(SnapshotFactor * largestJsonBytes);
        var usage = $"The states need about {needed >> 20} of {limit >> 20} MiB, including the memory for a snapshot.";
        var warning = $"{usage} Give the process more memory, or delete data. Commands are refused from 80% on.";
        var refusal = $"{usage} Commands are refused, so that the store can still start. Restart it with more memory.";
        var (warns, refuses) = (needed >= limit * WarningShare, needed >= limit * RefusalShare);
        if (refuses ? Refusal is null : warns && Warning is null)
        {
            warn(refuses ? refusal : warning);
        }

        Warning = warns ? warning : null;
        Refusal = refuses ? refusal : null;
        IsRelevant = used > limit / 4;
        var hasGrown = IsRelevant && used > _peak.Bytes + (limit / StepShare);
        if (hasGrown || (used < _peak.Bytes && time.GetElapsedTime(_peak.Timestamp) > _peakMemory))
        {
            _peak = (used, time.GetTimestamp());
        }

        return hasGrown;
    }
}
