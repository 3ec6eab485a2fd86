using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.MultiRaft.Tests.Fixture;

namespace Sampan.MultiRaft.Tests;

/// <summary>Tests that a replica gets the missing ranges of attached files before it has the snapshot (I-97).</summary>
public sealed class AttachedFilesTests
{
    // The second file is larger than the window of a transfer.
    private static readonly Dictionary<string, int> _lengths = new(StringComparer.Ordinal)
    {
        ["a"] = 1000,
        ["b"] = 1_100_000,
        ["c"] = 5,
    };

    private readonly MemoryAttachedFiles _sent = new(_lengths);
    private readonly MemoryAttachedFiles _received = new(_lengths);
    private readonly List<string> _aborts = [];
    private HostCluster _cluster = null!; // Each test calls Start first.
    private HostUnderTest _away = null!; // Each test calls Start first.

    private static long TotalBytes => _lengths.Values.Sum();

    [Theory]
    [InlineData("x")]
    [InlineData("clear")]
    public void A_replica_gets_only_the_ranges_that_it_lacks(string command)
    {
        Start(command);
        _received.Files["a"] = _sent.Files["a"][..400];
        _received.Files["c"] = _sent.Files["c"];
        CatchUp();
        Assert.Equal(TotalBytes - 405, _received.ReceivedBytes);
        Assert.Empty(_aborts);
    }

    [Fact]
    public void The_snapshot_is_stored_only_when_the_attached_files_are_complete()
    {
        Start();
        _received.OnCall = _ => Assert.Equal(0, _away.Snapshots.Count);
        CatchUp();
    }

    [Fact]
    public void A_long_check_of_the_files_does_not_time_out()
    {
        Start();
        var checks = 0;
        _received.IsChecking = () =>
        {
            _cluster.Time.Advance(TimeSpan.FromMilliseconds(checks < 1000 ? 20 : 0));
            return ++checks < 1000;
        };
        CatchUp();
        Assert.Empty(_aborts);
    }

    [Theory]
    [InlineData("open", 1, false)]
    [InlineData("read", 3, false)]
    [InlineData("receive", 1, false)]
    [InlineData("receive", 1, true)]
    [InlineData("next", 2, false)]
    [InlineData("next", 2, true)]
    [InlineData("write", 3, false)]
    [InlineData("write", 3, true)]
    public void After_a_failure_the_next_transfer_continues(string call, int number, bool isFull)
    {
        Start();
        var calls = 0;
        _sent.OnCall = _received.OnCall = name =>
        {
            if (string.Equals(name, call, StringComparison.Ordinal) && ++calls == number)
            {
                throw isFull ? new StorageFullException("full") : new StorageDamagedException("damaged");
            }
        };
        CatchUp();
        Assert.True(calls > number);
        Assert.Equal(TotalBytes, _received.ReceivedBytes);
    }

    [Theory]
    [InlineData(-1, 5)]
    [InlineData(0, 0)]
    [InlineData(1, long.MaxValue)]
    public void An_invalid_request_ends_the_transfer(long offsetBytes, long lengthBytes)
    {
        Start(rewrite: frame => frame.Kind != SnapshotFrameKind.Request ? null : new SnapshotFrame
        {
            Kind = frame.Kind,
            Group = frame.Group,
            Transfer = frame.Transfer,
            Range = new AttachedRange("a", offsetBytes, lengthBytes),
        });
        CatchUp();
        Assert.Contains("is invalid", Assert.Single(_aborts), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1, 0, 0)]
    [InlineData(0, 1, 0)]
    [InlineData(0, 0, 1)]
    public void A_chunk_outside_the_requested_range_is_not_written(int file, long offsetBytes, int moreBytes)
    {
        Start(rewrite: frame => frame is not { Kind: SnapshotFrameKind.Chunk, Bytes.Length: 1000 }
            ? null
            : With(frame, frame.File + file, offsetBytes, new byte[1000 + moreBytes]));
        CatchUp();
        Assert.Contains("of an attached file at 0 are next", Assert.Single(_aborts), StringComparison.Ordinal);
    }

    [Fact]
    public void The_factory_never_sees_a_damaged_snapshot()
    {
        Start(rewrite: frame => frame.Kind != SnapshotFrameKind.Chunk
            ? null
            : With(frame, frame.File, frame.OffsetBytes, new byte[frame.Bytes.Length]));
        _received.OnCall = _ => Assert.NotEmpty(_aborts);
        CatchUp();
        Assert.Contains("CRC", Assert.Single(_aborts), StringComparison.Ordinal);
    }

    [Fact]
    public void A_replica_that_starts_with_a_damaged_attached_file_gets_it_again()
    {
        Start();
        CatchUp();
        _away.Stop();
        _received.Files.Remove("a");
        _away.InstallFault = new StorageDamagedException("a is missing");
        _away.Start();
        _away.Machines[new GroupId(1)].OnInstall = null;
        _cluster.RunUntil(() => _away.Commands(1).Count == 100);
        Assert.Equal(TotalBytes + 1000, _received.ReceivedBytes);
        Assert.Contains(_away.Remarks, remark => remark.Contains("a is missing", StringComparison.Ordinal));
    }

    [Fact]
    public void A_store_closes_its_snapshot_if_the_disk_fails_while_it_opens_the_attached_files()
    {
        Start();
        _sent.OnCall = _ => throw new IOException("input/output error");
        _away.Start();
        Assert.Throws<IOException>(() => _cluster.Run(TimeSpan.FromSeconds(10)));

        Array.ForEach([_cluster[1], _cluster[2], _cluster[3]], host => host.Stop());

        Assert.True(Assert.IsType<MemorySnapshot>(_sent.LastSent).IsDisposed);
    }

    private static SnapshotFrame With(SnapshotFrame frame, int file, long offsetBytes, byte[] bytes) => new()
    {
        Kind = frame.Kind,
        Group = frame.Group,
        Transfer = frame.Transfer,
        File = file,
        OffsetBytes = offsetBytes,
        Bytes = bytes,
    };

    // The first frame for which the function returns another one is replaced.
    private void Start(string command = "x", Func<SnapshotFrame, SnapshotFrame?>? rewrite = null)
    {
        (_cluster, _, _away) = ClusterSteps.Lagging(command);
        foreach (var (name, length) in _lengths)
        {
            _sent.Files[name] = [.. Enumerable.Range(0, length).Select(i => (byte)(i % 251))];
        }

        _cluster[1].Attached = _cluster[2].Attached = _cluster[3].Attached = _sent;
        _away.Attached = _received;
        _cluster.Network.Tap = (_, message) =>
        {
            if (message.Snapshot is { Kind: SnapshotFrameKind.Abort } abort)
            {
                _aborts.Add(abort.Reason);
            }

            Assert.True(message.Snapshot?.Kind != SnapshotFrameKind.Done || _received.IsComplete);
            if (message.Snapshot is { } frame && rewrite?.Invoke(frame) is { } other)
            {
                rewrite = null;
                return StoreMessage.Of(other);
            }

            return message;
        };
    }

    private void CatchUp()
    {
        _away.Start();
        _cluster.RunUntil(() => _away.Machines.GetValueOrDefault(new GroupId(1))?.Installs == 1 && _sent.Open == 0);
        Assert.All(_lengths.Keys, name => Assert.True(_sent.Files[name].AsSpan().SequenceEqual(_received.Files[name])));
        Assert.Equal((0, 0), (_received.Open, _away.Snapshots.OpenSinks));
    }
}
