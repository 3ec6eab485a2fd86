using System.Globalization;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Sampan.Locking;
using Sampan.Protocol.Etcd;
using Sampan.TestClusters;
using Sampan.TestSupport;

namespace Sampan.Locks.Tests;

/// <summary>Purpose: each shard runs on one instance, and the instances share them evenly.</summary>
[Trait("Level", "Slow")]
public sealed class ShardTests(SharedClusters clusters) : IClassFixture<SharedClusters>
{
    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task Shards_move_when_instances_join_and_leave(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        using var measurements = new Measurements();
        await using var first = await LeaderProgram.StartAsync(cluster.Addresses[0], "moves", shards: 6);
        var all = await first.LeadsShardsAsync(6);
        Assert.Equal(6, measurements.Read("sampan.leader", "moves"));
        Assert.Equal(Enumerable.Range(0, 6), all.Keys.Order());

        await using var second = await LeaderProgram.StartAsync(cluster.Addresses[0], "moves", shards: 6);
        var moved = await second.LeadsShardsAsync(3);
        Assert.All(moved, shard => Assert.True(shard.Value > all[shard.Key]));

        await first.StopAsync();
        var rest = await second.LeadsShardsAsync(3);
        Assert.Equal(Enumerable.Range(0, 6), moved.Keys.Concat(rest.Keys).Order());
        Assert.False(first.HasStartedAgain);
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task An_instance_whose_lease_has_ended_joins_again(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        await using var observer = new LockProgram(cluster.Addresses[0].ToString());
        await using var program = await LeaderProgram.StartAsync(cluster.Addresses[0], "joins", shards: 2);
        var before = await program.LeadsShardsAsync(2);
        var keys = await observer.Connection.ReadAsync(EtcdRange.Prefix("/sampan/locks/joins:instances/"), default);
        var lease = Assert.Single(keys.All).Value.Lease;
        await cluster.CallAsync<LeaseRevokeRequest, LeaseRevokeResponse>(new() { ID = lease });
        Assert.All(await program.LeadsShardsAsync(2), shard => Assert.True(shard.Value > before[shard.Key]));
        await observer.UntilAsync("joins:instances", keys: 1);
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task A_shard_that_fails_ends_its_program_and_another_one_continues(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        await using var first = await LeaderProgram.StartAsync(cluster.Addresses[0], "broken", shards: 2);
        await first.LeadsShardsAsync(2);
        var stopping = new TaskCompletionSource();
        await using var registration = first.Stopping.Register(stopping.SetResult);
        await using var second = await LeaderProgram.StartAsync(cluster.Addresses[0], "broken", shards: 2);
        await second.LeadsShardsAsync(1);
        first.Work.SetException(new InvalidOperationException("no index"));
        await stopping.Task;
        await second.LeadsShardsAsync(1);
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task A_shard_whose_object_does_not_stop_keeps_its_lock_and_raises_an_alarm(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);

        // No other timer of the client has about this duration.
        var limit = TimeSpan.FromSeconds(60);
        await using var first = await LeaderProgram.StartAsync(
            cluster.Addresses[0], "stuck", shards: 2, handOverTime: limit);
        var before = await first.LeadsShardsAsync(2);
        await using var second = await LeaderProgram.StartAsync(cluster.Addresses[0], "stuck", shards: 2);
        await first.Time.ElapseAsync(limit);
        await using var observer = new LockProgram($"{cluster.Addresses[0]}");
        var alarm = await Poll.UntilAsync(ReadAlarmAsync, items => items.All.Count > 0 || second.HasStartedAgain);
        Assert.False(second.HasStartedAgain);
        var item = Assert.Single(alarm.All.Values);
        Assert.StartsWith("Service has not stopped within 00:01:00 on ", item.Text, StringComparison.Ordinal);
        Assert.NotEqual(0, item.Lease);
        var held = await observer.Connection.ReadAsync(EtcdRange.Prefix("/sampan/locks/stuck:"), default);
        Assert.All(before.Values, token => Assert.Contains(held.All.Values, key => key.CreateRevision == token));

        first.Work.SetResult();

        var moved = Assert.Single(await second.LeadsShardsAsync(1));
        Assert.True(moved.Value > before[moved.Key]);
        Assert.Empty((await ReadAlarmAsync()).All);

        Task<EtcdKeys> ReadAlarmAsync() =>
            observer.Connection.ReadAsync(EtcdRange.Prefix("/sampan/alarms/leaders.stuck/"), default);
    }

    [Theory]
    [InlineData(1, 4)]
    [InlineData(4, 8)]
    [InlineData(4, 1)]
    public async Task Another_number_of_shards_starts_when_the_old_work_has_stopped(int before, int after)
    {
        var (address, name) = ((await clusters.GetAsync(ServerKind.Sampan)).Addresses[0], $"from-{before}-to-{after}");
        await using var observer = new LockProgram($"{address}");
        await using var old = await LeaderProgram.StartAsync(address, name, before, TimeSpan.FromHours(1));
        var tokens = await old.LeadsShardsAsync(before);
        await using var next = await LeaderProgram.StartAsync(address, name, after);
        await next.Lines.WhenAsync($"into {after} shards, and starts when all instances with {before} have stopped");

        // The old work ignores the request to stop.
        var stopping = old.StopAsync();
        await observer.UntilAsync($"{name}:instances", keys: 0);
        await using (var marker = await observer.Locks.Find($"{name}-marker").AcquireAsync())
        {
            tokens[-1] = marker.GetFencingToken();
        }

        await observer.UntilAsync($"{name}:shards", keys: 2);
        old.Work.SetResult();
        await stopping;
        Assert.All(await next.LeadsShardsAsync(after), shard => Assert.True(shard.Value > tokens.Values.Max()));
    }

    [Fact]
    public async Task Shards_ignore_wrong_keys_and_each_instance_states_their_number()
    {
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        await using var other = new LockProgram($"{cluster.Addresses[0]}");
        await cluster.PutAsync("/sampan/locks/wrong:shards/left", """{"shards":7}""");
        await other.Locks.CreateKeyAsync("/sampan/locks/wrong:shards/", default);

        await using var next = await LeaderProgram.StartAsync(cluster.Addresses[0], "wrong", shards: 2);

        await next.LeadsShardsAsync(2);

        // An instance of version 0.4 would wait forever beside a key without the number.
        var instances = await other.Locks.Connection.ReadAsync(
            EtcdRange.Prefix("/sampan/locks/wrong:instances/"), default);
        Assert.EndsWith("\"shards\":2}", Assert.Single(instances.All.Values).Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("-00:00:01")]
    [InlineData("1.00:00:01")]
    public void A_wrong_hand_over_time_is_named(string time)
    {
        var error = Assert.Throws<ArgumentException>(() => new ServiceCollection().AddSampanLocks(
            options => options.HandOverTime = TimeSpan.Parse(time, CultureInfo.InvariantCulture)));
        Assert.Contains($"HandOverTime is \"{time}\"", error.Message, StringComparison.Ordinal);
        Assert.Contains("0 to 24 hours", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Shards_are_even_and_few_move()
    {
        var names = Enumerable.Range(0, 20).Select(i => $"instance-{i}").ToArray();
        foreach (var shards in new[] { 2, 16, 100, 1_024 })
        {
            string[]? before = null;
            for (var count = 1; count <= names.Length; count++)
            {
                var owners = ShardAssignment.Of(names.Take(count).Reverse(), shards);
                Assert.Equal(owners, ShardAssignment.Of(names.Take(count), shards));
                var counts = names.Take(count).Select(name => owners.Count(owner => owner == name)).ToArray();
                Assert.InRange(counts.Max() - counts.Min(), 0, 1);

                // The new instance needs its share. Rounding moves more, which matters if instances have few shards.
                if (before is not null && shards >= 10 * count)
                {
                    var moved = before.Zip(owners).Count(shard => shard.First != shard.Second);
                    Assert.InRange(moved, shards / count, 2 * shards / count);
                }

                before = owners;
            }
        }
    }

    [Fact]
    public async Task Keys_of_other_clients_get_no_shards()
    {
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        await WrongRecords.WriteAsync(cluster, "/sampan/locks", "odd:instances/* {}");
        await using var program = await LeaderProgram.StartAsync(cluster.Addresses[0], "odd", shards: 4);
        Assert.Equal(Enumerable.Range(0, 4), (await program.LeadsShardsAsync(4)).Keys.Order());
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1_025)]
    public void A_wrong_number_of_shards_is_named(int shards)
    {
        var error = Assert.Throws<ArgumentOutOfRangeException>(
            () => new ServiceCollection()
                .AddLeaderService<BackgroundService>("a", shards));
        Assert.Contains("1 to 1024", error.Message, StringComparison.Ordinal);
        Assert.Contains("(Parameter 'shards')", error.Message, StringComparison.Ordinal);
    }
}
