using System.Buffers;
using Sampan.Json;
using Sampan.Machine;
using Sampan.MultiRaft.Abstractions;
using Sampan.Sessions;

namespace Sampan.Guarding;

/// <summary>Keeps a state as objects, and saves it as JSON in snapshots.</summary>
internal sealed class MemoryStorage<TState> : IStateStorage
    where TState : class, new()
{
    private readonly GuardedParts<TState> _parts;
    private readonly ReplicaTrust _trust;
    private readonly ReplayCheck _replay;
    private readonly StateKeeper<TState> _keeper;
    private readonly HashSet<StoredType> _reported = [];

    // The last command before the current one, and whether the current batch has a command.
    private ulong _previousIndex;
    private bool _hasRun;

    /// <summary>An empty state.</summary>
    public MemoryStorage(GuardedParts<TState> parts)
    {
        _parts = parts;
        _trust = parts.Trust;
        _replay = parts.Replay;
        _keeper = new(parts.Inner, parts.Commands, parts.Rules, _trust, parts.Host)
        {
            KeepsHistory = _replay.IsPending,
        };
    }

    /// <inheritdoc/>
    public bool IsLarge => _keeper.IsLarge;

    /// <inheritdoc/>
    public string? Objection => _keeper.Objection;

    /// <inheritdoc/>
    public void EnsureOpen()
    {
        // The constructor of the class has created the state.
    }

    /// <inheritdoc/>
    public bool TryPause(Exception failure) => false;

    /// <inheritdoc/>
    public void MaybeResume()
    {
        // It never pauses.
    }

    /// <inheritdoc/>
    public void Applied(in Command entry, StoredType? type, byte[] result)
    {
        var bytes = entry.Payload.Span;
        if (type is null)
        {
            if (RequestFormat.ReadReload(bytes) is not ReloadNeed.None and var need)
            {
                _keeper.Reload(need);
            }

            return;
        }

        _trust.CommandBytes += bytes.Length;
        _keeper.Record(entry, RequestFormat.NamedPartOf(bytes));
        if (result[0] == (byte)ResultKind.Refused && _replay.Latest.Index == _previousIndex)
        {
            CheckRefusal(type);
        }

        _previousIndex = entry.Position.Index;
        _hasRun = true;
    }

    /// <inheritdoc/>
    public void EndBatch(ulong index, long timeTicks)
    {
        if (_hasRun)
        {
            _hasRun = false;
            _keeper.KeepsHistory = _replay.IsPending;
            _keeper.EndBatch();
            if (!_replay.IsPending && _replay.Latest.Index != _replay.Last.Index)
            {
                MaybeDigest();
            }
        }

        _trust.NeedsReload = _keeper.NeedsReload;
    }

    /// <inheritdoc/>
    public void EndStep()
    {
        var checks = _trust.Facts.Checks;
        for (var i = 0; i < checks.Count; i++)
        {
            if (checks[i] is { Digest: not null } check && check.LastIndex > _replay.Latest.Index)
            {
                _replay.Latest = (check.LastIndex, check.Digest);
            }
        }
    }

    /// <inheritdoc/>
    public StateDigest Digest() => _keeper.Digest();

    /// <inheritdoc/>
    public void Check(StateCheck check, bool isAwaited)
    {
        if (_trust.Facts.Checks is [.., var before] && before.LastIndex == check.LastIndex)
        {
            _trust.Change(facts => facts.With(check with { Digest = facts.Checks[^1].Digest }));
            return;
        }

        var json = _keeper.Inspect().Json;
        if (json is null || !IsLarge)
        {
            var digest = json is null ? new([]) : _keeper.DigestOf(json.Bytes);
            _trust.Change(facts => facts.With(check with { Digest = digest }));
            return;
        }

        // The digest of a large state is computed while the group continues.
        _trust.Change(facts => facts.With(check));
        _parts.Host.RunAside(() =>
            Complete(check.LastIndex, _keeper.DigestOf(json.Bytes, new JsonScan(_parts.Commands.StateJson))));
    }

    /// <inheritdoc/>
    public ISnapshotWriter BeginBackup() => Freeze(isBackup: true)
        ?? throw new InvalidOperationException(_keeper.ExplainLoss("save a backup without that value"));

    /// <inheritdoc/>
    public ISnapshotWriter? TryBeginSnapshot()
    {
        var frozen = Freeze(isBackup: false);
        _trust.Change(facts => facts with { HasInitialValues = facts.HasInitialValues && frozen is null });
        return frozen;
    }

    /// <inheritdoc/>
    public void Install(ISnapshotSource snapshot)
    {
        var inner = _parts.Inner;
        var last = snapshot.Meta.Last;

        // The old state must not use memory beside the new one.
        inner.State = new TState();
        var notes = SnapshotNotes.Decode(TypedSnapshotFiles.Read(snapshot, TypedSnapshotFiles.Notes));
        var loader = new SnapshotLoader<TState>(_keeper, _parts.Commands, _parts.Rules, _trust);
        (inner.State, var isReplayed) = loader.Load(snapshot, notes);
        inner.Sessions.Decode(TypedSnapshotFiles.Read(snapshot, TypedSnapshotFiles.Sessions));
        _trust.Change(facts => facts with { HasInitialValues = loader.IsOutdated });
        _replay.Results.Decode(notes.Results.Span);
        _replay.Loaded(last, isCopy: notes.Author != _parts.Rules.Store && last.Index > _replay.Recorded.Index);
        _previousIndex = last.Index;
        _keeper.KeepsHistory = _replay.IsPending;
        if (isReplayed)
        {
            _keeper.Inspect();
        }

        _trust.NeedsReload = _keeper.NeedsReload;
    }

    private StateDigest? MaybeDigest()
    {
        var digest = !IsLarge && _parts.Host.MaySpend(_trust.StateBytes)
            ? _keeper.TryDigest(_parts.Inner.State, StateKeeper<TState>.SmallBytes)
            : null;
        _replay.Latest = digest is null ? _replay.Latest : (_replay.Last.Index, digest);
        return digest;
    }

    private void CheckRefusal(StoredType type)
    {
        if (_replay.Latest.Digest is { } before && MaybeDigest()?.FindDifference(before.Bytes.Span) is { } path
            && _reported.Add(type))
        {
            _trust.Note($"The command \"{type.Text}\" at {_replay.Last} has changed {path}, and then thrown a "
                + "CommandException. The change stays, although the caller got a refusal. Check all conditions before "
                + "the first change.");
        }
    }

    private void Complete(ulong last, StateDigest digest) => _trust.Change(facts => facts with
    {
        Checks = [.. facts.Checks.Select(check => check.LastIndex == last ? check with { Digest = digest } : check)],
    });

    private FrozenFiles? Freeze(bool isBackup)
    {
        var (json, layout, _) = _keeper.Inspect();
        if (_keeper.Objection is { } loss)
        {
            if (!isBackup || !_parts.Rules.AcceptsChanges || json is null)
            {
                return null;
            }

            _parts.Host.Report($"A backup differs from the state. {loss}");
        }

        // New code applies no command of an exact snapshot, and a backup should not contain deleted data.
        var history = (_keeper.Loss is null ? null : _keeper.History) ?? new([]);
        var author = isBackup ? 0 : _parts.Rules.Store;
        var notes = new SnapshotNotes(
            author, layout, history.Layout, _parts.Commands.TypeNotes, _replay.Results.Encode());
        (string, ReadOnlySequence<byte>)[] others =
        [
            (TypedSnapshotFiles.Sessions, new(_parts.Inner.Sessions.Encode())),
            (TypedSnapshotFiles.History, new(history.Encode())),
            (TypedSnapshotFiles.Notes, new(notes.Encode())),
        ];
        return json is null ? new(others) : new([(TypedSnapshotFiles.State, json.Bytes), .. others]);
    }
}
