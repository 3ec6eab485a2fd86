using Sampan.Base;
using Sampan.Io;
using Sampan.Testing.Files;
using Sampan.TestSupport.Levels;

namespace Sampan.Store.Tests;

/// <summary>
/// Tests one fault at every file system call of a whole store, and one crash at every call. Afterwards, every
/// acknowledged write exists, the next start succeeds, and a full disk has only caused a delay.
/// </summary>
public sealed class FaultSweepTests
{
    [Theory]
    [InlineData(FileFailure.Device, false)]
    [InlineData(FileFailure.Device, true)]
    [InlineData(FileFailure.NoSpace, false)]
    [InlineData(FileFailure.NoSpace, true)]
    [Trait("Level", "Slow"), Trait("Part", "seeds")]
    public void A_fault_anywhere_loses_nothing_that_was_acknowledged(FileFailure failure, bool isLasting)
    {
        var whole = Begun();
        var before = Counts(whole.Files);
        whole.Work();
        Assert.Null(whole.Failure);
        var faults = from kind in Enum.GetValues<FileCallKind>()
                     from nth in Enumerable.Range(1, (int)(whole.Files.CountOf(kind) - before[kind]))
                     select new FileFault { Kind = kind, Nth = nth, Failure = failure, IsLasting = isLasting };
        var count = 0;
        foreach (var fault in faults)
        {
            if (count++ % 3 == 0 || TestLevel.IsNightly)
            {
                Try(fault);
            }
        }

        Assert.InRange(count, 300, 5000);
    }

    [Fact]
    [Trait("Level", "Slow")]
    public void Two_ends_anywhere_lose_nothing_that_was_acknowledged()
    {
        var whole = Begun();
        var before = whole.Files.CallCount;
        whole.Work();
        var prng = new Prng(9);
        for (var call = before + 1; call <= whole.Files.CallCount; call++)
        {
            var first = Begun();
            first.Files.CrashAt(call, (CrashPoint)prng.NextBelow(3));
            first.Work();
            for (var outcome = 0; outcome < 2; outcome++)
            {
                var disk = outcome == 0 ? first.Files.Clone().Kill() : first.Files.Clone().Crash(prng);
                var second = new SimulatedProcessRun(disk);
                disk.CrashAt(disk.CallCount + prng.NextBetween(1, 90), CrashPoint.Midway);
                second.Start();
                AssertKept(disk.Crash(prng), first.Acknowledged, $"call {call}");
            }
        }
    }

    private static void Try(FileFault fault)
    {
        var life = Begun();
        life.Files.AddFault(fault);
        life.Work();
        if (life.Failure is null)
        {
            life.Files.ClearFaults();
            life.RunFor(TimeSpan.FromSeconds(30));
            var add = life.Add();
            life.RunFor(TimeSpan.FromSeconds(1));
            Assert.True(add.IsCompletedSuccessfully, $"{fault}: nothing is taken when it is over: {add.Exception}");
        }
        else
        {
            // A full disk stops the store only if the log itself cannot continue.
            var isLog = life.Failure is FileSystemException failed
                && failed.FilePath.StartsWith("data/log", StringComparison.Ordinal);
            Assert.True(fault.Failure == FileFailure.Device || isLog || IsSync(fault), $"{fault}: {life.Failure}");
        }

        AssertKept(life.Files.Clone().Kill(), life.Acknowledged, $"{fault}, kill");
        AssertKept(life.Files.Clone().Crash(new Prng((ulong)fault.Nth)), life.Acknowledged, $"{fault}, power");
        // If the sync of a directory failed, later process runs can lose the names too, as long as the cache still
        // shows them. Therefore an administrator must remount the disk first (docs/operate/troubleshooting.md). File
        // contents are written again at the start.
        if (fault.Kind != FileCallKind.SyncDirectory)
        {
            AssertWorksOn(life, fault);
        }

        // An embedding program continues to run, and must be able to remount the disk (I-61).
        life.Close();
        Assert.True(life.Files.OpenFiles.Count == 0, $"{fault}: {string.Join(", ", life.Files.OpenFiles)} stay open");
    }

    // Kills the process, runs the next one with the contents of the cache, and then simulates a power failure.
    private static void AssertWorksOn(SimulatedProcessRun life, FileFault fault)
    {
        var next = new SimulatedProcessRun(life.Files.Clone().Kill());
        next.Start();
        next.Work();
        var acknowledged = life.Acknowledged + next.Acknowledged;
        AssertKept(next.Files.Crash(new Prng((ulong)fault.Nth)), acknowledged, $"{fault}, kill, power");
    }

    private static void AssertKept(SimulatedFileSystem disk, int acknowledged, string what)
    {
        var next = new SimulatedProcessRun(disk);
        next.Start();
        next.RunFor(TimeSpan.FromSeconds(5));
        Assert.True(next.Failure is null, $"{what}: the next life failed: {next.Failure}");
        Assert.True(
            next.Sum >= acknowledged,
            $"{what}: {acknowledged} acknowledged, {next.Sum} found; {string.Join("; ", next.Remarks)}");
    }

    private static SimulatedProcessRun Begun()
    {
        var life = new SimulatedProcessRun(new SimulatedFileSystem(new Prng(5)));
        life.Start();
        return life;
    }

    private static bool IsSync(FileFault fault) =>
        fault.Kind is FileCallKind.Sync or FileCallKind.SyncData or FileCallKind.SyncDirectory;

    private static Dictionary<FileCallKind, long> Counts(SimulatedFileSystem files) =>
        Enum.GetValues<FileCallKind>().ToDictionary(kind => kind, files.CountOf);
}
