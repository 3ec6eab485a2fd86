using Sampan.Composition;

namespace Sampan.Guarding;

/// <summary>
/// Watches whether the states still fit into memory, together with their JSON. A state that outgrew the memory would do
/// so again at each start, so the store refuses commands before that. One job runs it.
/// </summary>
internal sealed class StateMemory(IHeap heap, TimeProvider time, Action<string> warn)
{
    private const double WarningShare = 0.6;
    private const double RefusalShare = 0.8;

    // With less JSON than this part of the memory, something else fills it, and a refusal would not help.
    private const int RelevantShare = 20;

    // Small commands can create many objects, so the states are measured whenever the heap grows by this part.
    private const int StepShare = 20;

    // A snapshot needs the JSON, and a table of the visited objects.
    private const double SnapshotFactor = 1.5;

    private static readonly TimeSpan _collectionPause = TimeSpan.FromSeconds(1), _peakMemory = TimeSpan.FromMinutes(5);

    private (long StateBytes, long CommandBytes, long HeapBytes) _measured;
    private (long Bytes, long Timestamp) _peak;
    private long _collectedAt;
    private volatile string? _warning;
    private volatile string? _refusal;

    /// <summary>Whether so much memory is used that the job must run often.</summary>
    public bool IsRelevant { get; private set; }

    /// <summary>Whether the last update has asked for the current sizes of the states.</summary>
    public bool NeedsSizes { get; private set; }

    /// <summary>Why the operator should add memory; null if it suffices.</summary>
    public string? Warning => _warning;

    /// <summary>Why commands are refused; null if they are not.</summary>
    public string? Refusal => _refusal;

    /// <summary>Judges the memory, given the sizes of all states and of the largest one, and of all commands.</summary>
    public void Update(long stateBytes, long largestBytes, long commandBytes)
    {
        var (limit, used, kept) = heap.Read();
        _measured = stateBytes == _measured.StateBytes ? _measured : (stateBytes, commandBytes, Math.Min(used, kept));

        NeedsSizes = used > Math.Max(limit / 4, _peak.Bytes + (limit / StepShare));
        if (NeedsSizes || (used < _peak.Bytes && time.GetElapsedTime(_peak.Timestamp) > _peakMemory))
        {
            _peak = (used, time.GetTimestamp());
        }

        // The JSON is measured only from time to time. Both the commands and the heap limit its growth since then.
        var growth = Math.Clamp(
            (used - _measured.HeapBytes) / 2, 0, 2 * Math.Max(commandBytes - _measured.CommandBytes, 0));
        var reserve = (long)(SnapshotFactor * (largestBytes + growth));
        var isLarge = stateBytes + growth >= limit / RelevantShare;
        IsRelevant = isLarge || used > limit / 4;
        var threshold = limit * (_warning is null ? WarningShare : RefusalShare);
        var isStale = used + reserve >= threshold && Math.Abs(used - kept) > limit / RelevantShare;

        // A collection during a check also counts its JSON, and no other one follows while commands are refused.
        if (isLarge && (isStale || _refusal is not null)
            && time.GetElapsedTime(_collectedAt) > (isStale ? _collectionPause : 5 * _collectionPause))
        {
            _collectedAt = time.GetTimestamp();
            heap.Collect();
        }

        var needed = isLarge ? Math.Min(used, kept) + reserve : 0;
        var usage = $"The states need about {needed >> 20} of {limit >> 20} MiB, including the memory for a snapshot.";
        var warning = needed < limit * WarningShare ? null
            : $"{usage} Give the process more memory, or delete data. Commands are refused from {RefusalShare:0%} on.";
        var refusal = needed < limit * RefusalShare ? null
            : $"{usage} Commands are refused, so that the store can still start. Restart it with more memory.";
        if ((refusal is not null && _refusal is null) || (warning is not null && _warning is null))
        {
            warn(refusal ?? warning ?? usage);
        }

        (_warning, _refusal) = (warning, refusal);
    }
}
