using System.Runtime.InteropServices;
using Sampan.Base;
using Sampan.Io;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Simulation.Checks;
using Sampan.Testing.Files;

namespace Sampan.Simulation.Workloads;

/// <summary>
/// A user's state machine next to registers: each command is a register write, which the simulator checks, followed by
/// bytes for the user's machine. The results and answers of the user's machine are compared between replicas, and
/// follow those of the registers.
/// </summary>
internal sealed class CheckedMachine : ISimulatedMachine
{
    private readonly StoreId _store;
    private readonly MachineChecker _checker;
    private readonly ISet<RareSituation> _situations;
    private readonly RegisterMachine _registers;
    private readonly IStateMachine _machine;
    private readonly ulong _compareEvery;
    private readonly Action<StoreId>? _beforeInstall;
    private readonly ApplyContext _apply = new();
    private readonly ReadContext _read = new();
    private readonly List<Command> _commands = [];

    /// <summary>Creates the machine of a new replica.</summary>
    public CheckedMachine(StoreId store, GroupChecker checkers, IStateMachine machine, MachineUnderTest tested)
    {
        Invariant.Holds(machine.AppliedIndex == 0 || machine is IDurableStateMachine);
        _store = store;
        _checker = checkers.Machines;
        _situations = checkers.Situations;
        _registers = new RegisterMachine(store, checkers.Applies, machine.AppliedIndex);
        _machine = machine;
        _compareEvery = (ulong)tested.CompareEvery;
        _beforeInstall = tested.BeforeInstall;
    }

    /// <inheritdoc/>
    public ulong AppliedIndex => _registers.AppliedIndex;

    /// <inheritdoc/>
    public ulong LastIndex => _registers.LastIndex;

    /// <summary>The user's machine.</summary>
    public IStateMachine Tested => _machine;

    /// <inheritdoc/>
    public ulong Hash
    {
        get
        {
            // Fails the run if replicas differ.
            var digest = Digest(LastIndex);
            _checker.Stood(_store, LastIndex, digest);
            return Fingerprint.Mix(_registers.Hash, digest);
        }
    }

    /// <inheritdoc/>
    public int Apply(ApplyContext context, ReadOnlySpan<Command> commands)
    {
        _registers.Apply(context, commands);

        // Split at the indexes where replicas are compared, because each replica has other batches.
        var begin = 0;
        for (var i = 0; i < commands.Length; i++)
        {
            if (i + 1 == commands.Length || commands[i].Position.Index % _compareEvery == 0)
            {
                var isLast = i + 1 == commands.Length;
                var lastIndex = isLast ? context.LastIndex : commands[i].Position.Index;
                ApplyPiece(context, commands[begin..(i + 1)], begin, lastIndex);
                begin = i + 1;
            }
        }

        if (commands.Length == 0)
        {
            ApplyPiece(context, [], 0, context.LastIndex);
        }

        return commands.Length;
    }

    /// <inheritdoc/>
    public void Read(ReadContext context, ReadOnlyMemory<byte> query)
    {
        _registers.Read(context, query);
        var inner = query[RegisterCodec.PairBytes..];
        if (inner.IsEmpty)
        {
            return;
        }

        _read.Begin(context.Applied);
        Guard("Read", () => _machine.Read(_read, inner));
        _read.View?.Dispose();
        if (_machine is not IPartMachine part || part.IsCompared(inner))
        {
            _checker.Answered(_store, LastIndex, inner.Span, _read.Answer.Span);
        }

        context.Return((byte[])[.. context.Answer.Span, .. _read.Answer.Span]);
    }

    /// <inheritdoc/>
    public ISnapshotWriter BeginSnapshot() => new Writer(_registers.BeginSnapshot(), _machine.BeginSnapshot());

    /// <inheritdoc/>
    public void Install(ISnapshotSource snapshot)
    {
        _beforeInstall?.Invoke(_store);

        // A queue region can refuse a snapshot, and the replica then continues without it.
        Guard("Install", () => _machine.Install(new Source(snapshot)));
        _registers.Install(snapshot);
        _checker.Stood(_store, LastIndex, Digest(LastIndex));
    }

