using System.Text;
using Google.Protobuf;
using Sampan.Etcd.Machine.Watches;
using Sampan.Model;
using Sampan.Mvcc;
using Sampan.Plan;
using Sampan.Protocol.Mvcc;
using Sampan.Records;
using Sampan.Running;

namespace Sampan.Simulation.Checks;

/// <summary>
/// Checks the sagas of a group after each command that changes keys, and after each call that takes effect in a service
/// (I-79 to I-83). The first replica that applies a revision reports it.
/// </summary>
internal sealed class SagaChecker(GroupHistory history, AlarmChecker reports) : IRevisionObserver
{
    private readonly SortedDictionary<string, CheckedSaga> _sagas = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, SagaRecord> _open = new(StringComparer.Ordinal);
    private readonly SortedSet<string> _instances = new(StringComparer.Ordinal);

    // The alarms of each saga.
    private readonly SortedDictionary<string, SortedSet<string>> _alarms = new(StringComparer.Ordinal);

    // What happens when the key of a result is deleted.
    private readonly Dictionary<string, Action> _afterExpiry = new(StringComparer.Ordinal);
    private long _revision;

    /// <summary>The group whose clients execute sagas.</summary>
    public static GroupId Group { get; } = new(1);

    /// <summary>The keys of the sagas.</summary>
    public static SagaKeys Keys { get; } = new("/sampan", "transfer");

    /// <summary>The keys of the alarms.</summary>
    public static AlarmKeys Alarms { get; } = new("/sampan");

    /// <summary>What the receivers of alarms were told.</summary>
    public AlarmChecker Reports => reports;

    /// <summary>The open sagas.</summary>
    public IReadOnlyDictionary<string, SagaRecord> Open => _open;

    /// <summary>The value of the key that announces a restore; null before the first one.</summary>
    public string? Restored { get; private set; }

    /// <summary>Whether a restore has made a saga run again that was undone.</summary>
    public bool HasRestoredUndoneSaga { get; private set; }

    /// <inheritdoc/>
    public void OnReset(long revision)
    {
        // Another replica has reported these revisions.
    }

    /// <inheritdoc/>
    public void OnRevision(long revision, ReadOnlyMemory<KeyChange> changes)
    {
        if (revision <= _revision)
        {
            return;
        }

        _revision = revision;
        if (MaybeRestore(changes.ToArray()))
        {
            return;
        }

        var ended = new SortedDictionary<string, EndedSaga>(StringComparer.Ordinal);
        var touched = new SortedSet<string>(StringComparer.Ordinal);
        foreach (var change in changes.Span)
        {
            var key = TextOf(change.Version.Key);
            if (IdOf(key, Keys.Ended) is { } id && !change.Version.IsTombstone)
            {
                ended.Add(id, SagaJson.ParseEnded(Read(change.Version)) ?? throw Unreadable(key));
            }
            else if (_afterExpiry.Remove(key, out var expired))
            {
                expired();
            }
            else if (IdOf(key, Keys.Signals)?.Split('/') is [var saga, var step] && !change.Version.IsTombstone)
            {
                Signaled(saga, step, Read(change.Version));
            }
            else if (IdOf(key, Alarms.AnnouncedTo(string.Empty)) is { } receiver)
            {
                reports.Recorded(receiver, TextOf(change.Version.Value));
            }
            else if (Alarms.Split(key) is var (name, item))
            {
                reports.Changed(name, item, change.Version.IsTombstone);
                if (name.StartsWith($"sagas.{Keys.Name}.", StringComparison.Ordinal))
                {
                    _alarms.TryAdd(item, [with(StringComparer.Ordinal)]);
                    Change(_alarms[item], name, change);
                    touched.Add(item);
                }
            }
        }

        foreach (var change in changes.Span)
        {
            if (IdOf(TextOf(change.Version.Key), Keys.Open) is { } id)
            {
                Check(id, change.Version, ended.GetValueOrDefault(id));
                touched.Add(id);
            }
        }

        foreach (var change in changes.Span)
        {
            if (IdOf(TextOf(change.Version.Key), Keys.Instances) is { } instance)
            {
                Change(_instances, instance, change);
            }
        }

        foreach (var id in touched)
        {
            CheckAlarm(id);
        }
    }

    /// <summary>Runs an action when the next result with this ID expires.</summary>
    public void AfterExpiry(string id, Action action) =>
        _afterExpiry[$"{Keys.Ended}{id}"] = _afterExpiry.GetValueOrDefault($"{Keys.Ended}{id}") + action;

    /// <summary>Returns what a saga and its services have done.</summary>
    public CheckedSaga Find(SagaRecord record) => _sagas[record.Uuid];

    /// <summary>
    /// Checks the sum of all money when no saga is open. A saga that began after a backup, and was open when that
    /// backup was restored, is lost with its input. Its money does not count.
    /// </summary>
    public void CheckMoney()
    {
        var ended = _sagas.Values.Where(saga => saga.State is SagaState.Succeeded or SagaState.Undone);
        if (ended.Sum(saga => saga.SumMoney()) is var sum and not 0)
        {
            history.Fail("I-80", $"the sum of all money has changed by {sum}");
        }
    }

