using Sampan.Base;
using Sampan.Io;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Storage.Identity;
using Sampan.Storage.Log;
using Sampan.Storage.Recovery;
using Sampan.Testing.Files;

namespace Sampan.Storage.Tests.Recovery;

/// <summary>Purpose: a restored store begins with all states, or not at all.</summary>
public sealed class FirstStateTests
{
    private static readonly LogId _last = new(1_000_000_007, 1_000_000_009);

    [Fact]
    public void Many_groups_begin_at_their_positions()
    {
        var files = new SimulatedFileSystem(new Prng(1));
        Write(files, groups: 600);
        AssertWhole(files, groups: 600);
    }

    /// <summary>A start in an unfinished directory would begin an empty store in place of this one.</summary>
    [Fact]
    public void A_power_failure_leaves_the_whole_store_or_none()
    {
        var (whole, refused) = (0, 0);
        for (var call = 1; ; call++)
        {
            var files = new SimulatedFileSystem(new Prng((ulong)call));
            files.CrashAt(call, (CrashPoint)(call % 3));
            try
            {
                Write(files, groups: 2);
                break;
            }
            catch (SimulatedCrashException)
            {
                var left = files.Crash(new Prng((ulong)call));
                if (left.FileExists($"{DataDirectory.Folder}/{StoreDirectory.IdentityName}"))
                {
                    AssertWhole(left, groups: 2);
                    whole++;
                }
                else if (left.DirectoryExists(DataDirectory.Folder)
                    && left.List(DataDirectory.Folder).Any(name => name is "log" or "snapshots"))
                {
                    Assert.Throws<StoreRefusedException>(
                        () => StoreDirectory.Open(left, DataDirectory.Folder, DataDirectory.Identity));
                    refused++;
                }
                else
                {
                    // With this file, a new member of etcd's cluster would have the IDs of the restored one.
                    Assert.Null(FirstState.OriginIn(left, DataDirectory.Folder));
                }
            }
        }

        Assert.True(whole > 0 && refused > 0, $"{whole} whole, {refused} refused");
    }

    private static void Write(SimulatedFileSystem files, int groups) =>
        new FirstState(files, DataDirectory.Folder)
        {
            Identity = DataDirectory.Identity,
            SegmentBytes = 16 << 20,
            Origin = "a test"u8.ToArray(),
        }.Write(
        [
            .. Enumerable.Range(1, groups).Select(group => new FirstGroup
            {
                Group = new GroupId((ulong)group),
                Members = DataDirectory.Three,
                State = new OneFile(),
                Last = _last,
            }),
        ]);

    private static void AssertWhole(IFileSystem files, int groups)
    {
        using var directory = StoreDirectory.Open(files, DataDirectory.Folder, DataDirectory.Identity);
        Assert.True(directory.IsComplete);
        var options = new LogOptions
        {
            SegmentBytes = 16 << 20,
            EntryBytesMax = 4096,
            Owner = directory.Identity.Incarnation,
            MustExist = true,
        };
        using var log = SegmentedLog.Open(files, directory.LogPath, options, out var found);
        Assert.Equal(groups, found.Groups.Count);
        var snapshots = new Storage.Snapshots.SnapshotStorage(files, directory.SnapshotPath);
        foreach (var group in found.Groups)
        {
            Assert.Equal((_last, _last.Index), (group.Base, group.HardState.Commit));
            Assert.Single(snapshots.Recover(group.Group, group.Snapshots, []));
        }
    }

    private sealed class OneFile : ISnapshotWriter
    {
        public bool WriteNext(ISnapshotSink sink)
        {
            sink.BeginFile("state");
            sink.Write("state"u8);
            return false;
        }

        public void Dispose()
        {
        }
    }
}
