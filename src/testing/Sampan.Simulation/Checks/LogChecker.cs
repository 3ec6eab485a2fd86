using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Raft;

namespace Sampan.Simulation.Checks;

/// <summary>Checks what is written to a replica's log.</summary>
internal sealed class LogChecker
{
    private readonly GroupHistory _history;

    /// <summary>The checker of a group.</summary>
    public LogChecker(GroupHistory history) => _history = history;

    /// <summary>
    /// Checks a snapshot or compaction marker. The log must stay usable if one of two snapshots is damaged.
    /// </summary>
    public void Marked(ReplicaTrack track, StoreRecord mark)
    {
        var image = track.Image;

        // A start repeats the marker of an intact snapshot, even if it cannot install it for a damaged attached file.
        if (mark.Snapshot is { } taken && track.Core is { } core && taken.Last.Index > core.AppliedIndex
            && taken.Last.Index != image.RepeatedMarkerIndex)
        {
            _history.Fail("I-09", $"{track} took {taken}, and has applied {core.AppliedIndex}");
        }

        if (image.Base.Index > (image.NewestMarker?.Last.Index ?? 0))
        {
            _history.Fail("I-09", $"{track} has a log from {image.Base}; its newest snapshot is {image.NewestMarker}");
        }

        if (image.OlderMarker is { } older && image.Base.Index > older.Last.Index)
        {
            _history.Fail(
                "I-30", $"{track} compacted its log to {image.Base}; the older of its two snapshots is {older}");
        }
    }

    /// <summary>Checks a write before it becomes durable, against the modeled log.</summary>
    public void Writing(ReplicaTrack track, ReplicaImage image, PersistTask task)
    {
        if (task.HardState is { } state)
        {
            WritingState(track, image.HardState, state);
        }

        var last = image.Last;
        if (task.Snapshot is { } snapshot && !task.KeepsLog)
        {
            Overwriting(track, image, snapshot.Last.Index + 1);
            if (_history.TryGetCommitted(snapshot.Last.Index, out var committed) && committed > 0
                && committed != snapshot.Last.Term)
            {
                _history.Fail("I-02", $"{track} installs {snapshot}; another entry is committed there");
            }

            last = snapshot.Last;
        }

        if (task.Entries.Count > 0)
        {
            WritingEntries(track, image, task, last);
        }
    }

    /// <summary>Checks entries that recovery read behind <paramref name="before"/>.</summary>
    public void Read(ReplicaTrack track, LogId before, IReadOnlyList<Entry> entries)
    {
        var previous = before;
        foreach (var entry in entries)
        {
            Entered(track, entry, previous.Term);
            previous = entry.Id;
        }
    }

    /// <summary>
    /// Checks a recovered replica: it starts with the state on its disk. Only the commit index may be higher, if the
    /// disk proves it. Without disk damage, there is a usable state from which the log continues.
    /// </summary>
    public void Started(ReplicaTrack track, RaftReplica core, bool isDamaged)
    {
        var (image, status) = (track.Image, core.Status);
        if (!isDamaged && status.AppliedIndex < image.Base.Index)
        {
            _history.Fail(
                "I-31", $"{track} begins with a state of index {status.AppliedIndex} and a log from {image.Base}, "
                + "though nothing but the newer of two snapshots was ever damaged");
        }

        var (held, begun) = (image.HardState, status.HardState);
        if (begun.Term != Math.Max(held.Term, image.Last.Term) || (begun.Term == held.Term && begun.Vote != held.Vote)
            || begun.Commit < Math.Max(held.Commit, image.Base.Index))
        {
            _history.Fail("I-20", $"{track} begins with {begun}; its disk holds {held} and a log from {image.Base}");
        }

        var isSame = status.FirstIndex == image.Base.Index + 1 && status.LastIndex == image.Last.Index
            && status.DurableIndex == image.Last.Index;
        for (var index = status.FirstIndex; isSame && index <= status.LastIndex; index++)
        {
            isSame = core.TryGetTerm(index, out var term) && image.TryGet(index, out var entry) && entry.Term == term;
        }

        if (!isSame)
        {
            _history.Fail(
                "I-27", $"{track} begins with a log of {status.FirstIndex} to {status.LastIndex}, durable to "
                + $"{status.DurableIndex}; its disk holds {image.Base} to {image.Last}, or other terms");
        }
    }

    /// <summary>
    /// Checks a truncation since the last check: another entry must be at that index now. If the old entry was durable,
    /// the disk model knows its term.
    /// </summary>
    public void Truncated(ReplicaTrack track, RaftReplica core, ulong index)
    {
        if (track.Seen?.DurableIndex >= index && track.Image.TryGet(index, out var former)
            && core.TryGetTerm(index, out var term) && term == former.Term)
        {
            _history.Fail("I-23", $"{track} cut its log at {index}, and the same entry of term {term} stands there");
        }
    }

    private void WritingState(ReplicaTrack track, HardState former, HardState state)
    {
        if (state.Term < former.Term || state.Commit < former.Commit)
        {
            _history.Fail("I-20", $"{track} writes {state} over {former}");
        }

        var vote = _history.VoteOf(state.Term, track.Replica);
        if (vote != ReplicaId.None && vote != state.Vote)
        {
            _history.Fail("I-20", $"{track} votes for {state.Vote} in term {state.Term}; it had voted for {vote}");
        }
    }

    private void WritingEntries(ReplicaTrack track, ReplicaImage image, PersistTask task, LogId last)
    {
        var first = task.Entries[0];
        var before = first.Index == last.Index + 1 ? last.Term
            : image.TryGet(first.Index - 1, out var held) ? held.Term
            : first.Index - 1 == image.Base.Index ? image.Base.Term
            : 0;
        if (first.Index <= image.Last.Index && task.Snapshot is null)
        {
            Overwriting(track, image, first.Index, task.Entries);
        }

        var term = task.HardState?.Term ?? image.HardState.Term;
        foreach (var entry in task.Entries)
        {
            if (entry.Term > term || (before > 0 && entry.Term < before))
            {
                _history.Fail("I-10", $"{track} writes {entry} behind term {before}, in term {term}");
            }

            Entered(track, entry, before);
            before = entry.Term;
        }
    }

    private void Overwriting(ReplicaTrack track, ReplicaImage image, ulong first, List<Entry>? entries = null)
    {
        for (var index = Math.Max(first, image.Base.Index + 1); index <= image.Last.Index; index++)
        {
            if (!image.TryGet(index, out var held) || !_history.TryGetCommitted(index, out var committed))
            {
                continue;
            }

            var at = (long)(index - first);
            var isKept = entries is not null && at < entries.Count && entries[(int)at].Term == held.Term;
            if (committed == held.Term && !isKept)
            {
                _history.Fail("I-21", $"{track} loses the entry {held.Term}/{index}, which is committed");
            }
        }
    }

    private void Entered(ReplicaTrack track, Entry entry, ulong before)
    {
        if (!_history.Leaders.ContainsKey(entry.Term))
        {
            _history.Fail("I-08", $"{track} has {entry}, and no replica led term {entry.Term}");
        }

        if (_history.TryGetEntry(entry.Id, out var known))
        {
            var knownBefore = _history.TermBefore(entry.Id);
            if (known != LoggedEntry.Of(entry) || (knownBefore != before && knownBefore != 0 && before != 0))
            {
                _history.Fail(
                    "I-03",
                    $"{track} wrote {entry}, which differs from another replica's entry of that place (behind an entry "
                    + $"of term {before}, there {knownBefore})");
            }
        }

        _history.Add(entry, before);
    }
}
