using System.Runtime.ExceptionServices;
using Sampan.Composition;
using Sampan.GroupAccess;
using Sampan.Guarding;
using Sampan.Json;
using Sampan.Machine;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Sessions;

namespace Sampan.Durability;

/// <summary>
/// The state machine of an application's <see cref="IDurableState"/>. It applies commands as
/// <see cref="CommandStateMachine{TState}"/> does, and commits them together with the sessions
/// (docs/internals/durable-states.md).
/// </summary>
internal sealed class DurableMachine<TState> : IDurableMachine, ITypedMachine<TState>
    where TState : class, new()
{
    private const long CommitBytes = 4 * 1024 * 1024;

    private static readonly TimeSpan _commitDelay = TimeSpan.FromMilliseconds(250);

    private readonly GuardedGroup _group;
    private readonly StateFolder _folder;
    private readonly StoreHost _host;
    private readonly DurableStateContext _context;
    private readonly ResultTotals _results;
    private readonly StateRecords _records;
    private readonly DurableReplay _replay;
    private OpenState _open;
    private ulong _lastCommandIndex;

    // When the oldest change behind the last commit was applied, and the size of all such commands.
    private long _changedAt;
    private long _changedBytes;

    // After a failed commit, the transaction is in an unknown state. The group stops at the end of the step.
    private ExceptionDispatchInfo? _commitFailure;

    /// <summary>Opens the state of a group, or throws what the application's code throws.</summary>
    public DurableMachine(
        CommandSet<TState> commands,
        GuardedGroup group,
        StateFolder folder,
        StoreHost host,
        DurableStateContext context)
    {
        _group = group;
        _folder = folder;
        _host = host;
        _context = context;
        Inner = new(commands, new SessionTable { TracksAddedIds = true }) { RefusesLoss = true };
        _results = new ResultTotals(commands.Json);
        _records = new StateRecords(Inner.Sessions, _results);
        var stored = group.Rules.IsRecovered ? group.File.Read() : null;
        _open = Open();
        AppliedIndex = DurableIndex;
        _replay = new DurableReplay(group, _results, stored, DurableIndex);
    }

    /// <inheritdoc/>
    public CommandStateMachine<TState> Inner { get; }

    /// <inheritdoc/>
    public ulong AppliedIndex { get; }

    /// <inheritdoc/>
    public ulong DurableIndex => _folder.DurableIndex;

    /// <inheritdoc/>
    public bool HasChanges => _records.Index > DurableIndex && !_replay.IsPending && !IsWrong;

    /// <inheritdoc/>
    public StateRefusal? Refusal => _group.Trust.Now.Refusal;

    /// <inheritdoc/>
    public bool IsClosing => _group.Trust.Facts.IsClosing;

    /// <inheritdoc/>
    public LogId Recorded => _replay.Recorded;

    /// <inheritdoc/>
    public bool IsLarge => false;

    /// <inheritdoc/>
    public string? SnapshotObjection =>
        Refusal?.Reason ?? (_replay.IsPending ? "The store is applying its log again." : null);

    private bool IsWrong => _group.Trust.Now.Trust.IsWrong;

    /// <inheritdoc/>
    public bool Inspects(ulong index, ReadOnlySpan<byte> command) => false;

    /// <inheritdoc/>
    public int Apply(ApplyContext context, ReadOnlySpan<Command> commands)
    {
        if (_records.Index == DurableIndex)
        {
            _changedAt = _host.Time.GetTimestamp();
        }

        for (var i = 0; i < commands.Length && !IsWrong; i++)
        {
            try
            {
                context.SetResult(i, Apply(commands[i]));
            }
            catch (Exception failure) when (UserCode.MayThrow(failure) && IsEarlier(commands[i]))
            {
                // Another version may have applied the command, so a serving replica can help.
                _group.Report($"The store cannot apply entry {commands[i].Position.Index}.", failure);
                _group.Trust.Raise(TrustEvent.Found, Doubts.Failed, failure.Message);
            }
        }

        MoveTo(context.LastIndex, context.TimeTicks);
        _replay.Save();
        Publish();
        return commands.Length;
    }

    /// <inheritdoc/>
    public void Read(ReadContext context, ReadOnlyMemory<byte> query) => Inner.Read(context, query);

    /// <summary>Freezes the state for a backup.</summary>
    public ISnapshotWriter BeginSnapshot() =>
        Freeze(index: 0) ?? throw new InvalidOperationException(SnapshotObjection);

    /// <inheritdoc/>
    public ISnapshotWriter? TryBeginSnapshot() => Freeze(_records.Index);

    /// <inheritdoc/>
    public void Install(ISnapshotSource snapshot)
    {
        var last = snapshot.Meta.Last;
        new CheckpointCopy(_folder, snapshot).Run();
        _open.Dispose();
        _folder.Replace();
        Inner.State = new TState();
        _open = Open();

        // A restore raises the index of a backup.
        if (CheckpointList.HasContents(snapshot) ? _records.Index == 0 : _records.Index != last.Index)
        {
            throw new InvalidDataException(
                $"The checkpoint of entry {last.Index} has the records of entry {_records.Index}. "
                + $"{typeof(TState).Name}.BeginCheckpoint must freeze all data with its records before it returns, "
                + "and Open must read it from the directory of its context.");
        }

        MoveTo(last.Index, snapshot.Meta.TimeTicks);
        Commit();
        _lastCommandIndex = last.Index;
        _replay.Installed(last);
        Publish();
    }

    /// <inheritdoc/>
    public void RunAside(Action step) => _group.RunAside(step);

    /// <inheritdoc/>
    public bool EndStep()
    {
        _commitFailure?.Throw();
        _replay.Save();
        if (HasChanges && (IsClosing || _changedBytes >= CommitBytes
            || _host.Time.GetElapsedTime(_changedAt) >= _commitDelay))
        {
            Commit();
        }

        if (IsWrong)
        {
            // The watches learn that the replica no longer serves.
            Inner.Notify();
        }

        return _group.Trust.Facts.WantsCopy && _group.Trust.Change(one => one with { WantsCopy = false }).WantsCopy;
    }

    /// <inheritdoc/>
    public void Dispose() => _open.Dispose();

    private OpenState Open()
    {
        var open = new OpenState((IDurableState)Inner.State, _group, _folder, _host);
        _folder.EnsureDirectory(_folder.StatePath);
        try
        {
            open.State.Open(_context);
            _folder.Sync(_folder.StatePath);
            _records.Load(open.State);
        }
        catch
        {
            UserCode.Try(open.Dispose);
            throw;
        }

        _folder.DurableIndex = _records.Index;
        return open;
    }

    private bool IsEarlier(in Command entry) =>
        _commitFailure is null && (_replay.IsPending || entry.TimeTicks < _group.Rules.StartTicks);

    private byte[] Apply(in Command entry)
    {
        var result = Inner.Apply(entry, out var type);
        _changedBytes += entry.Payload.Length;
        if (type is not null)
        {
            _results.Add(type, entry.Position.Index, result, Inner.ResultType);
            _lastCommandIndex = entry.Position.Index;

            // Only these bytes make a check due.
            _group.Trust.CommandBytes += _open.State is IComparableState ? entry.Payload.Length : 0;
        }

        _replay.Reached(entry.Position, hasRun: type is not null);
        if (type is null && _open.State is IComparableState comparable && SnapshotObjection is null
            && RequestFormat.ReadCheck(entry.Payload.Span) is not null)
        {
            MoveTo(entry.Position.Index, entry.TimeTicks);
            _replay.Save();
            Commit();
            _open.BeginDigest(comparable, entry.Position.Index, _lastCommandIndex);
        }

        return result;
    }

    private void MoveTo(ulong index, long timeTicks)
    {
        _records.Index = index;
        _records.TimeTicks = Math.Max(_records.TimeTicks, timeTicks);
    }

    private void Publish()
    {
        _group.OnChanged();
        Inner.Notify();
    }

    private CheckpointWriter? Freeze(ulong index)
    {
        if (SnapshotObjection is not null)
        {
            return null;
        }

        Commit();
        return _open.BeginCheckpoint(index);
    }

    private void Commit()
    {
        _commitFailure?.Throw();
        if (_records.Index == DurableIndex)
        {
            return;
        }

        if (UserCode.Try(() => _records.Commit(_open.State)) is { } thrown)
        {
            _commitFailure = ExceptionDispatchInfo.Capture(thrown);
            _commitFailure.Throw();
        }

        _folder.DurableIndex = _records.Index;
        _changedBytes = 0;
    }
}
