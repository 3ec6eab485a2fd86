using Sampan.Base;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Regions.Machine.Tests.Fixture;
using Sampan.Regions.Protocol;
using Sampan.Sessions;
using Sampan.Testing.Regions;
using static Sampan.Regions.Machine.Tests.Fixture.TestRegion;

namespace Sampan.Regions.Machine.Tests;

public sealed class SnapshotTests
{
    /// <summary>A range or an open move that a replica does not know would give a key two owners.</summary>
    [Fact]
    public void Snapshot_has_range_open_move_outcomes_and_sessions()
    {
        var source = new TestRegion(1, hasAllKeys: true);
        var target = new TestRegion(2);
        source.Put("p", "1");
        source.MoveTo(target, "m", end: null);
        target.Put("x", new string('x', 1_000_000));
        target.Prepare(source, "m", "n");
        var snapshot = MemorySnapshot.Of(target.Machine, index: 77);
        Assert.InRange(snapshot.LargestPartBytes, 1, 256 * 1024);

        var copy = new TestRegion(2);
        copy.Machine.Install(snapshot);
        Assert.Equal(77UL, copy.Machine.AppliedIndex);
        Assert.Equal(snapshot.Bytes, MemorySnapshot.Of(copy.Machine).Bytes);
        Assert.Equal(source.Id, copy.Machine.Report.Move!.Value.Target);
        Assert.Equal(("1", "NotHere"), (copy.Get("p"), copy.Get("m")));
        Assert.True(copy.ApplyMove(RegionFormat.AbortMove(source.Id, 1)).Outcome!.Value.IsMoved);
    }

    /// <summary>No key from before the installation remains (O11), and other regions keep theirs.</summary>
    [Fact]
    public void Installation_replaces_all_keys()
    {
        var storage = new SimulatedRegionStorage();
        var machines = new ulong[] { 1, 2, 3 }
            .Select(id => new RegionMachine(new GroupId(id), storage, hasAllKeys: true)).ToArray();
        foreach (var machine in machines)
        {
            Run(machine, 1, RequestFormat.EncodeOpen(), Put("old"));
        }

        var before = MemorySnapshot.Of(machines[2]).Bytes;
        var empty = new TestRegion(2, hasAllKeys: true);
        var snapshot = MemorySnapshot.Of(empty.Machine);
        machines[1].Install(snapshot);
        Assert.Equal(snapshot.Bytes, MemorySnapshot.Of(machines[1]).Bytes);
        Assert.Equal(before, MemorySnapshot.Of(machines[2]).Bytes);

        new RegionMachineFactory(storage, new GroupId(1)).Delete(new GroupId(1));
        Assert.Equal(0UL, new RegionMachine(new GroupId(1), storage, true).AppliedIndex);
        Assert.Equal(before, MemorySnapshot.Of(machines[2]).Bytes);
    }

    [Fact]
    public void Snapshot_that_ends_too_early_is_refused()
    {
        var region = new TestRegion(1, hasAllKeys: true);
        region.Put("a", "1");
        var whole = MemorySnapshot.Of(region.Machine).Bytes;
        foreach (var length in new[] { 0, 3, 20, whole.Length - 1 })
        {
            Assert.Throws<InvalidDataException>(
                () => new TestRegion(1).Machine.Install(new MemorySnapshot(whole[..length], index: 1)));
        }
    }

    /// <summary>
    /// After a crash, the storage has the state after exactly the commands up to the applied index. The size of the
    /// batches has no effect on state and results (R42).
    /// </summary>
    [Fact]
    public void Crashes_and_batches_change_neither_state_nor_results()
    {
        for (var seed = 1UL; seed <= 60; seed++)
        {
            var prng = new Prng(seed);
            var commands = Commands(prng);
            var expected = new RegionMachine(new GroupId(1), new SimulatedRegionStorage(), true);
            var results = commands.Select((command, i) => Run(expected, (ulong)i + 1, command)[0]).ToArray();

            var storage = new SimulatedRegionStorage();
            var machine = new RegionMachine(new GroupId(1), storage, true);
            while (machine.AppliedIndex < (ulong)commands.Count)
            {
                var done = (int)machine.AppliedIndex;
                var batch = commands.Skip(done).Take(prng.NextBetween(1, 20)).ToArray();
                Assert.Equal(results[done..(done + batch.Length)], Run(machine, (ulong)done + 1, batch));
                if (prng.Chance(1, 10))
                {
                    storage = storage.Crash(prng);
                    machine = new RegionMachine(new GroupId(1), storage, true);
                }
                else if (prng.Chance(1, 3))
                {
                    storage.Flush();
                }
            }

            Assert.Equal(MemorySnapshot.Of(expected).Bytes, MemorySnapshot.Of(machine).Bytes);
        }
    }

