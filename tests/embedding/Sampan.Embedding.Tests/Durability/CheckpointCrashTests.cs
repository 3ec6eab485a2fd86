using System.Text;
using Sampan.Base;
using Sampan.Commands.Tests;
using Sampan.Durability;
using Sampan.Io;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Testing.Files;

namespace Sampan.Embedding.Tests.Durability;

/// <summary>Purpose: a loss of power loses no complete checkpoint, and mixes no two states.</summary>
public sealed class CheckpointCrashTests
{
    private static readonly CheckpointId _id = new(Index: 1, Token: 1);

    [Fact]
    public void A_transfer_and_its_installation_survive_a_loss_of_power_at_each_call()
    {
        var leaderDisk = NewDisk();
        var writer = new CheckpointWriter(
            Open(leaderDisk), _id, path => new FrozenWork(_ => Write(leaderDisk, path, "new"), default));
        Assert.Null(writer.Prepare(_ => false, default));
        var snapshot = new MemorySnapshot(writer);
        var leader = Open(leaderDisk.Crash(new Prng(1)));

        var steps = 0;
        for (var call = 1; steps < 2; call++)
        {
            var disk = NewDisk();
            var follower = Open(disk);
            Write(disk, follower.StatePath, "old", syncs: true);
            disk.CrashAt(disk.CallCount + call, CrashPoint.Before);
            steps = 0;
            var failure = Record.Exception(() =>
            {
                Transfer(leader, follower, snapshot);
                steps++;
                Install(follower, snapshot);
                steps++;
            });
            Assert.True(failure is null or SimulatedCrashException, $"{failure}");
            for (var seed = 1UL; seed <= 4; seed++)
            {
                AssertRecovers(leader, Open(disk.Crash(new Prng(seed))), snapshot, steps);
            }
        }
    }

    private static void AssertRecovers(StateFolder leader, StateFolder follower, MemorySnapshot snapshot, int steps)
    {
        string[][] allowed = [["old old"], ["old old", string.Empty, "new new"], ["new new"]];
        Assert.Contains(ReadState(follower), allowed[steps], StringComparer.Ordinal);

        // A damaged part ends one transfer.
        if (steps == 0 && Record.Exception(() => Transfer(leader, follower, snapshot)) is StorageDamagedException)
        {
            Transfer(leader, follower, snapshot);
        }

        // A start installs a snapshot only if the state is older.
        if (ReadState(follower) != "new new")
        {
            Install(follower, snapshot);
        }

        Assert.Equal("new new", ReadState(follower));
    }

    private static SimulatedFileSystem NewDisk()
    {
        var disk = new SimulatedFileSystem(new Prng(1));
        disk.CreateDirectory("/data");
        disk.SyncDirectory("/");
        return disk;
    }

    private static StateFolder Open(SimulatedFileSystem disk)
    {
        var folder = new StateFolder(disk, "/data", new GroupId(1));
        folder.EnsureDirectory(folder.StatePath);
        return folder;
    }

    private static void Write(SimulatedFileSystem disk, string directory, string text, bool syncs = false)
    {
        disk.CreateDirectory(directory);
        foreach (var name in "ab")
        {
            using var file = disk.Open($"{directory}/{name}", FileOpenMode.CreateNew);
            file.Write(0, Encoding.ASCII.GetBytes(text));
            if (syncs)
            {
                file.Sync();
                disk.SyncDirectory(directory);
            }
        }
    }

    private static string ReadState(StateFolder folder) => string.Join(
        ' ',
        folder.Files.List(folder.StatePath).Select(name =>
            Encoding.ASCII.GetString(((SimulatedFileSystem)folder.Files).Peek($"{folder.StatePath}/{name}"))));

    private static void Transfer(StateFolder leader, StateFolder follower, MemorySnapshot snapshot)
    {
        var list = CheckpointList.Read(snapshot)!;
        using var source = new CheckpointSource(leader, _id.Index, list);
        using var sink = new CheckpointSink(follower, _id.Index, list);
        while (sink.NextMissing() is { } range)
        {
            if (range != AttachedRange.NotYet)
            {
                var bytes = new byte[range.LengthBytes];
                source.Read(range.File, range.OffsetBytes, bytes);
                sink.Write(range.File, range.OffsetBytes, bytes);
            }
        }
    }

    private static void Install(StateFolder folder, MemorySnapshot snapshot)
    {
        new CheckpointCopy(folder, snapshot).Run();
        folder.Replace();
    }
}
