using Sampan.Members;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.TestSupport;

namespace Sampan.Embedding.Tests;

/// <summary>Purpose: an application can inspect, balance and delete the groups of its tenants.</summary>
[Trait("Level", "Slow")]
public sealed class TenantGroupTests : IAsyncLifetime
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-tenants-").FullName;
    private readonly Dictionary<ulong, SampanStore> _stores = [];
    private readonly Dictionary<ulong, int> _priorities = [];
    private readonly Dictionary<ulong, string> _addresses = Ports.Take(3).Index()
        .ToDictionary(port => (ulong)port.Index + 1, port => $"127.0.0.1:{port.Item}");

    [Fact]
    public async Task A_member_that_is_down_is_shown_and_delays_the_deletion_of_its_group()
    {
        await CreateAsync(2);
        var group = _stores[1].Group<Counter>(1);
        await UntilAsync(async () => (await group.InspectAsync()).Members.Count(member => member.Lag == 0) == 3);
        await _stores[1].Host.Replicas.NoteContactsAsync(default);
        await _stores[3].StopAsync();
        Assert.True((await group.InspectAsync()).Members is
            [{ SinceContact.Ticks: 0, Lag: not null }, _, { SinceContact.Ticks: > 0, Lag: null }]);

        _stores[1].Options.RequestTimeout = TimeSpan.FromMilliseconds(200);
        var refusal = await Assert.ThrowsAsync<RaftException>(() => _stores[1].Groups<Counter>().DeleteAsync(1));
        Assert.Equal(RequestOutcome.NotApplied, refusal.Outcome);
        Assert.Equal([1, 2], _stores[2].Groups<Counter>().List());

        await StartAsync(3);
        var deleted = _stores[2].Group<Counter>(1);
        await _stores[2].Groups<Counter>().DeleteAsync(1);
        Assert.Contains("The group was deleted", Assert.Throws<RaftException>(() => deleted.Raft).Message);
        Assert.All(_stores.Values, store => Assert.Equal([2], store.Groups<Counter>().List()));
        await _stores[3].StopAsync();
        await StartAsync(3);
        Assert.Equal([2], _stores[3].Groups<Counter>().List());
        await _stores[3].Groups<Counter>().DeleteAsync(1);
        Assert.Equal(2, await _stores[3].Group<Counter>(2).ProposeAsync(new Counter.Add(1)));
    }

    [Fact]
    public async Task The_lag_is_the_distance_to_the_highest_known_commit_index()
    {
        await CreateAsync(1);
        var status = _stores[1].Group<Counter>(1).Raft.Status;
        var ahead = await _stores[1].Host.Replicas.InspectAsync(status with { CommitIndex = 1000 }, default);
        Assert.InRange(ahead.Members[0].Lag ?? 0, 900UL, 1000 - status.AppliedIndex);
    }

    [Fact]
    public async Task Only_the_last_member_can_remove_its_replica_and_that_ends_a_watch()
    {
        await CreateAsync(1);
        var tenants = _stores[1].Groups<Counter>();
        await Assert.ThrowsAsync<RaftException>(() => tenants.RemoveAsync(1));
        var alone = await tenants.CreateAsync(2, [1]);
        await alone.ProposeAsync(new Counter.Add(1));

        // A watch waits so long for a replica that may return.
        _stores[1].Options.RequestTimeout = TimeSpan.FromHours(1);
        await using var watch = alone.WatchAsync(state => state.Sum).GetAsyncEnumerator();
        Assert.True(await watch.MoveNextAsync());
        var next = watch.MoveNextAsync();
        await tenants.RemoveAsync(2);
        Assert.False(await next.AsTask().WaitAsync(TimeSpan.FromMinutes(2)));
        Assert.Equal([1], tenants.List());
    }

    [Fact]
    public async Task A_store_that_restarts_leads_groups_again()
    {
        await CreateAsync(9);
        await _stores[3].DisposeAsync();
        await UseAsync(1);
        await StartAsync(3);
        await WhenLeaderAsync(3);
    }

    [Theory]
    [InlineData(1, 0, "3 3 3")]
    [InlineData(1, 2, "5 0 4")]
    [InlineData(2, 0, "9 0 0")]
    public void Leaders_move_only_to_usable_voters_without_a_lower_priority(int priority, ulong down, string expected)
    {
        var members = Enumerable.Range(1, 4).Select(id => new Member(new((ulong)id), new((ulong)id))).ToArray();
        var status = new GroupStatus
        {
            Group = new(1),
            Replica = new(1),
            Leader = new(1),
            IsLeader = true,
            Term = 1,
            CommitIndex = 1,
            AppliedIndex = 1,
            FirstIndex = 1,
            LastIndex = 1,
            Configuration = Configuration.Of([members[0] with { Priority = priority }, .. members[1..3]], members[3..]),
            Failure = null,
        };
        var moves = LeaderSpread.Plan([.. Enumerable.Repeat(status, 9)], (_, one) => one.Store.Value != down);
        var gained = members[1..3].Select(member => moves.Count(move => move.Target == member));
        Assert.Equal(expected, $"{9 - moves.Count} {string.Join(' ', gained)}");
    }

    [Fact]
    public async Task The_store_with_the_highest_priority_in_the_settings_takes_over()
    {
        await CreateAsync(1);
        await _stores[3].DisposeAsync();
        await UseAsync(1);
        _priorities[3] = 100;
        await StartAsync(3);
        await WhenLeaderAsync(3);
        await _stores[1].Group<Counter>(1).WatchAsync()
            .FirstAsync(status => status.Configuration.Members[2].Priority == 100);
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await Task.WhenAll(_stores.Values.Select(store => store.StopAsync()));
        Directory.Delete(_folder, recursive: true);
    }

    private static async Task UntilAsync(Func<Task<bool>> condition)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        while (!await condition())
        {
            limit.Token.ThrowIfCancellationRequested();
        }
    }

    private async Task WhenLeaderAsync(ulong store)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        await await Task.WhenAny(_stores[store].Groups<Counter>().List().Select(group => _stores[store]
            .Group<Counter>(group).WatchAsync(limit.Token).FirstAsync(status => status.IsLeader).AsTask()));
        await limit.CancelAsync();
    }

    private async Task CreateAsync(ulong groups)
    {
        foreach (var store in _addresses.Keys)
        {
            await StartAsync(store);
        }

        for (var group = 1UL; group <= groups; group++)
        {
            await Task.WhenAll(_stores.Values.Select(store => store.Groups<Counter>().CreateAsync(group, [1, 2, 3])));
        }

        await UseAsync(3);
        // A store that has not been activated yet would need store 3, which the tests stop.
        await Task.WhenAll(_stores.Values.SelectMany(store => store.Groups<Counter>().List()
            .Select(group => store.Group<Counter>(group).ReadAsync(state => state.Sum).AsTask())));
    }

    private Task<long[]> UseAsync(ulong store) => Task.WhenAll(_stores[store].Groups<Counter>().List()
        .Select(group => _stores[store].Group<Counter>(group).ProposeAsync(new Counter.Add(1)).AsTask()));

    private async Task StartAsync(ulong store) => _stores[store] = await SampanStore.StartAsync(
        new SampanOptions
        {
            Store = store,
            Stores = _addresses,
            Founders = [.. _addresses.Keys],
            Priorities = _priorities,
            DataPath = Path.Combine(_folder, "{Store}"),
            ElectionTimeout = TimeSpan.FromMilliseconds(500),
            RequestTimeout = TimeSpan.FromMinutes(2),
        },
        groups => groups.AddGroups<Counter>(1, 99).Command<Counter.Add>("add"));
}
