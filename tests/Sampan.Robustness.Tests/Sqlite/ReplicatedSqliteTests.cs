using System.Diagnostics;
using Sampan.Base;
using Sampan.Robustness.Tests.Power;
using Sampan.TestClusters;
using Sampan.TestSupport;
using Sampan.TestSupport.Processes;
using Xunit.Abstractions;

namespace Sampan.Robustness.Tests.Sqlite;

/// <summary>
/// Purpose: the sample ReplicatedSqlite applies each payment once, whatever happens to its processes and disks.
/// SAMPAN_ROUNDS sets the number of kills and power failures, and SAMPAN_SEED selects them.
/// </summary>
[Collection(MemberCluster.TestsName)]
[Trait("Level", "Nightly"), Trait("Part", "sqlite")]
public sealed class ReplicatedSqliteTests(ITestOutputHelper output) : IDisposable
{
    private readonly Prng _prng = new((ulong)RunSettings.Read("SAMPAN_SEED", 1));
    private readonly PowerDirectory _room = new();
    private readonly List<LedgerProcess> _all = [];
    private string[] _settings = [];

    public void Dispose()
    {
        _all.ForEach(instance => instance.Dispose());
        _all.ForEach(instance => output.WriteLine($"Store {instance.Store}:\n{instance.Log}"));
        _room.Dispose();
    }

    [PowerFact("ext4")]
    public async Task Payments_survive_kills_power_cuts_a_lost_disk_and_a_deployment()
    {
        PowerDisk[] disks = [.. Enumerable.Range(1, 3).Select(id => new PowerDisk(_room, $"{id}", "ext4", 1L << 30))];
        _all.AddRange(disks.Select((disk, i) => new LedgerProcess((ulong)i + 1, $"{disk.Path}/data")));

        // With a short log, a store that was down often needs a snapshot.
        _settings =
        [
            .. _all.Select(instance => instance.Listing), "--Sampan:Founders=1,2,3", "--Sampan:SnapshotLogBytes=64KiB",
        ];
        _all.ForEach(Start);
        using var payers = new Payers(_all, 16, _prng.Fork());
        var rounds = RunSettings.Read("SAMPAN_ROUNDS", 12);
        for (var round = 0; round < rounds; round++)
        {
            await PayAsync(payers, 1 + _prng.NextBelow(3000));
            int[] victims = _prng.Chance(1, 3) ? [0, 1, 2] : [_prng.NextBelow(3)];
            var cut = round % 2 == 1 ? victims.Select(victim => disks[victim]).ToList() : [];
            cut.ForEach(disk => disk.Cut());
            Array.ForEach(victims, victim => _all[victim].Dispose());
            cut.ForEach(disk => disk.Restore());
            Array.ForEach(victims, victim => Start(_all[victim]));
        }

        await Task.WhenAll(_all.Select(payers.CatchUpAsync));
        _all[2].Dispose();
        Directory.Delete(_all[2].DataPath, recursive: true);
        Start(_all[2]);
        await ManageAsync("readmit", "3");
        await payers.CatchUpAsync(_all[2]);

        var build = LedgerProcess.Rebuild($"{_room.Path}/build");
        foreach (var instance in _all)
        {
            await PayAsync(payers, 1000);
            await instance.StopAsync();
            instance.Deploy(build);
            Start(instance);
            await payers.CatchUpAsync(instance);
        }

        await AssertExactAsync(payers);
        output.WriteLine($"{payers.Count} payments, {payers.Retries} retries, {rounds} kills and power failures");
        Assert.NotEqual(0, disks.Sum(disk => disk.Forgotten));
    }

    [Fact]
    public async Task Two_gigabytes_reach_a_new_store_with_a_small_heap_while_writes_continue()
    {
        _all.AddRange([new LedgerProcess(1, $"{_room.Path}/1"), new LedgerProcess(2, $"{_room.Path}/2")]);
        _settings = [.. _all.Select(instance => instance.Listing), "--Sampan:Founders=1"];
        _all.ForEach(Start);
        using var payers = new Payers([_all[0]], 16, _prng.Fork()) { Padding = 32_000 };
        var database = new FileInfo(_all[0].Database);
        while (!database.Exists || database.Length < 2L << 30)
        {
            await PayAsync(payers, 1000);
            database.Refresh();
        }

        payers.Padding = 0;
        var before = payers.Count;
        var clock = Stopwatch.StartNew();
        var adding = ManageAsync("1", "add", "2");
        var longest = TimeSpan.Zero;
        while (!adding.IsCompleted)
        {
            var begin = clock.Elapsed;
            await PayAsync(payers, 1);
            longest = TimeSpan.FromTicks(Math.Max(longest.Ticks, (clock.Elapsed - begin).Ticks));
        }

        await adding;
        output.WriteLine(
            $"{database.Length >> 20} MiB in {clock.Elapsed.TotalSeconds:F0} s, with {payers.Count - before} payments "
            + $"and a longest pause of {longest.TotalMilliseconds:F0} ms");
        Assert.InRange(payers.Count - before, 1000, int.MaxValue);
        await AssertExactAsync(payers);
    }

    private static Task PayAsync(Payers payers, int count)
    {
        var target = payers.Count + count;
        return Poll.UntilAsync(() => payers.Count >= target);
    }

    private void Start(LedgerProcess instance) => instance.Start(_settings);

    private async Task ManageAsync(params string[] arguments) => await Poll.UntilAsync(
        () => ChildProcess.RunAsync(
            new ProcessStartInfo(TestedProgram.Path, ["group", .. arguments, "--endpoints", _all[0].GrpcAddress])),
        run =>
        {
            output.WriteLine($"{run.Output}{run.Error}");
            return run.Code == 0 && !run.Output.Contains("already", StringComparison.Ordinal);
        });

    private async Task AssertExactAsync(Payers payers)
    {
        await payers.EndAsync();
        await Task.WhenAll(_all.Select(payers.CatchUpAsync));
        foreach (var instance in _all)
        {
            await instance.StopAsync();
            payers.AssertExact(instance);
            Assert.DoesNotContain("differs", instance.Log, StringComparison.Ordinal);
            Assert.DoesNotContain("other results", instance.Log, StringComparison.Ordinal);
        }
    }
}
