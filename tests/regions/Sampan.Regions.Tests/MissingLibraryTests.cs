using System.Text.Json;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Placement.State;
using Sampan.Regions.Protocol;

namespace Sampan.Regions.Tests;

/// <summary>Purpose: a store without RocksDB's library refuses requests for keys, and loses nothing else.</summary>
public sealed class MissingLibraryTests
{
    private const string Problem = "the library is missing";

    // Of the stores that start next.
    private string? _problem;

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_store_keeps_its_regions_until_it_has_the_library_again()
    {
        await using var cluster = await StartAsync(1);
        await cluster.Store(1).KeyValues().PutAsync("user/1", "ada");

        await RestartAsync(cluster, 1, Problem);
        var region = cluster.Store(1).Raft.List().Single(group => RegionNumber.Of(group.Id) == RegionNumber.First);
        var lastIndex = region.Status.LastIndex;
        var store = cluster.Store(1).KeyValues();
        Assert.Equal(Problem, await RefusalAsync(store.PutAsync("user/1", "bob").AsTask()));
        Assert.Equal(Problem, await RefusalAsync(store.GetAsync("user/1").AsTask()));
        Assert.Equal(lastIndex, region.Status.LastIndex);

        // The placement group stands for all other groups of the store.
        await WaitAsync(cluster, state => state.Warnings.Contains($"on member 1, {Problem}"));
        Assert.False(cluster.Store(1).Failure.IsCompleted);

        await RestartAsync(cluster, 1, problem: null);
        Assert.Equal("ada", (await cluster.Store(1).KeyValues().GetAsync("user/1"))?.Value.ToString());
        await WaitAsync(cluster, state => state.Warnings.Length == 0);
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task The_others_serve_a_region_while_a_majority_has_the_library()
    {
        await using var cluster = await StartAsync(3);
        await RestartAsync(cluster, 3, Problem);
        var store = cluster.Store(1).KeyValues();
        await store.PutAsync("user/1", "ada");
        await WaitAsync(cluster, state => state.Stores.GetValueOrDefault(3UL)?.IsDown == true);

        await RestartAsync(cluster, 2, Problem);
        await WaitAsync(cluster, _ => KnownTo(cluster, 1).Warnings.Contains($"on member 2, {Problem}"));
        var channel = new RegionChannel(RegionNumber.ToGroup(RegionNumber.First), cluster.Store(1).Host);
        var put = RegionFormat.Write(WriteOperation.Put("user/1"u8.ToArray(), "bob"u8.ToArray()));
        Assert.Equal(
            $"region 1 has no majority: on member 2, {Problem}; on member 3, {Problem}",
            await RefusalAsync(channel.ProposeAsync(put, term: null, default).AsTask(), RaftErrorCode.NoLeader));
        Assert.Equal("ada", (await store.GetAsync("user/1", ReadConsistency.Local))?.Value.ToString());

        // Store 3 has never applied the write.
        await RestartAsync(cluster, 3, problem: null);
        Assert.Equal("ada", (await cluster.Store(3).KeyValues().GetAsync("user/1"))?.Value.ToString());
    }

    [Fact]
    public void The_report_of_a_store_with_the_library_is_that_of_earlier_releases()
    {
        const string Earlier =
            """{"Store":1,"Incarnation":"a","Name":"","Zone":"","TotalBytes":2,"FreeBytes":1,"Release":""}""";
        var report = JsonSerializer.Deserialize<ReportedStore>(Earlier);
        Assert.NotNull(report);
        Assert.Equal(Earlier, JsonSerializer.Serialize(report));
        Assert.Equal($$"""{{Earlier[..^1]}},"Problem":"p"}""", JsonSerializer.Serialize(report with { Problem = "p" }));
    }

    private static async Task<string> RefusalAsync(Task request, RaftErrorCode code = RaftErrorCode.Poisoned)
    {
        var refusal = await Assert.ThrowsAsync<RaftException>(() => request);
        Assert.Equal((code, RequestOutcome.NotApplied), (refusal.Code, refusal.Outcome));
        return refusal.Message;
    }

    // A store reads the state of the placement group once a second.
    private static PlacementState KnownTo(TestCluster cluster, ulong store) => Assert.IsType<RegionStore>(
        cluster.Store(store).Host.Find(RegionNumber.ToGroup(RegionNumber.First))?.Shared).Replicas.State;

    private static Task WaitAsync(TestCluster cluster, Func<PlacementState, bool> isReached) =>
        Fixture.Decisions.WaitAsync(cluster.Group<PlacementState>(1), isReached);

    private Task<TestCluster> StartAsync(int stores) =>
        TestCluster.StartAsync(stores, groups => groups.AddKeyValues(options => options.FindProblem = () => _problem));

    private async Task RestartAsync(TestCluster cluster, ulong store, string? problem)
    {
        await cluster.StopAsync(store);
        _problem = problem;
        await cluster.StartAsync(store);
    }
}