    /// <summary>Some commands write what is pending first. That batch must not have their time (I-16).</summary>
    [Fact]
    public void Crash_within_a_command_of_any_kind_leaves_the_state_before_or_after_it()
    {
        foreach (var kind in Enum.GetValues<RegionCommandKind>())
        {
            for (var seed = 1UL; seed <= 60; seed++)
            {
                // A region stores its time if it has a key that expires.
                var region = new TestRegion(1, hasAllKeys: true);
                region.Write(WriteOperation.Put(Bytes("a"), Bytes("1")) with { LifeMilliseconds = 1 });
                region.Storage.Flush();
                var (index, before) = (region.Machine.AppliedIndex, MemorySnapshot.Of(region.Machine).Bytes);
                region.TimeTicks += TimeSpan.TicksPerSecond;
                region.Apply(RegionFormat.Command(kind, new ByteWriter()));
                var after = MemorySnapshot.Of(region.Machine).Bytes;

                var found = new RegionMachine(region.Id, region.Storage.Crash(new Prng(seed)), hasAllKeys: true);

                Assert.Equal(found.AppliedIndex == index ? before : after, MemorySnapshot.Of(found).Bytes);
            }
        }
    }

    /// <summary>Large commands are written in several batches, each with the index of its last command.</summary>
    [Fact]
    public void Crash_between_two_batches_of_a_call_keeps_whole_commands()
    {
        var found = new SortedSet<ulong>();
        for (var seed = 1UL; seed <= 6; seed++)
        {
            var region = new TestRegion(1, hasAllKeys: true);
            region.Storage.Flush();
            var large = WriteOperation.Put(Bytes("large"), new byte[1 << 20]);
            var commands = Enumerable.Range(0, 6)
                .Select(_ => region.Next(WriteOperation.Add(Bytes("n"), 1), large, large));
            region.ApplyAll([.. commands]);
            var storage = region.Storage.Crash(new Prng(seed));
            var index = new RegionMachine(region.Id, storage, hasAllKeys: true).AppliedIndex;
            var key = new State.RegionKeys(region.Id).Key("n"u8);
            var count = storage.TryRead(key, out var value) ? Text(StoredValue.Decode(value).Value) : "0";
            Assert.Equal(count, (index - 1).ToString(System.Globalization.CultureInfo.InvariantCulture));
            found.Add(index);
        }

        Assert.InRange(found.Count, 2, 7);
    }

    private static List<ReadOnlyMemory<byte>> Commands(Prng prng)
    {
        var commands = new List<ReadOnlyMemory<byte>> { RequestFormat.EncodeOpen() };
        var other = new TestRegion(2);
        var version = 1UL;
        for (var i = 1UL; i <= 200; i++)
        {
            var key = Bytes(((char)('a' + prng.NextBelow(6))).ToString());
            var operation = prng.NextBelow(6) switch
            {
                0 => WriteOperation.Append(key, key),
                1 => WriteOperation.Add(key, 1).ReturnPrevious(),
                2 => WriteOperation.Put(key, Bytes("1")).IfAbsent(),
                3 => WriteOperation.DeleteRange(key, default),
                4 => WriteOperation.Delete(key).IfRevision(i - 1),
                _ => WriteOperation.Put(key, Bytes("2")),
            };
            var second = WriteOperation.Append(Bytes("g"), Bytes("x")).IfRevision(i - 1);
            var command = RegionFormat.Write(operation, second);
            RequestFormat.Place(command, new SessionPosition(1, i - (prng.Chance(1, 5) ? 1UL : 0), Math.Max(1, i - 3)));
            commands.Add(command);
            if (prng.Chance(1, 30))
            {
                var end = (char)('h' - version);
                commands.Add(RegionFormat.PrepareMove(new(other.Id, version, Range(end.ToString(), null))));
                commands.Add(RegionFormat.FinishMove(new(version, IsMoved: true, ++version)));
            }
        }

        return commands;
    }

    private static ReadOnlyMemory<byte> Put(string key)
    {
        var command = RegionFormat.Write(WriteOperation.Put(Bytes(key), default));
        RequestFormat.Place(command, new SessionPosition(1, 1, 1));
        return command;
    }

    private static string[] Run(RegionMachine machine, ulong index, params ReadOnlyMemory<byte>[] commands)
    {
        var context = new ApplyContext();
        context.Begin(index + (ulong)commands.Length - 1, timeTicks: 0);
        var entries = commands.Select((bytes, i) => new Command(new LogId(1, index + (ulong)i), 0, bytes)).ToArray();
        Array.ForEach(entries, _ => context.Add(isResultWanted: true));
        machine.Apply(context, entries);
        return [.. entries.Select((_, i) => Convert.ToHexString(context.ResultOf(i).Span))];
    }
}
