using Sampan.Placement;
using Sampan.Server.Tests.Queue;
using Sampan.TestClusters;

namespace Sampan.Server.Tests.Health;

/// <summary>Purpose: the wrong clock of a minority does not expire keys, and operators see wrong clocks.</summary>
[Trait("Level", "Slow")]
public sealed class ClockTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-clock-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Only_the_clocks_of_a_majority_expire_keys()
    {
        ShiftedTime[] clocks = [new(), new(), new() { Days = -3 }];
        await using var cluster = await TestCluster.StartAsync(
            [.. TestStore.OptionsOf(3, _folder).Zip(clocks, (options, time) => new TestStore(options, time: time))]);
        var first = cluster.Stores[0];
        await first.PutAsync("has", "a leader");
        await UntilAllAreAheadAsync(days: 0);
        clocks[2].Days = 0;
        var keys = SampanKeyValueExtensions.KeyValues(first.Server.Host, TimeSpan.FromMinutes(3));
        await keys.PutAsync("session", "1", TimeSpan.FromDays(1));
        var leader = -1;
        await QueueMembers.UntilAsync(() => (leader = cluster.Stores.ToList().FindIndex(Leads)) >= 0);

        clocks[leader].Days = 2;
        await keys.PutAsync("other", "1");
        Assert.NotNull(await keys.GetAsync("session"));
        await HealthCalls.UntilAsync(first, "/problems", $"The system clock of member store{leader} is 172");

        Array.ForEach(clocks, clock => clock.Days = 2);
        await UntilAllAreAheadAsync(days: 2);
        Assert.Null(await keys.GetAsync("session"));
        await HealthCalls.UntilAsync(first, "/problems", "have jumped ahead by 172");
        Array.ForEach(clocks, clock => clock.Days = 0);
        await HealthCalls.UntilAsync(first, "/problems", "expiry_paused");

        Task UntilAllAreAheadAsync(int days) => QueueMembers.UntilAsync(() => cluster.Stores.All(store =>
            (int)Math.Round((store.Server.Host.Time.GetUtcNow() - TimeProvider.System.GetUtcNow()).TotalDays) == days));

        static bool Leads(TestStore store) =>
            store.Server.Host.Groups?.TryGet(RegionNumber.ToGroup(RegionNumber.First), out var region) == true
            && region.Status.IsLeader;
    }

    private sealed class ShiftedTime : TimeProvider
    {
        public int Days { get; set; }

        public override DateTimeOffset GetUtcNow() => System.GetUtcNow().AddDays(Days);
    }
}
