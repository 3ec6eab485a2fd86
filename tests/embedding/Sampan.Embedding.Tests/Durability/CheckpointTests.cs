using System.Text;
using Sampan.Commands.Tests;
using Sampan.Durability;
using Sampan.Io;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.TestSupport;

namespace Sampan.Embedding.Tests.Durability;

/// <summary>Purpose: a store gets exactly the files of a checkpoint, and requests only what it lacks.</summary>
public sealed class CheckpointTests : IDisposable
{
    private const ulong Index = 7;

    private readonly string _root = Directory.CreateTempSubdirectory("sampan-checkpoint-").FullName;
    private readonly StateFolder _leader;
    private readonly StateFolder _follower;

    public CheckpointTests()
    {
        _leader = Open("leader");
        _follower = Open("follower");
    }

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public void A_start_deletes_a_checkpoint_that_the_database_has_not_finished()
    {
        var unfinished = Directory.CreateDirectory($"{_leader.PathOf(new(Index, 1))}.tmp").FullName;
        File.WriteAllText($"{unfinished}/1.sst", "linked");

        Assert.Empty(Open("leader").ListCheckpoints());
        Assert.False(Directory.Exists(unfinished));
    }

    [Fact]
    public void Only_missing_and_different_files_are_requested()
    {
        File.WriteAllText($"{_follower.StatePath}/1.sst", "same");
        File.WriteAllText($"{_follower.StatePath}/2.sst", "mine");
        File.WriteAllText($"{_follower.StatePath}/CURRENT", "it can change");
        var snapshot = Take(Index, "1.sst=same", "2.sst=your", "3.sst=new", "CURRENT=it can change", "LOCK=");

        Assert.Equal(["2.sst 0 4", "3.sst 0 3", "CURRENT 0 13"], Transfer(snapshot));
        Assert.Equal("mine", File.ReadAllText($"{_follower.StatePath}/2.sst"));
        Assert.Equal(["1.sst=same", "2.sst=your", "3.sst=new", "CURRENT=it can change", "LOCK="], Install(snapshot));

        Assert.Equal(["4.sst 0 1"], Transfer(Take(Index + 1, "3.sst=new", "4.sst=4")));
    }

    [Fact]
    public void A_received_checkpoint_becomes_the_state_without_a_copy_and_changes_no_other_checkpoint()
    {
        var (first, second) = (Take(Index, "db=same"), Take(Index + 1, "db=same"));
        Transfer(first);
        Transfer(second);
        File.WriteAllText($"{_follower.PathOf(new(Index, 1))}/.sampan-part-0", "left");
        Assert.Equal(["db=same"], Install(first));
        Assert.False(Directory.Exists(_follower.PathOf(new(Index, 1))));
        Assert.Equal(4, _follower.MeasureState());
        Assert.Throws<StorageDamagedException>(
            () => new CheckpointSource(_follower, Index, CheckpointList.Read(first)!));

        // The state did not open on a full disk, so the engine installs the snapshot again.
        Assert.Equal(["db=same"], Install(first));

        File.WriteAllText($"{_follower.StatePath}/db", "changed");
        Assert.Equal(["db=same"], Install(second));
    }

    [Fact]
    public void A_checkpoint_that_is_being_sent_is_copied()
    {
        var snapshot = Take(Index, "db=same");
        Transfer(snapshot);
        using var source = new CheckpointSource(_follower, Index, CheckpointList.Read(snapshot)!);
        Assert.Equal(["db=same"], Install(snapshot));
        File.WriteAllText($"{_follower.StatePath}/db", "changed");
        var sent = new byte[4];
        source.Read("db", 0, sent);
        Assert.Equal("same"u8, sent);
    }

    [Fact]
    public void An_interrupted_file_continues_and_a_damaged_part_is_requested_again()
    {
        var snapshot = Take(Index, "a=first", "b=0123456789");
        Assert.Equal(["a 0 5", "b 0 10"], Transfer(snapshot, bytesMax: 9));
        Assert.Equal(["b 4 6"], Transfer(snapshot, bytesMax: 2));

        File.WriteAllText(Directory.GetFiles(_follower.PathOf(new(Index, 1)), ".sampan*").Single(), "01x");
        Assert.Throws<StorageDamagedException>(() => Transfer(snapshot));
        Assert.Equal(["b 0 10"], Transfer(snapshot));
        Assert.Equal(["a=first", "b=0123456789"], Install(snapshot));
    }

    [Fact]
    public void A_damaged_checkpoint_is_neither_sent_nor_installed()
    {
        var snapshot = Take(Index, "a=right");
        Transfer(snapshot);
        File.WriteAllText($"{_follower.StatePath}/a", "old");
        File.WriteAllText($"{_follower.PathOf(new(Index, 1))}/a", "wrong");
        Assert.Throws<StorageDamagedException>(() => Install(snapshot));
        Assert.Equal("old", File.ReadAllText($"{_follower.StatePath}/a"));

        File.WriteAllText($"{_leader.PathOf(new(Index, 1))}/a", "wrong");
        using var source = new CheckpointSource(_leader, Index, CheckpointList.Read(snapshot)!);
        Assert.Throws<StorageDamagedException>(() => source.Read("a", 0, new byte[5]));
        Assert.Throws<StorageDamagedException>(() => source.Read("a", 1, new byte[5]));
        Assert.Throws<StorageDamagedException>(() => source.Read("../state/a", 0, new byte[1]));
    }

