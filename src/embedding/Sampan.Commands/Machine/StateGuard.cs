using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Sampan.Base;
using Sampan.Json;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Machine;

/// <summary>
/// Makes sure that a restart does not change an application's state, although JSON omits a part of it, such as the free
/// slots that decide the order of a dictionary. Only the thread that applies commands uses it.
/// </summary>
/// <remarks>
/// <list type="number">
/// <item>At a reload entry in the log, every replica continues with the state that it reads from its JSON.</item>
/// <item>A snapshot contains that JSON and the commands since then, so it can be taken at any index.</item>
/// <item>A replica that installs the snapshot repeats both steps, and so gets the same objects as the others.</item>
/// </list>
/// </remarks>
internal sealed class StateGuard<TState>(CommandSet<TState> commands, IGuardEvents events, TimeProvider time)
    where TState : class, new()
{
    private const int SmallBytes = 256 * 1024;
    private const int OverdueBytes = 16 * 1024 * 1024;
    private const int HistoryBytesMax = 1024 * 1024 * 1024;

    private readonly JsonTypeInfo<TState> _json = commands.StateJson;
    private readonly HashSet<StoredType> _inspected = [];
    private CommandHistory _history = new([]);
    private StateCheck? _check;
    private ulong _index;
    private long _timeTicks;

    /// <summary>Whether a renamed property is also refused in a snapshot that an earlier release wrote.</summary>
    public bool IsStrict { get; init; }

    /// <summary>Returns how much more memory the process may use.</summary>
    public Func<long> FreeBytes { get; init; } =
        () => GC.GetGCMemoryInfo().TotalAvailableMemoryBytes - GC.GetTotalMemory(forceFullCollection: false);

    /// <summary>Whether the state was small when it was last written or read.</summary>
    public bool IsSmall => Math.Max(_check?.Json.Length ?? 0, _history.Origin.Length) <= SmallBytes;

    // The cost of a reload grows with the state, so the distance between reloads must grow too.
    private long DueBytes => Math.Max(SmallBytes, 2L * _history.Origin.Length);

    private bool IsUnsavable => _check is { Json.IsEmpty: true };

    // The buffer of the history doubles when it grows, and a snapshot copies it.
    private long AffordableBytes => Math.Min(FreeBytes() / 4, HistoryBytesMax);

    private bool KeepsHistory => _check?.Problem is not null && _history.CommandBytes <= AffordableBytes;

    // A loss is accepted before the history must be dropped. The leader decides, so free memory may differ.
    private bool IsOverdue => _history.CommandBytes >= DueBytes + OverdueBytes
        && (_check?.Problem is null || _history.CommandBytes >= AffordableBytes / 2);

    /// <summary>Records a command that has run on the state.</summary>
    public void Record(in Command entry, ReadOnlySpan<byte> part, TState state)
    {
        _history.Add(entry, part);
        // All replicas check after the same command, so they can compare. A replay of old entries skips the checks.
        var periodTicks = IsSmall ? TimeSpan.TicksPerMinute : TimeSpan.TicksPerHour;
        var beginsPeriod = entry.TimeTicks / periodTicks != _timeTicks / periodTicks;
        (_index, _timeTicks) = (entry.Position.Index, entry.TimeTicks);
        if (beginsPeriod && time.GetUtcNow().UtcTicks - entry.TimeTicks < periodTicks)
        {
            Check(state);
        }

        var limitBytes = IsUnsavable ? HistoryBytesMax : Math.Min(DueBytes + (4L * OverdueBytes), HistoryBytesMax);
        if (_history.CommandBytes > limitBytes && !KeepsHistory)
        {
            DropHistory(state);
        }
    }

    /// <summary>Looks for a renamed property in the oldest command of each type.</summary>
    public void Inspect(StoredType type, ReadOnlySpan<byte> json)
    {
        if (_inspected.Add(type) && StoredJson.FindUnknown(json.ToArray(), type.Json) is (var name, { } added))
        {
            events.OnMismatch($"The log has a command \"{type.Text}\" with {name} instead of {added}, so the command "
                + "runs without that value. If you renamed the property, keep its stored name with "
                + "[JsonPropertyName], and restart the store.");
        }
    }

    /// <summary>Reports the end of a batch of commands.</summary>
    public void EndBatch() => events.OnChanged(
        IsUnsavable || _history.CommandBytes < DueBytes ? ReloadNeed.None
        : IsOverdue ? ReloadNeed.Overdue
        : _check?.Problem is null ? ReloadNeed.Due
        : ReloadNeed.None);

    /// <summary>Checks the state, unless no command has run since the last check.</summary>
    public StateCheck Check(TState state) => _check?.Index == _index ? _check : Copy(state).Check;

    /// <summary>Applies a reload entry, and returns the state with which the replica continues.</summary>
    public TState Reload(TState state, ReloadNeed need)
    {
        var (check, json, copy) = Copy(state);
        if (copy is null || (check.Problem is not null && need != ReloadNeed.Overdue))
        {
            return state;
        }

        if (check.Problem is not null)
        {
            events.OnMismatch($"A reload has changed the state, because memory was short. {check.Problem}");
        }

        _history = new CommandHistory(json);
        return copy;
    }

    /// <summary>Returns the files of a snapshot. The JSON is null if only the history can restore the state.</summary>
    public (byte[]? Json, byte[] History) Freeze(TState state, bool isBackup)
    {
        // A backup should not contain data that commands have deleted.
        if (isBackup && Check(state) is { Problem: null } check)
        {
            return (check.Json.ToArray(), new CommandHistory([]).Encode());
        }

        byte[]? json = null;
        if (Try(() => json = Write(state)) is not null)
        {
            Check(state);
        }

        return (json, (json is null || _history.CommandBytes > 0 ? _history : new CommandHistory([])).Encode());
    }

    /// <summary>Returns the state of a snapshot. A snapshot of an earlier release has no history.</summary>
    public TState Restore(byte[]? json, byte[]? history, Action<TState, Command> run)
    {
        (_history, _check, _index) = (history is null ? new([]) : CommandHistory.Decode(history), null, 0);
        CheckNames(json ?? _history.Origin, mayRefuse: IsStrict || history is not null);
        if (json is null)
        {
            return Replay(run);
        }

        if (_history.CommandBytes > 0)
        {
            var (state, path) = (default(TState), default(string));
            var thrown = Try(() => path = StoredJson.FindDifference(json, Write(state = Replay(run)), _json));
            if (state is not null && thrown is null && path is null)
            {
                return state;
            }

            _index = 0;
            events.OnMismatch("The commands in the snapshot "
                + (thrown is null ? $"now give another value at {path}" : $"now fail with {thrown.GetType().Name}")
                + ", so the store continues with the saved JSON. A command was changed or removed, or is not "
                + "deterministic.");
        }

        _history = new CommandHistory(json);
        return commands.ReadState(json);
    }

    // The constructors, accessors and converters of the application may throw any exception. Lack of memory must stop
    // the replica, because the other replicas would take another path.
    private static Exception? Try(Action call)
    {
        try
        {
            call();
            return null;
        }
        catch (Exception exception) when (exception is not (InvariantViolationException or OutOfMemoryException))
        {
            return exception;
        }
    }

    private static string Describe(Exception thrown) =>
        thrown is JsonException { Path: { } path } && path.Count(letter => letter == '.') > JsonContract.DepthMax / 8
            ? $"{string.Join('.', path.Split('.').Take(8))}... refers to its own parent, or is nested more than "
                + $"{JsonContract.DepthMax} levels deep. Store the key of the other object instead of a reference"
            : StoredJson.Clean(thrown.Message).TrimEnd('.');

    private byte[] Write(TState state) => JsonSerializer.SerializeToUtf8Bytes(state, _json);

    private TState Replay(Action<TState, Command> run)
    {
        var state = _history.Origin.Length == 0 ? new TState() : commands.ReadState(_history.Origin);
        foreach (var command in _history.ReadCommands())
        {
            (_index, _timeTicks) = (command.Position.Index, command.TimeTicks);
            run(state, command);
        }

        return state;
    }

    private void CheckNames(byte[] json, bool mayRefuse)
    {
        if (json.Length == 0 || StoredJson.FindUnknown(json, _json) is not var (name, added))
        {
            return;
        }

        const string Remedy = "If you renamed the property, keep its stored name with [JsonPropertyName]. To discard "
            + "the data, keep the old property and mark it with [JsonIgnore].";
        if (added is not null && mayRefuse)
        {
            throw new InvalidDataException(
                $"The snapshot has {name}, but the class has {added} instead. Nothing is lost. {Remedy}");
        }

        events.OnMismatch($"The snapshot has {name}, but the class does not, so that data is dropped. {Remedy}");
    }

    private (StateCheck Check, byte[] Json, TState? State) Copy(TState state)
    {
        var (json, copy, loss) = (Array.Empty<byte>(), default(TState), default(string));
        var thrown = Try(() =>
        {
            var written = Write(state);
            var read = JsonSerializer.Deserialize(written, _json);
            (loss, json, copy) = (LossCheck.Find(state, read, _json), written, read);
        });
        var name = TypeRules.NameOf(typeof(TState));
        var problem = thrown is not null
            ? $"The state {name} cannot be saved as JSON: {Describe(thrown)}. Until you deploy a corrected class, the "
                + "store keeps all commands, so nothing is lost."
            : loss is null ? null : $"JSON cannot restore the state {name} exactly: {loss}.";
        _check = new StateCheck(_index, json, _json, problem);
        events.OnChecked(_check);
        return (_check, json, copy);
    }

    // No reload has come, because a member runs an earlier release. A restart then restores only what the JSON has.
    private void DropHistory(TState state)
    {
        var (check, json, copy) = Copy(state);
        if (copy is not null && !KeepsHistory)
        {
            _history = new CommandHistory(json);
        }
        else if (_history.CommandBytes > HistoryBytesMax)
        {
            throw new InvalidOperationException(check.Problem);
        }
    }
}
