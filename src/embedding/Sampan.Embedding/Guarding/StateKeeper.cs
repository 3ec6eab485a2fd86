using System.Buffers;
using Sampan.Json;
using Sampan.Machine;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Guarding;

/// <summary>
/// Saves an application's state so that loading gives exactly the same objects. Only the thread that applies commands
/// uses it.
/// </summary>
/// <remarks>
/// Usually the JSON and its layout are enough. While JSON would lose something, the state is the last exact JSON and
/// the commands since then. A small state keeps this history in memory, and puts it into snapshots. Without a history,
/// no snapshot is taken, so the log keeps the commands.
/// </remarks>
internal sealed class StateKeeper<TState>(
    CommandStateMachine<TState> machine,
    CommandSet<TState> commands,
    GuardRules rules,
    ReplicaTrust trust,
    IGuardHost host)
    where TState : class, new()
{
    /// <summary>The size of the JSON that the thread of other groups may write.</summary>
    public const int SmallBytes = 256 * 1024;

    /// <summary>The size of the JSON up to which a second copy of the state is affordable.</summary>
    public const int CopyBytes = 4 * 1024 * 1024;

    private const int HistoryBytesUsual = 16 * 1024 * 1024;
    private const long OverdueBytes = 512 * 1024 * 1024;
    private const long InexactBytesMax = 1024 * 1024 * 1024;

    private readonly StateWalk _walk = new(commands.StateJson);
    private JsonScan? _scan;
    private bool _isUnsavable;
    private bool _needsCopy;

    // The size of the commands since JSON last restored the state exactly.
    private long _inexactBytes;

    /// <summary>The commands since the last exact JSON; null if they are only in the log.</summary>
    public CommandHistory? History { get; private set; } = new([]);

    /// <summary>Whether the history is kept for a pending replay, although newer JSON could replace it.</summary>
    public bool KeepsHistory { get; set; }

    /// <summary>The loss that the last inspection has found; null if it found none.</summary>
    public string? Loss { get; private set; }

    /// <summary>Whether other groups must not wait until the state is written.</summary>
    public bool IsLarge => trust.StateBytes > SmallBytes;

    /// <summary>Whether the replicas should continue with what JSON restores, to shorten the log.</summary>
    public bool NeedsReload => Loss is not null && MayReload && _inexactBytes >= OverdueBytes;

    /// <summary>Why a snapshot could not restore the state; null if it probably can.</summary>
    public string? Objection => History is null ? Loss : null;

    private bool MayReload => rules.AcceptsChanges && !_isUnsavable;

    /// <summary>Returns the <see cref="Loss"/>, and how the operator can accept it in order to do something.</summary>
    public string? ExplainLoss(string purpose) =>
        _isUnsavable ? Loss : $"{Loss} To {purpose}, {rules.HowToAccept}.";

    /// <summary>Continues with a loaded state. It may be inexact if it needed its history.</summary>
    public void Begin(CommandHistory? history, long sizeBytes, bool wasInexact)
    {
        History = history;
        trust.StateBytes = sizeBytes;
        _inexactBytes = history?.CommandBytes ?? 0;
        Loss = null;
        _isUnsavable = false;
        _needsCopy = wasInexact;
    }

    /// <summary>Records a command that has run.</summary>
    public void Record(in Command entry, ReadOnlySpan<byte> part)
    {
        History?.Add(entry, part);
        _inexactBytes += part.Length;
    }

    /// <summary>Keeps the history short. Throws if a state has been inexact for too long.</summary>
    public void EndBatch()
    {
        // The reload is behind these commands in the log, so a store that waits for it must apply them.
        if (Loss is not null && _inexactBytes > InexactBytesMax && !MayReload)
        {
            throw new InvalidOperationException(ExplainLoss("let all stores continue without that value"));
        }

        if (History is { CommandBytes: > HistoryBytesUsual } history)
        {
            // A snapshot copies the history.
            History = Loss is null || history.CommandBytes > rules.FreeBytes() / 4 ? null : history;
        }
        else if (Loss is null && !IsLarge && !KeepsHistory
            && History?.CommandBytes > Math.Max(SmallBytes, 2 * trust.StateBytes))
        {
            Inspect(SmallBytes);
        }
    }

    /// <summary>Returns the digest of the state, which is empty if the state cannot be saved.</summary>
    public StateDigest Digest() => TryDigest(machine.State, long.MaxValue) ?? new([]);

    /// <summary>Returns the digest; null if the state is larger than a limit, or cannot be saved.</summary>
    public StateDigest? TryDigest(TState state, long bytesMax)
    {
        JsonImage? image = null;
        return UserCode.Try(() => image = TryWrite(state, bytesMax)) is null && image is not null
            ? DigestOf(image.Bytes)
            : null;
    }

    /// <summary>
    /// Returns the digest of JSON, and notes the size of its objects. Another thread brings its own scan.
    /// </summary>
    public StateDigest DigestOf(ReadOnlySequence<byte> json, JsonScan? scan = null, bool omitsAbsent = false)
    {
        scan ??= _scan ??= new(commands.StateJson);
        var digest = scan.Run(json, omitsAbsent);
        trust.ObjectBytes = scan.ObjectBytes;
        return digest;
    }

    /// <summary>Returns the state that a history describes.</summary>
    public TState Replay(CommandHistory history)
    {
        var state = history.Origin.Length == 0 ? new TState() : Load(new(history.Origin), history.Layout.Span);
        foreach (var command in history.ReadCommands())
        {
            machine.Run(state, command.Payload.Span, command);
        }

        return state;
    }

    /// <summary>Returns the state of JSON and its layout.</summary>
    public TState Load(ReadOnlySequence<byte> json, ReadOnlySpan<byte> layout)
    {
        var state = commands.ReadState(json);
        _walk.Restore(state, layout);
        return state;
    }

    /// <summary>Applies a reload entry. All releases must decide alike, so it always compares a whole copy.</summary>
    public void Reload(ReloadNeed need)
    {
        _needsCopy = true;
        if (Inspect() is { Copy: { } copy, Json: { } json } && (Loss is null || need == ReloadNeed.Overdue))
        {
            if (Loss is not null)
            {
                trust.Note($"A reload has changed the state, because its log was too long. {Loss}");
            }

            machine.State = copy;
            Found(loss: null, json, layout: [], rebases: true);
        }
    }

    /// <summary>Writes the state, and looks for losses. The JSON is null if it is too large or impossible.</summary>
    public (JsonImage? Json, byte[] Layout, TState? Copy) Inspect(long bytesMax = long.MaxValue)
    {
        var (image, layout, copy, loss) = (default(JsonImage), Array.Empty<byte>(), default(TState), default(string));
        var thrown = UserCode.Try(() =>
        {
            if ((image = TryWrite(machine.State, bytesMax)) is null)
            {
                return;
            }

            var copies = _needsCopy || Loss is not null || trust.StateBytes <= CopyBytes;
            (layout, loss) = _walk.Save(machine.State, findsLoss: !copies);
            if (copies)
            {
                copy = JsonImage.Read(image.Bytes, commands.StateJson);
                loss = LossCheck.Find(machine.State, copy, commands.StateJson);
            }
        });
        var name = TypeRules.NameOf(typeof(TState));
        if (thrown is not null)
        {
            Found(
                $"The state {name} cannot be saved as JSON: {UserCode.Describe(thrown)}. Until you deploy a corrected "
                + "class, the store keeps all commands, so nothing is lost.",
                json: null,
                layout,
                rebases: false);
            return (null, [], null);
        }

        if (image is not null)
        {
            Found(loss is null ? null : $"JSON cannot restore the state {name} exactly: {loss}.", image, layout,
                !KeepsHistory);
        }

        return (image, layout, copy);
    }

    private JsonImage? TryWrite(TState state, long bytesMax)
    {
        var image = JsonImage.TryWrite(state, commands.StateJson, bytesMax);
        trust.StateBytes = image?.LengthBytes ?? Math.Max(trust.StateBytes, bytesMax + 1);
        return image;
    }

    private void Found(string? loss, JsonImage? json, byte[] layout, bool rebases)
    {
        var isNew = Loss is null || _isUnsavable != (json is null);
        Loss = loss;
        _isUnsavable = json is null;
        _needsCopy = false;
        if (loss is null && json is not null)
        {
            _inexactBytes = 0;
            History = !rebases ? History : IsLarge ? null : new(json.Bytes.ToArray()) { Layout = layout };
        }
        else if (isNew && loss is not null)
        {
            host.Report(loss);
        }

        if (!string.Equals(trust.Facts.Loss, loss, StringComparison.Ordinal))
        {
            trust.Change(facts => facts with { Loss = loss });
        }
    }
}