    [Fact]
    public void Canceled_work_runs_once_and_fails_even_if_it_returns()
    {
        var runs = 0;
        using (var work = new FrozenWork(_ => runs++, default))
        {
            work.Cancel();
            Assert.IsType<OperationCanceledException>(work.Run());
        }

        Assert.Equal(1, runs);
    }

    [Theory]
    [InlineData("..")]
    [InlineData("../a")]
    [InlineData("a\\b")]
    [InlineData("c:a")]
    [InlineData("")]
    [InlineData(".sampan-part-0")]
    public void A_list_with_a_path_or_a_reserved_name_is_refused(string name) => Assert.Throws<StorageDamagedException>(
        () => CheckpointList.Decode(new CheckpointList(1, [new(name, 0, false, new byte[32])]).Encode()));

    [Fact]
    public void A_truncated_list_is_refused()
    {
        var bytes = CheckpointList.Read(Take(Index, "a=1", "b=2"))!.Encode();
        Assert.All(
            Enumerable.Range(0, bytes.Length),
            length => Assert.Throws<StorageDamagedException>(() => CheckpointList.Decode(bytes[..length])));
    }

    [Fact]
    public void A_checkpoint_stays_while_it_is_used_recorded_or_the_newest_transfer()
    {
        ulong[] indexes = [1, 2, 3, 8, 9];
        Array.ForEach(indexes, index => Take(index, "a=1"));
        _leader.DurableIndex = Index;
        _leader.Pin(new(2, 1));
        _leader.Sweep(hasSnapshot: index => index == 3);

        Assert.Equal([2, 3, 9], indexes.Where(index => Directory.Exists(_leader.PathOf(new(index, 1)))));
        Assert.Equal(3, Open("leader").ListCheckpoints().Length);
    }

    [Fact]
    public void A_backup_of_format_1_is_installed()
    {
        var path = Path.Combine(RepositoryRoot.Path, "tests/compatibility/durable-state-1.txt");
        var stored = File.ReadAllLines(path).Select(line => line.Split(": ")).Where(parts => !parts[0].Contains(' '))
            .Select(parts => (parts[0], new System.Buffers.ReadOnlySequence<byte>(Convert.FromHexString(parts[1]))));
        Assert.Equal(["1.sst=one", "CURRENT=two"], Install(new MemorySnapshot(new Machine.FrozenFiles([.. stored]))));
    }

    private StateFolder Open(string store)
    {
        Directory.CreateDirectory($"{_root}/{store}");
        var folder = new StateFolder(new OsFileSystem(), $"{_root}/{store}", new(1));
        folder.EnsureDirectory(folder.StatePath);
        return folder;
    }

    private MemorySnapshot Take(ulong index, params string[] files)
    {
        var writer = new CheckpointWriter(_leader, new(index, 1), path => new FrozenWork(_ => Write(path), default));
        Assert.Null(writer.Prepare(name => name.EndsWith(".sst", StringComparison.Ordinal), default));
        return new MemorySnapshot(writer) { Last = new LogId(1, index) };

        void Write(string path)
        {
            Directory.CreateDirectory(path);
            Array.ForEach(files, file => File.WriteAllText($"{path}/{file.Split('=')[0]}", file.Split('=')[1]));
        }
    }

    // Returns the requests. The connection is lost after a number of bytes.
    private List<string> Transfer(MemorySnapshot snapshot, long bytesMax = long.MaxValue)
    {
        var list = CheckpointList.Read(snapshot)!;
        using var source = new CheckpointSource(_leader, snapshot.Last.Index, list);
        using var sink = new CheckpointSink(_follower, snapshot.Last.Index, list);
        var requests = new List<string>();
        while (bytesMax > 0 && sink.NextMissing() is { } range)
        {
            if (range != AttachedRange.NotYet)
            {
                requests.Add($"{range.File} {range.OffsetBytes} {range.LengthBytes}");
                var bytes = new byte[Math.Min(range.LengthBytes, bytesMax)];
                source.Read(range.File, range.OffsetBytes, bytes);
                sink.Write(range.File, range.OffsetBytes, bytes);
                bytesMax -= bytes.Length;
            }
        }

        return requests;
    }

    private string[] Install(MemorySnapshot snapshot)
    {
        new CheckpointCopy(_follower, snapshot).Run();
        _follower.Replace();
        return
        [
            .. Directory.GetFiles(_follower.StatePath).Order(StringComparer.Ordinal)
                .Select(path => $"{Path.GetFileName(path)}={File.ReadAllText(path, Encoding.UTF8)}"),
        ];
    }
}
