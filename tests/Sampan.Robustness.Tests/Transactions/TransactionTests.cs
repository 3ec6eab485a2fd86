using Sampan.Base;
using Sampan.Placement.Queries;
using Sampan.TestClusters;
using Xunit.Abstractions;
using static Sampan.KeyWrite;
using static Sampan.Robustness.Tests.Transactions.TransactionLoad;

namespace Sampan.Robustness.Tests.Transactions;

/// <summary>
/// Purpose: writes across regions take effect entirely or not at all on real members. SAMPAN_SECONDS sets the least
/// duration of the faults, SAMPAN_BACKUPS the number of backups, and SAMPAN_SEED selects the calls.
/// </summary>
[Collection(MemberCluster.TestsName)]
[Trait("Level", "Nightly"), Trait("Part", "transactions")]
public sealed class TransactionTests : IDisposable
{
    private readonly Prng _prng = new((ulong)RunSettings.Read("SAMPAN_SEED", 1));
    private readonly MemberCluster _cluster = new();
    private readonly ITestOutputHelper _output;
    private readonly SampanClient _client;

    public TransactionTests(ITestOutputHelper output) =>
        (_output, _client) = (output, TwoRegions.Connect(AddressesOf(_cluster)));

    private KeyValueStore Store => _client.KeyValues();

    public void Dispose()
    {
        _client.Dispose();
        _cluster.Dispose();
    }

    [Fact]
    public async Task Appends_to_lists_are_strictly_serializable()
    {
        var lists = new AppendedLists();
        await _cluster.ReadyAsync(0, 1, 2);

        await KillMembersDuringAsync(lists.UseAsync);

        await lists.CheckAsync(Store);
    }

    [Fact]
    public async Task Transfers_keep_the_sum()
    {
        await _cluster.ReadyAsync(0, 1, 2);
        await Bank.OpenAsync(Store);
        var opened = await Bank.AuditAsync(Store);

        await KillMembersDuringAsync(Bank.UseAsync);

        Assert.NotEqual(opened, await Bank.AuditAsync(Store), StringComparer.Ordinal);
        await _cluster.UntilAsync("the keys expire", () => Bank.HaveLimitsExpiredAsync(Store));
    }

    [Fact]
    public async Task Each_backup_during_transfers_restores_to_the_sum()
    {
        await _cluster.ReadyAsync(0, 1, 2);
        await Bank.OpenAsync(Store);
        string[] files = [.. Enumerable.Range(0, RunSettings.Read("SAMPAN_BACKUPS", 100))
            .Select(number => $"{_cluster.Members[0].DataPath}.{number}.backup")];
        await using (var load = new TransactionLoad(_cluster, _prng, Bank.UseAsync))
        {
            await _cluster.UntilAsync("splits, merges and crashes", () => Task.FromResult(load.HasAllFaults));
            foreach (var file in files)
            {
                await load.ProgressAsync(calls: 50);
                var parts = await _client.Group(0).ReadBackupAsync().Select(part => part.ToArray()).ToListAsync();
                await File.WriteAllBytesAsync(file, parts.SelectMany(part => part).ToArray());
            }

            await load.StopAsync();
            _output.WriteLine($"{files.Length} backups during {load}");
        }

        _cluster.Members.ForEach(member => member.Kill());
        using var restored = new MemberCluster(members: 1);
        await restored.ReadyAsync(0);
        var balances = new HashSet<string>(StringComparer.Ordinal);
        foreach (var file in files)
        {
            restored.Members[0].Kill();
            await restored.Members[0].RestoreAsync(file, "backup");
            restored.Members[0].Start();
            using var client = TwoRegions.Connect(AddressesOf(restored));
            Assert.True(balances.Add(await Bank.AuditAsync(client.KeyValues())), $"{file} has no new transfer");
        }
    }

