using System.Buffers;
using Sampan.GroupAccess;
using Sampan.Json;
using Sampan.Machine;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Sessions;

namespace Sampan.Guarding;

/// <summary>
/// The state machine of an application's state. It applies commands as <see cref="CommandStateMachine{TState}"/> does,
/// and makes sure that neither a restart nor new code changes what they have done.
/// </summary>
internal sealed class GuardedMachine<TState> : IGuardedStateMachine, ITypedMachine<TState>
    where TState : class, new()
{
    private const int InspectedMax = 4096;

    private readonly CommandSet<TState> _commands;
    private readonly GuardRules _rules;
    private readonly ReplicaTrust _trust;
    private readonly IGuardHost _host;
    private readonly StateKeeper<TState> _keeper;
    private readonly ReplayCheck<TState> _replay;

    // Each session belongs to one process, and so to one version of the commands.
    private readonly HashSet<(StoredType Type, ulong Session)> _inspected = [];
    private readonly HashSet<StoredType> _reported = [];
    private readonly Dictionary<StoredType, JsonScan> _scans = [];
    private (StoredType? Type, ulong Session) _lastInspected;
    private (TrustStatus? Now, ReplicaFacts? Facts) _saved;

    /// <summary>An empty state, whose replica has this stored <see cref="AppliedRecord"/>, if any.</summary>
    public GuardedMachine(
        CommandSet<TState> commands, GuardRules rules, ReplicaTrust trust, IGuardHost host, byte[]? record)
    {
        (_commands, _rules, _trust, _host) = (commands, rules, trust, host);
        Inner = new CommandStateMachine<TState>(commands) { RefusesLoss = true };
        _replay = new ReplayCheck<TState>(rules, trust, host, new ResultTotals(commands.Json), record);
        _keeper = new StateKeeper<TState>(Inner, commands, rules, trust, host) { KeepsHistory = _replay.IsPending };
    }

    /// <inheritdoc/>
    public CommandStateMachine<TState> Inner { get; }

    /// <inheritdoc/>
    public ulong AppliedIndex => 0;

    /// <inheritdoc/>
    public StateRefusal? Refusal => _trust.Now.Refusal;

    /// <inheritdoc/>
    public bool IsClosing => _trust.Facts.IsClosing;

    /// <inheritdoc/>
    public LogId Recorded => _replay.Recorded;

    /// <inheritdoc/>
    public bool IsLarge => _keeper.IsLarge;

    /// <inheritdoc/>
    public string? SnapshotObjection => Refusal?.Reason
        ?? (_replay.IsPending ? "The store is applying its log again." : _keeper.Objection);

    private bool IsWrong => _trust.Now.Trust.IsWrong;

    /// <summary>Ends the start. A pending replay compares the initial values with the record instead.</summary>
    public void Open()
    {
        if (_trust.Facts.HasInitialValues && _replay is { IsNewBuild: true, IsPending: false })
        {
            _trust.Raise(TrustEvent.Found, Doubts.InitialValues);
        }
    }

    /// <inheritdoc/>
    public bool Inspects(ulong index, ReadOnlySpan<byte> command) => index == _replay.StateIndex
        || RequestFormat.ReadCheck(command) is not null || RequestFormat.ReadReload(command) != ReloadNeed.None;

    /// <inheritdoc/>
    public int Apply(ApplyContext context, ReadOnlySpan<Command> commands)
    {
        var before = _replay.Last;
        for (var i = 0; i < commands.Length && !IsWrong; i++)
        {
            try
            {
                context.SetResult(i, Apply(commands[i]));
            }
            catch (Exception failure) when (UserCode.MayThrow(failure))
            {
                if (!Survives(commands[i], failure))
                {
                    throw;
                }
            }
        }

        if (_replay.Last != before && !IsWrong)
        {
            _keeper.KeepsHistory = _replay.IsPending;
            _keeper.EndBatch();
            if (!_replay.IsPending && _replay.Latest.Index != _replay.Last.Index)
            {
                MaybeDigest();
            }

            _replay.Save();
        }

        _trust.NeedsReload = _keeper.NeedsReload;
        _host.OnChanged();
        Inner.Notify();
        return commands.Length;
    }

    /// <inheritdoc/>
    public void Read(ReadContext context, ReadOnlyMemory<byte> query) => Inner.Read(context, query);

    /// <summary>Freezes the state for a backup. Throws if it could not be restored exactly.</summary>
    public ISnapshotWriter BeginSnapshot() => Freeze(isBackup: true)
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
        // The old state must not use memory beside the new one.
        Inner.State = new TState();
        var notes = SnapshotNotes.Decode(SnapshotFiles.Read(snapshot, SnapshotFiles.Notes));
        var loader = new SnapshotLoader<TState>(_keeper, _commands, _rules, _trust);
        (Inner.State, var isReplayed) = loader.Load(snapshot, notes);
        Inner.Sessions.Decode(SnapshotFiles.Read(snapshot, SnapshotFiles.Sessions));
        _trust.Change(facts => facts with { HasInitialValues = loader.IsOutdated });
        _replay.Installed(snapshot.Meta.Last, notes);
        _keeper.KeepsHistory = _replay.IsPending;
        if (isReplayed)
        {
            _keeper.Inspect();
        }

        _trust.NeedsReload = _keeper.NeedsReload;
        _host.OnChanged();
        Inner.Notify();
    }

    /// <inheritdoc/>
    public void RunAside(Action step) => _host.RunAside(step);

    /// <inheritdoc/>
    public bool EndStep()
    {
        var (now, facts) = (_trust.Now, _trust.Facts);
        if (ReferenceEquals(now, _saved.Now) && ReferenceEquals(facts, _saved.Facts))
        {
            return false;
        }

        if (facts.Checks.LastOrDefault(check => check.Digest is not null) is { } check
            && check.LastIndex > _replay.Latest.Index)
        {
            _replay.Latest = (check.LastIndex, check.Digest);
        }

        _saved = (now, facts);
        _replay.Save();
        Inner.Notify();
        return facts.WantsCopy && _trust.Change(one => one with { WantsCopy = false }).WantsCopy;
    }

    // Another version may have applied a command from before the start, so a serving replica can help. The failure of
    // a new command on a trusted state stops every replica.
    private bool Survives(in Command entry, Exception failure)
    {
        _replay.Save(hasFailed: true);
        if (!_replay.IsEarlier(entry) && _trust.Now.Trust.Serves)
        {
            return false;
        }

        _host.Report($"The store cannot apply entry {entry.Position.Index}.", failure);
        _trust.Raise(TrustEvent.Found, Doubts.Failed, failure.Message);
        return true;
    }

    private byte[] Apply(in Command entry)
    {
        var bytes = entry.Payload.Span;
        var result = Inner.Apply(entry, out var type);
        if (type is not null)
        {
            var isKnown = _replay.Latest.Index == _replay.Last.Index;
            Inspect(type, entry);
            _trust.CommandBytes += bytes.Length;
            _keeper.Record(entry, RequestFormat.NamedPartOf(bytes));
            _replay.Results.Add(type, entry.Position.Index, result, Inner.ResultType);
            _replay.Ran(entry, _keeper);
            if (result[0] == (byte)ResultKind.Refused && isKnown)
            {
                CheckRefusal(type);
            }
        }
        else if (RequestFormat.ReadCheck(bytes) is { } proposer)
        {
            Check(entry.Position.Index, isOwn: proposer == _rules.Proposer);
        }
        else if (RequestFormat.ReadReload(bytes) is not ReloadNeed.None and var need)
        {
            _keeper.Reload(need);
        }

        return result;
    }

    private StateDigest? MaybeDigest()
    {
        var digest = !IsLarge && _host.MaySpend(_trust.StateBytes)
            ? _keeper.TryDigest(Inner.State, StateKeeper<TState>.SmallBytes)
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

    private void Inspect(StoredType type, in Command entry)
    {
        if (_inspected.Count >= InspectedMax)
        {
            _inspected.Clear();
        }

        // The record shows what a replayed command has done.
        var mayLose = !_replay.IsPending && (_replay.IsEarlier(entry) || _host.HasOtherShape(type));
        RequestFormat.TryReadCommand(RequestFormat.WithoutId(entry.Payload.Span), out var position);
        var isKnown = _lastInspected == (type, position.Session) || !_inspected.Add((type, position.Session));
        _lastInspected = (type, position.Session);
        if (isKnown && !mayLose)
        {
            return;
        }

        var scan = _scans.GetValueOrDefault(type) ?? (_scans[type] = new JsonScan(type.Json));
        scan.Run(new(RequestFormat.JsonOf(entry.Payload)));

        // A sender that knew this store has removed the properties with initial values, so any value can be data.
        if (mayLose && scan.Unknown is not null)
        {
            _trust.Raise(TrustEvent.Found, Doubts.ReadInPart);
        }

        if (scan.Unknown is not (var name, { } added) || !_reported.Add(type))
        {
            return;
        }

        const string Remedy = "If you renamed the property, keep its stored name with [JsonPropertyName], and restart "
            + "the store.";
        var found = $"The log has a command \"{type.Text}\" with {name} instead of {added}";
        if (!_rules.AcceptsChanges)
        {
            throw new InvalidDataException(
                $"{found}. Nothing is lost. {Remedy} To apply it without that value, {_rules.HowToAccept}.");
        }

        _trust.Note($"{found}, so the command runs without that value. {Remedy}");
    }

    // The digest of a large state is computed while the group continues.
    private void Check(ulong index, bool isOwn)
    {
        if (isOwn)
        {
            _replay.GiveUp();
        }

        var last = _replay.Last.Index;
        var isRepeated = _trust.Facts.Checks is [.., var before] && before.LastIndex == last;
        var json = isRepeated ? null : _keeper.Inspect().Json;
        var digest = json is null ? new([]) : IsLarge ? null : _keeper.DigestOf(json.Bytes);
        _trust.Change(facts => facts.With(
            new StateCheck(index, last, _trust.CommandBytes, isOwn, isRepeated ? facts.Checks[^1].Digest : digest)));
        if (json is not null && digest is null)
        {
            _host.RunAside(() => Complete(last, _keeper.DigestOf(json.Bytes, new JsonScan(_commands.StateJson))));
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
            if (!isBackup || !_rules.AcceptsChanges || json is null)
            {
                return null;
            }

            _host.Report($"A backup differs from the state. {loss}");
        }

        // New code applies no command of an exact snapshot, and a backup should not contain deleted data.
        var history = (_keeper.Loss is null ? null : _keeper.History) ?? new([]);
        var notes = new SnapshotNotes(
            isBackup ? 0 : _rules.Store, layout, history.Layout, _commands.TypeNotes, _replay.Results.Encode());
        (string, ReadOnlySequence<byte>)[] others =
        [
            (SnapshotFiles.Sessions, new(Inner.Sessions.Encode())), (SnapshotFiles.History, new(history.Encode())),
            (SnapshotFiles.Notes, new(notes.Encode())),
        ];
        return json is null ? new(others) : new([(SnapshotFiles.State, json.Bytes), .. others]);
    }
}
