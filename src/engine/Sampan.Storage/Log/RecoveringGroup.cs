using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Storage.Log;

/// <summary>
/// The entries of a group while the log is being read. Entries after the first state block are found in order. Older
/// ones may have been in segments that no longer exist. They are found later as copied entries, or are compacted. So
/// only at the end is it known whether an entry is missing.
/// </summary>
internal sealed class RecoveringGroup
{
    private readonly List<EntryLocation> _known = [];
    private readonly SortedList<ulong, (EntryLocation Location, ulong Term)> _forwarded = [];
    private readonly SortedList<ulong, Configuration> _configurations = [];
    private readonly List<LogId> _runs = [];
    private ulong _knownFrom;

    /// <summary>Creates a group whose log ends at the last index of its state.</summary>
    public RecoveringGroup(GroupState state)
    {
        State = state;
        _knownFrom = state.Last.Index + 1;
    }

    /// <summary>The state of the group except for its entries.</summary>
    public GroupState State { get; }

    /// <summary>Adds an entry, which becomes the last one of the log.</summary>
    public void Append(LogId entry, EntryLocation location, Configuration? configuration)
    {
        TruncateFrom(entry.Index);
        Invariant.Holds(entry.Index == _knownFrom + (ulong)_known.Count, entry.Index, _knownFrom);
        _known.Add(location);
        if (_runs.Count == 0 || _runs[^1].Term != entry.Term)
        {
            _runs.Add(entry);
        }

        if (configuration is not null)
        {
            _configurations.Add(entry.Index, configuration);
        }
    }

    /// <summary>Adds the copy of an entry, which only changes its location.</summary>
    public void AddCopy(LogId entry, EntryLocation location, Configuration? configuration)
    {
        if (entry.Index >= _knownFrom)
        {
            _known[(int)(entry.Index - _knownFrom)] = location;
        }
        else
        {
            _forwarded[entry.Index] = (location, entry.Term);
        }

        if (configuration is not null)
        {
            _configurations[entry.Index] = configuration;
        }
    }

    /// <summary>Removes all entries.</summary>
    public void Reset()
    {
        TruncateFrom(0);
        _knownFrom = State.Last.Index + 1;
    }

    /// <summary>Returns the first missing index of the log; 0 if none is missing.</summary>
    public ulong FindMissing()
    {
        var last = State.Last.Index;
        var index = State.Base.Index + 1;
        while (index < _knownFrom && index <= last)
        {
            if (!_forwarded.ContainsKey(index))
            {
                return index;
            }

            index++;
        }

        return last + 1 == _knownFrom + (ulong)_known.Count ? 0 : last;
    }

    /// <summary>Fills the group's index and returns the recovered group. No entry may be missing.</summary>
    public RecoveredGroup Build(Action<EntryLocation> live)
    {
        var (first, last) = (State.Base.Index + 1, State.Last.Index);
        State.Index.Reset(first);
        var runs = new List<LogId>();
        for (var index = first; index <= last; index++)
        {
            var location = Find(index);
            State.Index.Append(location);
            live(location);
            var term = TermAt(index);
            if (runs.Count == 0 || runs[^1].Term != term)
            {
                runs.Add(new LogId(term, index));
            }
        }

        return new RecoveredGroup
        {
            Group = State.Id,
            Replica = State.Replica,
            Tombstone = State.Tombstone,
            HardState = State.HardState,
            Base = State.Base,
            TermRuns = runs,
            LastIndex = last,
            TimeTicks = State.TimeTicks,
            Bootstrap = State.Bootstrap,
            IsAdmitted = State.IsActivated,
            Configurations =
            [
                .. _configurations.Where(pair => pair.Key >= first)
                    .Select(pair => new ConfigurationEntry(pair.Key, pair.Value)),
            ],
            Snapshots = [.. State.Marks.OrderBy(mark => mark.Last.Index)],
            AreMarkersReversed = State.Marks is [var one, var next] && one.Last.Index > next.Last.Index,
        };
    }

    private void TruncateFrom(ulong index)
    {
        if (index < _knownFrom)
        {
            _known.Clear();
            _runs.Clear();
            _knownFrom = index;
            Drop(_forwarded, index);
        }
        else
        {
            var kept = (int)(index - _knownFrom);
            _known.RemoveRange(kept, _known.Count - kept);
            while (_runs.Count > 0 && _runs[^1].Index >= index)
            {
                _runs.RemoveAt(_runs.Count - 1);
            }
        }

        Drop(_configurations, index);
    }

    private static void Drop<T>(SortedList<ulong, T> list, ulong index)
    {
        while (list.Count > 0 && list.GetKeyAtIndex(list.Count - 1) >= index)
        {
            list.RemoveAt(list.Count - 1);
        }
    }

    private EntryLocation Find(ulong index) =>
        index < _knownFrom ? _forwarded[index].Location : _known[(int)(index - _knownFrom)];

    private ulong TermAt(ulong index)
    {
        if (index < _knownFrom)
        {
            return _forwarded[index].Term;
        }

        var (low, high) = (0, _runs.Count - 1);
        while (low < high)
        {
            var middle = (low + high + 1) / 2;
            if (_runs[middle].Index <= index)
            {
                low = middle;
            }
            else
            {
                high = middle - 1;
            }
        }

        return _runs[low].Term;
    }
}