    [Fact]
    public async Task Keys_of_a_crashed_caller_are_free_within_three_seconds()
    {
        await _cluster.ReadyAsync(0, 1, 2);
        await TwoRegions.SplitAsync(_client, "m", members: 3);
        await Store.WriteAsync(Add("ann", 0), Add("zoe", 0));
        for (var round = 1; round <= 10; round++)
        {
            var crash = await CrashAsync(round % 2 == 0 ? CrashingCaller.AfterDecision : CrashingCaller.BeforeDecision);

            var received = await Store.AddAsync("zoe", 0);

            var blocked = MemberCluster.Time.GetElapsedTime(crash);
            _output.WriteLine($"blocked for {blocked.TotalSeconds:F2} s");
            Assert.InRange(blocked.TotalSeconds, 0.5, 3);
            Assert.Equal((round / 2, -round / 2), (received, await Store.AddAsync("ann", 0)));
        }
    }

    [Fact]
    public async Task Write_whose_home_is_lost_is_a_problem_until_a_rescue_lists_it()
    {
        await _cluster.ReadyAsync(0, 1, 2);
        await TwoRegions.SplitAsync(_client, "m", members: 3);
        await Store.WriteAsync(Add("ann", 0), Add("zoe", 0));
        var stores = await TwoRegions.PlacementOf(_client).ReadAsync(new ListStores());
        await TwoRegions.MoveFirstAsync(_client, stores.Single(store => store.Report.Name is "m2").Report.Store);

        await CrashAsync(CrashingCaller.BeforeDecision, before: () => _cluster.Members[2].Kill());

        await _cluster.UntilAnswersAsync(0, "/metrics", "sampan_problems{code=\"keys_blocked\"");
        var status = await RunUntilAsync(said => said.Contains("1 write has", StringComparison.Ordinal), "status");
        Assert.DoesNotContain("zoe", status, StringComparison.Ordinal);
        await _cluster.UntilAsync(
            "m2 is removed", async () => (await _cluster.RunAsync("member", "remove", "m2", "--force")).Code == 0);
        const string Listed = "assume that the write of ann, zoe is aborted";
        var rescue = await RunUntilAsync(said => said.Contains("again", StringComparison.Ordinal), "region", "rescue");
        Assert.Contains(Listed, rescue, StringComparison.Ordinal);
        Assert.Contains("no common point in time", rescue, StringComparison.Ordinal);
        Assert.Equal(0, await Store.AddAsync("zoe", 0));
        await RunUntilAsync(said => !said.Contains("1 write has", StringComparison.Ordinal), "status");
        Assert.Contains(
            _cluster.Members.SelectMany(one => one.Said), line => line.Contains(Listed, StringComparison.Ordinal));
    }

    private async Task<string> RunUntilAsync(Func<string, bool> isExpected, params string[] command)
    {
        var said = await TestSupport.Poll.UntilAsync(async () => (await _cluster.RunAsync(command)).Said, isExpected);
        _output.WriteLine(said);
        return said;
    }

    private async Task<long> CrashAsync(byte step, Action? before = null) => Assert.NotNull(
        await CrashingCaller.RunAsync(AddressesOf(_cluster), step, async store =>
        {
            // Afterwards, the caller knows both regions, and has a session in each.
            await store.AddAsync("ann", 0);
            await store.AddAsync("zoe", 0);
            before?.Invoke();
            await store.WriteAsync(Add("ann", -1), Add("zoe", 1));
        }));

    private async Task KillMembersDuringAsync(Func<KeyValueStore, Prng, Task> work)
    {
        await using var load = new TransactionLoad(_cluster, _prng, work);
        var (begun, seconds) = (MemberCluster.Time.GetTimestamp(), RunSettings.Read("SAMPAN_SECONDS", 120));
        var kills = 0;
        while (MemberCluster.Time.GetElapsedTime(begun).TotalSeconds < seconds || (!load.HasAllFaults && kills < 100))
        {
            await load.ProgressAsync(_prng.NextBetween(200, 600));
            var killed = ++kills % 5 == 0 ? _cluster.Members : [_cluster.Members[_prng.NextBelow(3)]];
            killed.ForEach(member => member.Kill());
            await load.ProgressAsync(calls: killed.Count == 1 ? 50 : 0);
            killed.ForEach(member => member.Start());
            await _cluster.ReadyAsync(0, 1, 2);
        }

        await load.StopAsync();
        _output.WriteLine($"{kills} kills, {load}");
        Assert.True(load.HasAllFaults);
    }
}
