using Sampan.MultiRaft.Abstractions;
using Sampan.Regions.Machine;
using Sampan.Regions.Protocol;
using Sampan.Regions.Watches;

namespace Sampan.Regions.Storage;

/// <summary>The state machine of a region, whose log is compacted when a flush has made its state durable.</summary>
internal sealed class DurableRegion : IDurableStateMachine
{
    private readonly RegionMachine _machine;

    // Guards the fields below, because other threads flush and report.
    private readonly Lock _gate = new();
    private readonly RegionLoad _load = new();
    private RegionReport _report;
    private RegionDeadlines _deadlines;
    private long _timeTicks;
    private ulong _written;
    private ulong _durable;
    private ChangeJournal? _journal;

    /// <summary>What a region finds at the start was flushed.</summary>
    public DurableRegion(RegionMachine machine)
    {
        _machine = machine;
        _written = machine.WrittenIndex;
        _durable = machine.WrittenIndex;
        (_report, _deadlines, _timeTicks) = (machine.Report, machine.Deadlines, machine.TimeTicks);
    }

    /// <summary>Is called after commands that may have stored messages.</summary>
    public Action? OnMessages { get; init; }

    /// <summary>The state, on the thread that applies commands.</summary>
    public RegionMachine Machine => _machine;

    /// <inheritdoc/>
    public ulong AppliedIndex => _machine.AppliedIndex;

    /// <inheritdoc/>
    public ulong DurableIndex
    {
        get
        {
            lock (_gate)
            {
                return _durable;
            }
        }
    }

    /// <summary>The last index whose effects are in the storage. Any thread.</summary>
    public ulong WrittenIndex
    {
        get
        {
            lock (_gate)
            {
                return _written;
            }
        }
    }

    /// <summary>The range, the version and the open move. Any thread.</summary>
    public RegionReport Report
    {
        get
        {
            lock (_gate)
            {
                return _report;
            }
        }
    }

    /// <summary>The time of the last command. Any thread.</summary>
    public long TimeTicks
    {
        get
        {
            lock (_gate)
            {
                return _timeTicks;
            }
        }
    }

    /// <summary>What needs a command after some time. Any thread.</summary>
    public RegionDeadlines Deadlines
    {
        get
        {
            lock (_gate)
            {
                return _deadlines;
            }
        }
    }

    /// <summary>The key of a recent write, if the keys of writes ascend; otherwise null. Any thread.</summary>
    public byte[]? AscendingKey
    {
        get
        {
            lock (_gate)
            {
                return _load.AscendingKey;
            }
        }
    }

    /// <summary>The changes for watches; null if the region has none. Any thread.</summary>
    public ChangeJournal? Journal
    {
        get
        {
            lock (_gate)
            {
                return _journal;
            }
        }
    }

    /// <summary>Returns the journal, which begins with the next call of <see cref="Apply"/>. Any thread.</summary>
    public ChangeJournal EnsureJournal(Func<ulong> drawId)
    {
        lock (_gate)
        {
            return _journal ??= new ChangeJournal(drawId());
        }
    }

    /// <summary>Ends the journal. The next poll begins another one, in which all keys are stale. Any thread.</summary>
    public void EndJournal()
    {
        lock (_gate)
        {
            _journal = null;
        }
    }

    /// <summary>Returns the requests since the previous call. Any thread.</summary>
    public RegionLoad.Measured TakeLoad()
    {
        lock (_gate)
        {
            return _load.Take();
        }
    }

    /// <summary>A flush that began when this was <see cref="WrittenIndex"/> has ended. Any thread.</summary>
    public void Flushed(ulong written)
    {
        lock (_gate)
        {
            _durable = written;
        }
    }

    /// <inheritdoc/>
    public int Apply(ApplyContext context, ReadOnlySpan<Command> commands)
    {
        var stored = _deadlines.StoredMessages;
        var journal = Journal;
        _machine.Changed.IsOn = journal is not null;
        var applied = _machine.Apply(context, commands);
        lock (_gate)
        {
            _load.AddWrites(commands);
            if (_machine.Report.Version != _report.Version)
            {
                _load.RangeChanged();
            }

            _written = _machine.WrittenIndex;
            (_report, _deadlines, _timeTicks) = (_machine.Report, _machine.Deadlines, _machine.TimeTicks);
        }

        // A poll that this wakes must find the new range.
        if (_machine.Changed.Take() is { } changes)
        {
            journal?.Add(changes);
        }

        if (_deadlines.StoredMessages != stored)
        {
            OnMessages?.Invoke();
        }

        return applied;
    }

    /// <inheritdoc/>
    public void Read(ReadContext context, ReadOnlyMemory<byte> query)
    {
        _machine.Read(context, query);
        lock (_gate)
        {
            _load.AddRead(query);
        }
    }

    /// <inheritdoc/>
    public ISnapshotWriter BeginSnapshot() => _machine.BeginSnapshot();

    /// <inheritdoc/>
    public void Install(ISnapshotSource snapshot)
    {
        _machine.Install(snapshot);

        // The snapshot skips commands.
        EndJournal();
        lock (_gate)
        {
            _written = _machine.WrittenIndex;
            (_report, _deadlines, _timeTicks) = (_machine.Report, _machine.Deadlines, _machine.TimeTicks);
        }
    }

    /// <inheritdoc cref="RegionMachine.Close"/>
    public void Close() => _machine.Close();
}
