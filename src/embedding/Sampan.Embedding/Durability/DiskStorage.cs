using Sampan.Composition;
using Sampan.Guarding;
using Sampan.Json;
using Sampan.Machine;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Sessions;

namespace Sampan.Durability;

/// <summary>
/// Keeps an application's <see cref="IDurableState"/>: opens it, commits it together with the sessions, and opens it
/// again after its storage has failed (docs/internals/embedding.md).
/// </summary>
internal sealed class DiskStorage<TState> : IStateStorage, IDiskStorage
    where TState : class, new()
{
    private const int CommitBytes = 4 * 1024 * 1024;

    private static readonly TimeSpan _commitDelay = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan _resumeDelay = TimeSpan.FromMilliseconds(500);

    private readonly GuardedParts<TState> _parts;
    private readonly GuardedGroup _group;
    private readonly StateFolder _folder;
    private readonly StoreHost _host;
    private readonly Func<string, DurableStateContext> _contextOf;
    private readonly CheckpointTrial _trial;

    // Null before a new replica has its first step, and during a pause.
    private (OpenState State, StateRecords Records)? _open;
    private bool _isInstanceUsed;

    // The last applied entry, the entries behind the last commit, and when the oldest of them was applied.
    private ulong _index;
    private long _timeTicks;
    private CommandHistory _uncommitted = new([]);
    private long _changedAt;

    // Where the state can be, if the replica has begun with a pause and has not opened it yet.
    private (ulong First, ulong Last)? _start;

    private long _pausedAt;
    private bool _hasReportedPause;
    private long? _expansionProposedAt;

    /// <summary>
    /// Opens the data of a group, or throws what the application's code throws. A new replica opens its state in its
    /// first step, because other groups wait for this thread. If the storage fails, a recovered replica begins with a
    /// pause.
    /// </summary>
    public DiskStorage(
        GuardedParts<TState> parts,
        GuardedGroup group,
        StateFolder folder,
        StoreHost host,
        Func<string, DurableStateContext> contextOf)
    {
        _parts = parts;
        _group = group;
        _folder = folder;
        _host = host;
        _contextOf = contextOf;
        _trial = new CheckpointTrial(parts.Trust, host.Time);
        folder.DurableIndex = 0;
        if (folder.Files.DirectoryExists(folder.StatePath) && !TryOpen(mayPause: parts.Rules.IsRecovered))
        {
            _start = (0, 0);
            return;
        }

        _index = folder.DurableIndex;
        Begin();
    }

    /// <inheritdoc/>
    public bool IsLarge => false;

    /// <inheritdoc/>
    public string? Objection => null;

    /// <inheritdoc/>
    public bool NeedsStep => IsPaused || _trial.IsDue || (HasChanges && MayCommit);

    private bool IsPaused => _parts.Trust.Pause is not null;

    private bool HasChanges => _index > _folder.DurableIndex;

    // After a start with a pause, the engine hands over entries that the state already has.
    private bool IsAhead => _index < _folder.DurableIndex;

    private bool IsFull => _uncommitted.CommandBytes >= CommitBytes;

    private bool MayCommit => CommitRules.Allow(_parts.Trust.Now.Trust, _parts.Replay.IsPending, IsFull);

    private IDurableState State => (IDurableState)_parts.Inner.State;

    /// <summary>Returns the index up to which the log can be compacted.</summary>
    public ulong AllowCompaction() => _trial.AllowsCompaction() ? Math.Min(_index, _folder.DurableIndex) : 0;

    /// <inheritdoc cref="IGuardedStateMachine.StartWithin"/>
    public void StartWithin(ulong first, ulong last)
    {
        _start = (first, last);
        _index = first;
    }

    /// <inheritdoc cref="StateFolder.MeasureState"/>
    public long Measure() => _folder.MeasureState();

    /// <inheritdoc/>
    public void EnsureOpen()
    {
        if (_open is null && !IsPaused)
        {
            TryOpen();
        }
    }

    /// <inheritdoc/>
    public bool TryPause(Exception failure)
    {
        for (var cause = failure; cause is not null; cause = cause.InnerException)
        {
            if (cause is Io.FileSystemException || State.IsStorageFailure(cause))
            {
                Pause(cause);
                return true;
            }
        }

        return false;
    }

    /// <inheritdoc/>
    public void MaybeResume()
    {
        if (!IsPaused || _host.Time.GetElapsedTime(_pausedAt) < _resumeDelay)
        {
            return;
        }

        // The pause goes on after any failure, and its reason names the cause.
        if (UserCode.Try(Reopen) is { } thrown)
        {
            Pause(thrown);
        }
        else if (!MayCommit || TryCommit())
        {
            _parts.Trust.Pause = null;
        }
    }

    /// <inheritdoc/>
    public void Applied(in Command entry, StoredType? type, byte[] result)
    {
        MoveTo(entry.Position.Index, entry.TimeTicks);
        _uncommitted.Add(entry, entry.Payload.Span);

        // Only these bytes make a check due.
        if (type is not null && _open?.State.HasDigest == true)
        {
            _parts.Trust.CommandBytes += entry.Payload.Length;
        }
    }

    /// <inheritdoc/>
    public void EndBatch(ulong index, long timeTicks)
    {
        MoveTo(index, timeTicks);
        MaybeProposeExpansion();
    }

    /// <inheritdoc/>
    public void EndStep()
    {
        EnsureOpen();
        var isDue = IsFull || _parts.Trust.Facts.IsClosing || _host.Time.GetElapsedTime(_changedAt) >= _commitDelay;
        if (HasChanges && isDue && MayCommit)
        {
            TryCommit();
        }

        if (_trial.IsDue && Freeze(isBackup: true) is { } writer)
        {
            _trial.Follow(writer);
        }

        if (_hasReportedPause && !IsPaused)
        {
            _hasReportedPause = false;
            _group.Report("The storage of the state works again, and the group continues on this store.");
        }
    }

    /// <inheritdoc/>
    public StateDigest Digest()
    {
        StateDigest? digest = null;
        if (State is IColumnDigests columns && UserCode.Try(() => digest = columns.TryDigest()) is { } thrown)
        {
            _group.Report("The state could not compute its digest. The group continues.", thrown);
        }

        return digest ?? new([]);
    }

    /// <inheritdoc/>
    public void Check(StateCheck check, bool isAwaited)
    {
        if (!isAwaited && _open?.State is { HasDigest: true } open && MayCommit && TryCommit())
        {
            open.BeginDigest(check);
            return;
        }

        var digest = isAwaited ? Digest() : new([]);
        _parts.Trust.Change(facts => facts.With(check with { Digest = digest }));
    }

    /// <inheritdoc/>
    public ISnapshotWriter BeginBackup() => Freeze(isBackup: true)
        ?? throw new InvalidOperationException(_parts.Trust.Refusal?.Reason ?? "The store is applying its log again.");

    /// <inheritdoc/>
    public ISnapshotWriter? TryBeginSnapshot() => Freeze(isBackup: false);

    /// <inheritdoc/>
    public void Install(ISnapshotSource snapshot)
    {
        var last = snapshot.Meta.Last;
        new CheckpointCopy(_folder, snapshot).Run();
        Dispose();
        _folder.Replace();
        var isOpen = TryOpen();

        // A restore raises the index of a backup.
        var found = _folder.DurableIndex;
        if (isOpen && (CheckpointList.HasContents(snapshot) ? found == 0 : found != last.Index))
        {
            throw new InvalidDataException(
                $"The checkpoint of entry {last.Index} has the records of entry {found}. "
                + $"{typeof(TState).Name}.BeginCheckpoint must freeze all data with its records before it returns, "
                + "and Open must read it from the directory of its context.");
        }

        _uncommitted = new([]);
        MoveTo(last.Index, snapshot.Meta.TimeTicks);
        _parts.Trust.Change(facts => facts with { IsCheckpointUntried = false, CheckpointFailure = null });
        _parts.Replay.Loaded(last, isCopy: true);
        TryCommit();
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        var open = _open;
        _open = null;
        open?.State.Dispose();
    }

    private void Begin()
    {
        var isEmpty = _folder.DurableIndex == 0;
        _parts.Replay.Loaded(new LogId(0, _folder.DurableIndex), isCopy: false);
        _parts.Trust.Change(facts => facts with { IsCheckpointUntried = facts.IsCheckpointUntried || isEmpty });
    }

    private void Open()
    {
        _parts.Inner.State = _isInstanceUsed ? new TState() : _parts.Inner.State;
        _isInstanceUsed = true;
        var open = new OpenState(State, _group, _folder, _host, ReadIndex);
        try
        {
            _folder.EnsureDirectory(_folder.StatePath);
            State.Open(_contextOf(_folder.StatePath));
            _folder.Sync(_folder.StatePath);
            var records = new StateRecords(State, _parts.Inner.Sessions, _parts.Replay.Results);
            _open = (open, records);
            OnStored(records);
        }
        catch
        {
            UserCode.Try(open.Dispose);
            throw;
        }
    }

    // Any thread.
    private ulong ReadIndex(string directory)
    {
        using var other = (IDurableState)new TState();
        other.Open(_contextOf(directory));
        return StateRecords.ReadHead(other).Index;
    }

    // A commit that has failed can still have taken effect. A wrong state only waits for its replacement.
    private void Reopen()
    {
        var before = _folder.DurableIndex;
        var (first, last) = _start ?? (before, Math.Max(before, _index));
        Open();
        var found = _folder.DurableIndex;
        if (found < first || found > last)
        {
            _folder.DurableIndex = before;
            throw new InvalidDataException(
                $"The state is at entry {found}, but the store expects an entry from {first} to {last}. Restart the "
                + "store, which then compares the state with its log.");
        }

        if (_start is not null)
        {
            _start = null;
            Begin();
        }

        var entries = _parts.Trust.Now.Trust.IsWrong ? [] : _uncommitted.ReadCommands();
        foreach (var entry in entries.Where(entry => entry.Position.Index > _folder.DurableIndex))
        {
            var result = _parts.Inner.Apply(entry, out var type);
            if (type is not null)
            {
                _parts.Replay.Results.Add(type, entry.Position.Index, result, _parts.Inner.ResultType);
            }
        }

        _parts.Replay.CompareRerun();
    }

    private bool TryOpen(bool mayPause = true)
    {
        try
        {
            Open();
            return true;
        }
        catch (Exception failure) when (mayPause && UserCode.MayThrow(failure))
        {
            if (TryPause(failure))
            {
                return false;
            }

            throw;
        }
    }

    // The transaction is in an unknown state, so the instance is discarded. Callers retry after NoLeader.
    private void Pause(Exception failure)
    {
        var reason = $"The storage of the state has failed: {StoredJson.Clean(failure.Message).TrimEnd('.')}. Nothing "
            + "is lost: the group continues on this store when its storage works again.";
        _parts.Trust.Pause = new StateRefusal(RaftErrorCode.NoLeader, reason, IsWrong: false);
        UserCode.Try(Dispose);
        _pausedAt = _host.Time.GetTimestamp();
        if (!_hasReportedPause)
        {
            _hasReportedPause = true;
            _group.Report(reason, failure);
        }
    }

    private void MoveTo(ulong index, long timeTicks)
    {
        if (!HasChanges)
        {
            _changedAt = _host.Time.GetTimestamp();
        }

        _index = index;
        _timeTicks = Math.Max(_timeTicks, timeTicks);
    }

    private CheckpointWriter? Freeze(bool isBackup)
    {
        EnsureOpen();
        var isVerified = _parts.Trust.Refusal is null && !_parts.Replay.IsPending;
        return isVerified && !IsAhead && TryCommit() ? _open?.State.BeginCheckpoint(_index, isBackup) : null;
    }

    // Returns false if the group is paused.
    private bool TryCommit()
    {
        if (_open is not var (_, records))
        {
            return false;
        }

        if (HasChanges)
        {
            if (UserCode.Try(() => records.Commit(_index, _timeTicks)) is { } thrown)
            {
                Pause(thrown);
                return false;
            }

            records.RequireStored();
            OnStored(records);
            MaybeProposeExpansion();
        }

        _uncommitted = new([]);
        return true;
    }

    private void OnStored(StateRecords records)
    {
        _folder.DurableIndex = records.Index;
        _timeTicks = Math.Max(_timeTicks, records.TimeTicks);
        _parts.Trust.ObjectBytes = records.MemoryBytes;
    }

    // The engine refuses the entry while a member runs a release that cannot apply it.
    private void MaybeProposeExpansion()
    {
        if (_open?.Records.NeedsExpansion != true || _parts.Trust.Refusal is not null
            || (_expansionProposedAt is { } last && _host.Time.GetElapsedTime(last) < _resumeDelay))
        {
            return;
        }

        _expansionProposedAt = _host.Time.GetTimestamp();
        _host.Jobs.Begin("expand the records", _group.Id.Value, stopping =>
            _group.Running is { Status.IsLeader: true } raft
                ? GuardedGroup.TryProposeAsync(raft, RequestFormat.EncodeExpansion(), stopping)
                : Task.CompletedTask);
    }
}
