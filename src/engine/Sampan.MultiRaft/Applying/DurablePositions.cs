using Sampan.Model;

namespace Sampan.MultiRaft.Applying;

/// <summary>
/// Positions to which the log can be compacted when an <see cref="Abstractions.IDurableStateMachine"/> has made them
/// durable. Term, time and configuration are known only when a position is the last applied one, so it is noted then.
/// Only the first and the last one are kept: the first is reached even if the state machine always lags, and the last
/// one is near the durable index if that rises rarely and far. Apply worker only.
/// </summary>
internal sealed class DurablePositions
{
    private SnapshotMeta? _first;
    private SnapshotMeta? _last;
    private bool _areFinal;

    /// <summary>Whether there are none.</summary>
    public bool IsEmpty => _first is null;

    /// <summary>Notes the position of the last applied entry.</summary>
    public void Add(SnapshotMeta position)
    {
        _first ??= position;
        (_last, _areFinal) = (position, false);
    }

    /// <summary>
    /// Notes one or two positions at the end of a quiet log, if there are no others. Both become snapshots, because a
    /// log is compacted only to the older one (I-30).
    /// </summary>
    public void AddFinal(SnapshotMeta[] positions) =>
        (_first, _last, _areFinal) = (positions[0], positions[^1], true);

    /// <summary>Whether a position is the last one of a quiet log.</summary>
    public bool IsFinal(SnapshotMeta position) => _areFinal && ReferenceEquals(position, _last);

    /// <summary>Returns the next snapshot at or below the durable index; null if there is none.</summary>
    public SnapshotMeta? Reached(ulong durableIndex) =>
        !_areFinal && _last?.Last.Index <= durableIndex ? _last
        : _first?.Last.Index <= durableIndex ? _first
        : null;

    /// <summary>Forgets all positions up to this index, because a snapshot at it is recorded or will be.</summary>
    public void RemoveTo(ulong index)
    {
        _last = _last?.Last.Index > index ? _last : null;
        _first = _first?.Last.Index > index ? _first : _last;
    }
}
