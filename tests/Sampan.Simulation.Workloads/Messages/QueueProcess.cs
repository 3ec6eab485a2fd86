using Sampan.Base;
using Sampan.Io;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Queue.Machine;
using Sampan.Simulation.Checks;
using Sampan.Simulation.Stores;
using Sampan.Testing.Files;
using Sampan.Testing.Workers;

namespace Sampan.Simulation.Messages;

/// <summary>The queue regions of one process run, on the simulated disk of its store.</summary>
internal sealed class QueueProcess : IAttachedFiles, IDisposable
{
    /// <summary>The folder of all regions.</summary>
    public const string Folder = StoreLifecycle.DataPath + "/queue";

    private readonly SimulatedStore _store;
    private readonly SimulatedFileSystem _files;
    private readonly QueueOptions _options;
    private readonly QueueMachineFactory _factory;
    private readonly Prng _prng;
    private Instant _busyUntil;

    /// <summary>Creates it for the current process run of a store.</summary>
    public QueueProcess(SimulatedStore store, SimulatedProcess process, QueueOptions options, Prng prng)
    {
        _store = store;
        _files = store.Files;
        _options = options;
        _prng = prng;
        Process = process;
        _factory = new QueueMachineFactory(_files, Folder, options, static _ => { }, Stop) { OnDamage = Found };
    }

    /// <summary>The process.</summary>
    public SimulatedProcess Process { get; }

    /// <summary>Whether its regions have asked it to stop.</summary>
    public bool HasFailed { get; private set; }

    /// <summary>Whether all calls of its regions have ended. Only outside the rounds of its threads.</summary>
    public bool IsIdle => _busyUntil <= Process.Now;

    /// <summary>Whether a directory contains files or folders of the queue.</summary>
    public static bool HasNamesIn(string directory) =>
        directory is StoreLifecycle.DataPath || directory.StartsWith(Folder, StringComparison.Ordinal);

    /// <summary>Opens the region of a group.</summary>
    public SimulatedQueueRegion Create(GroupId group, MessageQueueChecker checker) => new(
        this, group, Call(() => (QueueMachine)_factory.Create(QueueStores.RegionOf(group))), checker);

    /// <summary>Deletes the region of a group.</summary>
    public void Delete(GroupId group) => Call(() => _factory.Delete(QueueStores.RegionOf(group)));

    /// <summary>
    /// Calls the regions. Threads have local times but share this memory, so a call first waits for the end of the
    /// previous one. Otherwise it could rely on a sync that a crash then takes back.
    /// </summary>
    public T Call<T>(Func<T> call)
    {
        Process.WaitUntil(_busyUntil);
        try
        {
            return call();
        }
        catch (SimulatedCrashException)
        {
            // The engine would take this for a failure of the state machine.
            Process.Crash();
            throw;
        }
        catch (FileSystemException cause)
        {
            // After some failures only the region stops. An administrator then restarts its store.
            Stop(cause);
            throw;
        }
        finally
        {
            _busyUntil = Instant.Max(_busyUntil, Process.Now);
        }
    }

    /// <summary>The same for a call without a result.</summary>
    public void Call(Action call) => Call(() =>
    {
        call();
        return true;
    });

    /// <summary>Flips a bit in some file of a region, which then counts as lost. False if there is no file.</summary>
    public bool TryDamage()
    {
        var paths = _files.Tree()
            .Where(path => path.StartsWith(Folder, StringComparison.Ordinal) && !path.EndsWith('/')).ToArray();
        if (paths.Length == 0 || paths[_prng.NextBelow(paths.Length)] is not { } chosen
            || _files.Peek(chosen).Length is not (> 0 and var lengthBytes))
        {
            return false;
        }

        _files.Damage(chosen, _prng.NextBelow(lengthBytes) / 512, SectorDamage.FlippedBit, _prng);
        _store.IsDamaged = true;
        return true;
    }