    /// <summary>Whether a saga was stored.</summary>
    public bool IsKnown(string uuid) => _sagas.ContainsKey(uuid);

    /// <summary>A program was told that its saga is stored, but it was not.</summary>
    public void Missing(string id) => history.Fail("I-82", $"the saga {id} was acknowledged, but is not stored");

    /// <summary>A program has called a service.</summary>
    public void Called(SagaCall call)
    {
        if (!_sagas.TryGetValue(call.Saga, out var saga) || !saga.MayCall(call))
        {
            history.Fail("I-79", $"{call.Key} was called before the record of the saga said so");
        }

        var position = saga.Steps.TakeWhile(step => !string.Equals(step.Name, call.Step, StringComparison.Ordinal));
        if (call.Outcome?.State != SagaState.Undone
            && saga.FindWrongResult(call.Results.Values, position.Count()) is { } earlier)
        {
            history.Fail("I-79", $"{call.Key} was called without the result of {earlier}");
        }
    }

    /// <summary>The sender of a signal has got its answer. A restore may have lost the signal since.</summary>
    public void Answered(string step, SagaSignal signal, SignalOutcome outcome, string? restored)
    {
        var first = _sagas.GetValueOrDefault(signal.Uuid)?.Signals.GetValueOrDefault(step);
        if (outcome is SignalOutcome.Accepted or SignalOutcome.Conflict
            && string.Equals(restored, Restored, StringComparison.Ordinal)
            && (first is null || (first == signal) != (outcome == SignalOutcome.Accepted)))
        {
            history.Fail("I-82", $"{signal} for {step} got {outcome}, but the cluster has stored {first}");
        }
    }

    /// <summary>A call changes the data of a service.</summary>
    public void TookEffect(SagaCall call)
    {
        var saga = _sagas[call.Saga];
        saga.Told = call.Outcome?.State ?? saga.Told;
        if (saga.TookEffect(call) is { } wrong)
        {
            history.Fail("I-81", $"{call.Key} {wrong}");
        }

        if (saga.State is SagaState.Succeeded or SagaState.Undone)
        {
            history.Fail("I-80", $"{call.Key} took effect when the saga had ended as {saga.State}");
        }
    }

    private static string TextOf(ReadOnlyMemory<byte> bytes) => Encoding.UTF8.GetString(bytes.Span);

    private static string? IdOf(string key, string prefix) =>
        key.StartsWith(prefix, StringComparison.Ordinal) ? key[prefix.Length..] : null;

    private static EtcdKeyValue Read(in KeyVersion version) => new(new Protocol.Mvcc.KeyValue
    {
        Key = UnsafeByteOperations.UnsafeWrap(version.Key),
        Value = UnsafeByteOperations.UnsafeWrap(version.Value),
        ModRevision = version.ModRevision,
    });

    private static void Change(SortedSet<string> names, string name, in KeyChange change)
    {
        if (change.Version.IsTombstone)
        {
            names.Remove(name);
        }
        else
        {
            names.Add(name);
        }
    }

    private static SimulationFailedException Unreadable(string key) => new($"{key} has a value that is not of a saga");

    // One write of a restore deletes all keys of sagas, and the next ones store those of the backup.
    private bool MaybeRestore(KeyChange[] changes)
    {
        var keys = changes.Select(change => (Key: TextOf(change.Version.Key), change.Version)).ToList();
        if (keys.FindIndex(one => IdOf(one.Key, Keys.Restored) is "") is var marker && marker < 0)
        {
            return false;
        }

        Restored = TextOf(keys[marker].Version.Value);
        _alarms.Clear();
        foreach (var (key, version) in keys.OrderBy(one => one.Key, StringComparer.Ordinal))
        {
            if (Alarms.Split(key) is var (name, item))
            {
                reports.Changed(name, item, version.IsTombstone);
            }
            else if (IdOf(key, Keys.Instances) is { } instance)
            {
                _instances.Remove(instance);
            }
            else if (version.IsTombstone && IdOf(key, Keys.Open) is { } lost)
            {
                _open.Remove(lost);
            }
            else if (IdOf(key, Keys.Open) is { } id)
            {
                var record = _open[id] = SagaJson.ParseOpen(Read(version)) ?? throw Unreadable(id);
                var saga = Find(record);
                HasRestoredUndoneSaga |= saga.State == SagaState.Undone && record.ShownState == SagaState.Running;
                saga.State = record.State;
                saga.Signals = new(record.Signals ?? [with(StringComparer.Ordinal)], StringComparer.Ordinal);
            }
            else if (!version.IsTombstone && IdOf(key, Keys.Signals)?.Split('/') is [var owner, var step]
                && _open.TryGetValue(owner, out var open) && SagaJson.ParseSignal(Read(version), open) is { } signal)
            {
                Find(open).Signals[step] = signal;
            }
        }

        return true;
    }