    private void ApplyPiece(ApplyContext context, ReadOnlySpan<Command> commands, int offset, ulong lastIndex)
    {
        _apply.Begin(lastIndex, context.TimeTicks);
        _commands.Clear();
        foreach (var command in commands)
        {
            // Every result is requested, so that all replicas can be compared.
            _apply.Add(isResultWanted: true);
            _commands.Add(command with { Payload = command.Payload[RegisterCodec.PairBytes..] });
        }

        Guard("Apply", () =>
        {
            var applied = _machine.Apply(_apply, CollectionsMarshal.AsSpan(_commands));
            if (applied != _commands.Count)
            {
                throw new InvalidOperationException($"it applied {applied} of {_commands.Count} commands");
            }
        });
        for (var i = 0; i < commands.Length; i++)
        {
            var result = _apply.ResultOf(i);
            _checker.Resulted(_store, commands[i].Position.Index, result.Span);
            if (context.IsResultWanted(offset + i))
            {
                context.SetResult(offset + i, (byte[])[.. context.ResultOf(offset + i).Span, .. result.Span]);
            }
        }

        if (commands.Length > 0 && commands[^1].Position.Index % _compareEvery == 0)
        {
            _checker.Stood(_store, commands[^1].Position.Index, Digest(commands[^1].Position.Index));
        }
    }

    private ulong Digest(ulong index)
    {
        if (_machine is IPartMachine { Digest: { } digest })
        {
            return digest;
        }

        var meta = new SnapshotMeta(new LogId(0, index), new ConfigurationEntry(0, Configuration.Empty), timeTicks: 0);
        var hash = 0UL;
        Guard("BeginSnapshot", () => hash = SnapshotDigest.Of(meta, _machine.BeginSnapshot()));
        return hash;
    }

    // An exception of a user's machine ends the simulation with a message, instead of stopping only its group. A
    // snapshot that cannot be read is a fault of the disk, which the store handles, or a crash of its process.
    private void Guard(string call, Action action)
    {
        try
        {
            action();
        }
        catch (SimulationFailedException failure)
        {
            _checker.Failed(failure);
            throw;
        }
        catch (Exception cause) when (!IsFaultOfStore(call, cause))
        {
            _checker.Threw(_store, LastIndex, call, cause);
        }
        catch (FileSystemException) when (call is nameof(Install))
        {
            _situations.Add(RareSituation.UnreadableSnapshot);
            throw;
        }
        catch (StorageDamagedException) when (call is nameof(Install))
        {
            _situations.Add(RareSituation.DamagedQueueSnapshot);
            throw;
        }
    }

    private bool IsFaultOfStore(string call, Exception cause) =>
        (_machine as IPartMachine)?.IsInjected(cause, isInstalling: call is nameof(Install)) == true
        || (call is nameof(Install) && cause is FileSystemException or SimulatedCrashException);

    private sealed class Writer(ISnapshotWriter registers, ISnapshotWriter machine) : ISnapshotWriter
    {
        private bool _areRegistersWritten;

        public bool WriteNext(ISnapshotSink sink)
        {
            if (_areRegistersWritten)
            {
                return machine.WriteNext(sink);
            }

            _areRegistersWritten = !registers.WriteNext(sink);
            return true;
        }

        public void Dispose()
        {
            registers.Dispose();
            machine.Dispose();
        }
    }

    /// <summary>The part of a snapshot that the user's machine wrote.</summary>
    internal sealed class Source(ISnapshotSource snapshot) : ISnapshotSource
    {
        public SnapshotMeta Meta => snapshot.Meta;

        public ReadOnlyMemory<byte> Manifest => snapshot.Manifest;

        public IReadOnlyList<SnapshotFile> Files { get; } = [.. snapshot.Files.Where(IsOfMachine)];

        public int Read(string file, long offsetBytes, Span<byte> into) => snapshot.Read(file, offsetBytes, into);

        public void Dispose() => snapshot.Dispose();

        private static bool IsOfMachine(SnapshotFile file) =>
            !string.Equals(file.Name, RegisterMachine.FileName, StringComparison.Ordinal);
    }
}