    /// <summary>Kills the process, and deletes the files of all regions.</summary>
    public void LoseFiles() => _store.LoseFiles(Folder);

    /// <summary>Whether an exception is a failure of the disk that ends the process.</summary>
    public bool IsEnding(Exception cause) =>
        (HasFailed || !Process.IsAlive) && cause is not SimulationFailedException;

    /// <summary>Whether the exception reports damage that was injected.</summary>
    public bool IsInjectedDamage(Exception cause) => _store.IsDamaged && cause is StorageDamagedException;

    /// <summary>
    /// Sometimes opens a region on a copy of the disk as a power failure now would leave it, and passes it to a check.
    /// </summary>
    public void MaybeCheckDisk(
        GroupId group, MessageQueueChecker checker, string invariant, Action<QueueMachine, IAttachedFiles> check)
    {
        if (HasFailed || !Process.IsAlive || _store.IsDamaged || !_prng.Chance(1, 3))
        {
            return;
        }

        var copy = CopyDisk();
        using var factory = new QueueMachineFactory(copy, Folder, _options, static _ => { }, Fail) { OnDamage = Fail };
        check((QueueMachine)factory.Create(QueueStores.RegionOf(group)), factory);

        void Fail(Exception cause) =>
            checker.Fail(invariant, $"a power failure would damage store {_store.Id}: {cause.Message}");
    }

    /// <summary>Returns the disk as a power failure now would leave it.</summary>
    public SimulatedFileSystem CopyDisk()
    {
        var copy = _files.Clone().Crash(_prng.Fork());
        copy.CapacityBytes = long.MaxValue;
        return copy;
    }

    /// <summary>Answers the request of another store's repair.</summary>
    public byte[] ReadCopy(GroupId group, string name, int positionBytes) =>
        Call(() => _factory.ReadCopy(QueueStores.RegionOf(group), name, positionBytes));

    /// <summary>Returns bytes of a region's file as this process sees them, without a call of the disk.</summary>
    public ReadOnlySpan<byte> Peek(GroupId group, AttachedRange range) =>
        _files.Peek($"{Folder}/q{group.Value}/{range.File}").AsSpan((int)range.OffsetBytes, (int)range.LengthBytes);

    /// <inheritdoc/>
    public IAttachedSource? OpenAttached(GroupId group, ISnapshotSource snapshot) =>
        Call(() => _factory.OpenAttached(QueueStores.RegionOf(group), snapshot)) is { } source
            ? new Source(this, source)
            : null;

    /// <inheritdoc/>
    public IAttachedSink? ReceiveAttached(GroupId group, ISnapshotSource snapshot) =>
        Call(() => _factory.ReceiveAttached(QueueStores.RegionOf(group), snapshot)) is { } sink
            ? new Sink(this, sink)
            : null;

    /// <inheritdoc/>
    public void Dispose() => _factory.Dispose();

    // Damage that no fault has caused ends the simulation.
    private void Found(StorageDamagedException damage)
    {
        if (!_store.IsDamaged && damage.InnerException is not FileSystemException)
        {
            Stop(damage);
        }
    }

    private void Stop(Exception cause)
    {
        if (cause is not SimulatedCrashException && Process.IsAlive)
        {
            HasFailed = true;
            _store.PartFailed("the queue", cause);
        }
    }

    private sealed class Source(QueueProcess process, IAttachedSource source) : IAttachedSource
    {
        public void Read(string file, long offsetBytes, Span<byte> into) => source.Read(file, offsetBytes, into);

        public void Dispose() => process.Call(source.Dispose);
    }

    private sealed class Sink(QueueProcess process, IAttachedSink sink) : IAttachedSink
    {
        public AttachedRange? NextMissing() => process.Call(sink.NextMissing);

        public void Write(string file, long offsetBytes, ReadOnlySpan<byte> bytes)
        {
            var copy = bytes.ToArray();
            process.Call(() => sink.Write(file, offsetBytes, copy));
        }

        public void Dispose() => process.Call(sink.Dispose);
    }
}