    private void Signaled(string id, string step, EtcdKeyValue key)
    {
        if (_open.GetValueOrDefault(id) is not { State: SagaState.Running } record
            || !record.Steps.Skip(record.Position).Any(one => string.Equals(one.Name, step, StringComparison.Ordinal))
            || SagaJson.ParseSignal(key, record) is not { } signal
            || !_sagas[record.Uuid].Signals.TryAdd(step, signal))
        {
            history.Fail("I-82", $"a signal for {step} of the saga {id} was stored after the step was decided");
        }
    }

    // The saga has left its position. If that was a wait, the stored signal has decided it. After a restore, the
    // services or an operator can decide instead.
    private void CheckWait(string id, SagaRecord before, Dictionary<string, SagaSignal>? used, bool continues)
    {
        if (before.WaitingFor is { } step && _sagas[before.Uuid].Signals.GetValueOrDefault(step) is var signal
            && before is not ({ Unverified: true } or { Behind: true, Error: not null })
            && (signal != used?.GetValueOrDefault(step) || continues != signal is { Refusal: null }))
        {
            history.Fail("I-82", $"the saga {id} has left {step} against its signal: {signal?.ToString() ?? "none"}");
        }
    }

    private void Check(string id, in KeyVersion version, EndedSaga? ended)
    {
        var before = _open.GetValueOrDefault(id);
        if (version.IsTombstone)
        {
            End(id, before ?? throw Unreadable(id), ended);
            return;
        }

        var next = SagaJson.ParseOpen(Read(version)) ?? throw Unreadable(id);
        if (!_instances.Contains(next.Owner))
        {
            history.Fail("I-79", $"the instance {next.Owner} wrote the saga {id} after the end of its session");
        }

        if (before is null)
        {
            if (!_sagas.TryAdd(next.Uuid, new CheckedSaga(next)))
            {
                history.Fail("I-80", $"the saga {id} has the UUID of an earlier one, so its calls have no effect");
            }
        }
        else if (_instances.Contains(before.Owner)
            && !string.Equals(before.Owner, next.Owner, StringComparison.Ordinal))
        {
            history.Fail("I-79", $"the instance {next.Owner} took the saga {id} from {before.Owner}, which runs");
        }

        if (before is not null && before.Position != next.Position)
        {
            CheckWait(id, before, next.Signals, next.ShownState == SagaState.Running);
        }

        _sagas[next.Uuid].Reached(next);
        _open[id] = next;
    }

    private void End(string id, SagaRecord before, EndedSaga? ended)
    {
        if (ended is null || !string.Equals(ended.Uuid, before.Uuid, StringComparison.Ordinal))
        {
            history.Fail("I-82", $"the saga {id} has disappeared without a result");
        }

        if (!_instances.Contains(before.Owner))
        {
            history.Fail("I-79", $"the saga {id} was ended by an instance that did not own it");
        }

        var saga = _sagas[before.Uuid];
        if (saga.HasSucceeded && ended.State != SagaState.Succeeded)
        {
            history.Fail("I-80", $"the saga {id} had succeeded, and was undone after a restore");
        }

        (saga.State, saga.HasSucceeded) = (ended.State, ended.State == SagaState.Succeeded);
        CheckWait(id, before, ended.Signals, ended.State == SagaState.Succeeded);
        if (ended.State == SagaState.Succeeded && saga.FindWrongResult(ended.Results, saga.Steps.Count) is { } wrong)
        {
            history.Fail("I-82", $"the saga {id} ended without the result of {wrong}");
        }

        if (saga.Steps[^1].Finally && saga.Told != ended.State)
        {
            history.Fail("I-80", $"the saga {id} ended as {ended.State}, but its last step was told '{saga.Told}'");
        }

        foreach (var step in saga.Steps.Where(step => !step.Check && !step.Finally))
        {
            if (saga.HasEffect(step.Name) != (ended.State == SagaState.Succeeded))
            {
                history.Fail(
                    "I-80",
                    $"the saga {id} ended as {ended.State}, but its step {step.Name} has "
                    + $"{(saga.HasEffect(step.Name) ? "an" : "no")} effect");
            }
        }

        _open.Remove(id);
    }

    private void CheckAlarm(string id)
    {
        var record = _open.GetValueOrDefault(id);
        var isPaused = record is not null && SagaOwner.IsRestored(record, Restored);
        string[] expected = record?.Error is null
            ? []
            : [isPaused ? SagaAlarms.RestoredOf(Keys) : SagaAlarms.Of(Keys, record)];
        string[] found = [.. _alarms.GetValueOrDefault(id) ?? [with(StringComparer.Ordinal)]];
        if (!expected.SequenceEqual(found, StringComparer.Ordinal))
        {
            history.Fail(
                "I-83",
                $"the saga {id} has the alarms [{string.Join(", ", found)}], but its record says "
                + $"[{string.Join(", ", expected)}]");
        }

        if (record is { Error: not null, Behind: false } && !isPaused
            && SagaPlan.HasTimeLimit(record.Steps, new SagaPosition(record.State, record.Position), mayHaveRun: true))
        {
            history.Fail("I-83", $"the saga {id} has an alarm, though its time limit applies");
        }
    }
}
