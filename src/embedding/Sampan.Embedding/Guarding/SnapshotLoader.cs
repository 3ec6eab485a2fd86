using System.Buffers;
using Sampan.Json;
using Sampan.Machine;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Guarding;

/// <summary>
/// Loads the state of a snapshot, which another version of the application may have written. Throws an
/// <see cref="InvalidDataException"/> if the classes would change the stored data.
/// </summary>
internal sealed class SnapshotLoader<TState>(
    StateKeeper<TState> keeper, CommandSet<TState> commands, GuardRules rules, ReplicaTrust trust)
    where TState : class, new()
{
    /// <summary>Whether the snapshot has other properties than the classes.</summary>
    public bool IsOutdated { get; private set; }

    /// <summary>Returns the state, and whether its commands had to be applied again.</summary>
    public (TState State, bool IsReplayed) Load(ISnapshotSource snapshot, SnapshotNotes notes)
    {
        var (state, stored, isReplayed) = Read(snapshot, notes);

        // The stored JSON is garbage by now, so this needs no more memory than a snapshot does.
        if (stored is not null && keeper.TryDigest(state, long.MaxValue)?.FindDifference(stored.Bytes.Span) is { } path)
        {
            Refuse(
                $"Loading the snapshot changes {path}",
                "Look for a setter, constructor, converter or comparer that has changed or depends on the culture.");
        }

        return (state, isReplayed);
    }

    private static CommandHistory? ReadHistory(ISnapshotSource snapshot, SnapshotNotes notes)
    {
        var history = TypedSnapshotFiles.Read(snapshot, TypedSnapshotFiles.History) is { } bytes
            ? CommandHistory.Decode(bytes)
            : null;
        history?.Layout = notes.OriginLayout;
        return history;
    }

    private (TState State, StateDigest? Stored, bool IsReplayed) Read(ISnapshotSource snapshot, SnapshotNotes notes)
    {
        var (saved, history) = (TypedSnapshotFiles.ReadState(snapshot), ReadHistory(snapshot, notes));
        if (saved is not { } json)
        {
            if ((history ?? throw TypedSnapshotFiles.Missing).Origin.Length > 0)
            {
                Scan(new(history.Origin), notes);
            }

            keeper.Begin(history, history.Origin.Length, wasInexact: true);
            return (keeper.Replay(history), null, true);
        }

        var stored = Scan(json, notes);
        history = notes.HasNeedlessHistory ? null : history;
        if (history is { CommandBytes: > 0 } && TryReplay(history, stored) is { } replayed)
        {
            // A snapshot of version 0.2, which has no notes, also has the history of an exact state.
            keeper.Begin(history, json.Length, wasInexact: !notes.Results.IsEmpty);
            return (replayed, null, true);
        }

        var isKept =
            json.Length <= (keeper.KeepsHistory ? StateKeeper<TState>.CopyBytes : StateKeeper<TState>.SmallBytes);
        keeper.Begin(isKept ? new(json.ToArray()) { Layout = notes.Layout } : null, json.Length, wasInexact: false);
        var state = keeper.Load(json, notes.Layout.Span);

        // Equal JSON has an equal digest, and comparing it needs neither a second image nor a scan.
        var needsDigest = history is not { CommandBytes: > 0 } && !JsonMatch.IsExact(state, commands.StateJson, json);
        return (state, needsDigest ? stored : null, false);
    }

    private TState? TryReplay(CommandHistory history, StateDigest stored)
    {
        var (state, path) = (default(TState), default(string));
        var thrown = UserCode.Try(() =>
            path = keeper.TryDigest(state = keeper.Replay(history), long.MaxValue)?.FindDifference(stored.Bytes.Span));
        if (thrown is null && path is null)
        {
            return state;
        }

        trust.Note("The commands in the snapshot "
            + (thrown is null ? $"now give another value at {path}" : $"now fail with {thrown.GetType().Name}")
            + ", so the store continues with the saved JSON. A command was changed or removed, or is not "
            + "deterministic.");
        return null;
    }

    private StateDigest Scan(ReadOnlySequence<byte> json, SnapshotNotes notes)
    {
        var scan = new JsonScan(commands.StateJson) { Initial = new InitialValues(notes.Types.Span) };
        var digest = keeper.DigestOf(json, scan, omitsAbsent: true);
        IsOutdated = scan.LacksProperty || scan.Unknown is not null;
        if (EnumTable.FindShift(notes.Types.Span, scan) is { } shift)
        {
            Refuse(shift, "Give the members of the enum their earlier numbers.");
        }

        if (scan.UnknownData is { } name)
        {
            Refuse(
                $"The snapshot has {name}, but the class does not, so loading drops that data",
                "If you renamed the property, keep its stored name with [JsonPropertyName]. To discard the data, keep "
                + "the old property and mark it with [JsonIgnore].");
        }

        return digest;
    }

    private void Refuse(string change, string remedy)
    {
        if (!rules.AcceptsChanges)
        {
            throw new InvalidDataException(
                $"{change}. Nothing is lost. {remedy} To accept the change, {rules.HowToAccept}.");
        }

        trust.Note($"{change}. {remedy}");
    }
}
