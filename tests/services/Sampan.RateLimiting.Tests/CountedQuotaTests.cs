using System.Net;
using System.Threading.RateLimiting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Options;
using Sampan.Protocol.Auth;
using Sampan.Protocol.Etcd;
using Sampan.TestClusters;
using Sampan.TestSupport;
using Sampan.TestSupport.Clocks;
using Sampan.TestSupport.Network;

namespace Sampan.RateLimiting.Tests;

/// <summary>Tests the quotas that the cluster counts: windows and partitions.</summary>
[Trait("Level", "Slow")]
public sealed class CountedQuotaTests(SharedClusters clusters) : IClassFixture<SharedClusters>
{
    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task Each_user_gets_exactly_the_limit_from_all_instances(ServerKind kind)
    {
        var cluster = await AddressAsync(kind);
        string[] rules = ["users:Permits=10000", "users:Window=1h"];
        string[] users = ["ann", "bob", ""];
        await using var first = await LimitedProgram.StartAsync(cluster, rules);
        await using var second = await LimitedProgram.StartAsync(cluster, rules);

        var given = await Task.WhenAll(
            from user in users
            from request in Enumerable.Range(0, 120)
            select TakeAsync(request % 2 == 0 ? first : second, "users", user, permits: 100));

        Assert.Equal([100, 100, 100], given.Chunk(120).Select(user => user.Count(isGiven => isGiven)));
        Assert.True(await TakeAsync(first, "users", "cy"));
        Assert.Equal(9999, first.Partitions("users").GetStatistics("cy")?.CurrentAvailablePermits);
        Assert.False((await second.Limiter("users").AcquireAsync()).IsAcquired);
    }

    [Fact]
    public async Task A_window_ends_in_time_although_the_leader_has_changed()
    {
        await using var cluster = await Cluster.StartAsync(ServerKind.Sampan, members: 3);
        var time = new AdvancedTime();
        await using var program = await LimitedProgram.StartAsync(
            $"{cluster.Addresses[0]}", ["day:Permits=2", "day:Window=1d"], time);
        Assert.True(await TakeAsync(program, "day", ""));
        time.Advance(TimeSpan.FromHours(12));
        Assert.True(await TakeAsync(program, "day", ""));
        await cluster.MoveLeaderAsync();

        time.Advance(TimeSpan.FromHours(11.9));
        var rejected = await program.Limiter("day").AcquireAsync();
        Assert.True(rejected.TryGetMetadata(MetadataName.RetryAfter, out var after));
        Assert.InRange(after, TimeSpan.FromMinutes(2), TimeSpan.FromMinutes(31));

        time.Advance(after);
        Assert.True(await TakeAsync(program, "day", ""));
        Assert.False(await TakeAsync(program, "day", ""));
    }

    [Fact]
    public async Task An_instance_with_a_wrong_clock_ends_no_window()
    {
        var (cluster, wrong) = (await AddressAsync(), new AdvancedTime());
        string[] rules = ["clock:Permits=1", "clock:Window=1h"];
        wrong.Advance(TimeSpan.FromHours(2));
        await using var right = await LimitedProgram.StartAsync(cluster, rules);
        Assert.True(await TakeAsync(right, "clock", "ann"));

        await using var ahead = await LimitedProgram.StartAsync(cluster, rules, wrong);

        Assert.False(await TakeAsync(ahead, "clock", "ann"));
        Assert.True(await TakeAsync(ahead, "clock", "bob"));
    }

    [Fact]
    public async Task Any_number_of_users_get_exactly_their_limit_without_further_etcd_keys()
    {
        var (cluster, time) = (await AddressAsync(), new AdvancedTime());
        string[] rules = ["many:Permits=2", "many:Window=1h", "many:Partitions=70"];
        await using var first = await LimitedProgram.StartAsync(cluster, rules, time);
        await using var second = await LimitedProgram.StartAsync(cluster, rules, time);

        // The overflow begins in the middle of these requests.
        Assert.All(await TakeThreeAsync(0, 100), given => Assert.Equal(2, given));
        await Poll.UntilAsync(async () => await CountAsync(first, "many/partitions/overflow") == 1);
        var keys = await CountAsync(first, "many/");
        Assert.All(await TakeThreeAsync(100, 100), given => Assert.Equal(2, given));
        Assert.Equal(keys, await CountAsync(first, "many/"));
        Assert.False(await TakeAsync(first, "many", "150", permits: 0));
        Assert.True(await TakeAsync(first, "many", "unknown", permits: 0));
        Assert.Equal(HealthStatus.Healthy, await first.CheckHealthAsync());

        // These permits end later than the first marker.
        time.Advance(TimeSpan.FromMinutes(50));
        Assert.True(await TakeAsync(first, "many", "late", permits: 2));
        time.Advance(TimeSpan.FromMinutes(50));
        await using var restarted = await LimitedProgram.StartAsync(cluster, rules);
        Assert.False(await TakeAsync(restarted, "many", "late"));
        Assert.False(await TakeAsync(second, "many", "late"));
        Assert.All(await TakeThreeAsync(95, 10), given => Assert.Equal(2, given));

        async Task<IEnumerable<int>> TakeThreeAsync(int firstUser, int users)
        {
            var given = new List<int>();
            foreach (var user in Enumerable.Range(firstUser, users))
            {
                var answers = await Task.WhenAll(
                    new[] { first, second, first }.Select(program => TakeAsync(program, "many", $"{user}")));
                given.Add(answers.Count(isGiven => isGiven));
            }

            return given;
        }
    }

    [Fact]
    public async Task The_previous_version_sees_no_free_place_during_an_overflow_and_idle_keys_are_deleted()
    {
        var time = new EarlyTime();
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        await cluster.PutAsync("/sampan/quotas/idle/rules/other", """{"text":"a","settings":{"Partitions":"3"}}""");
        await cluster.PutAsync("/sampan/quotas/idle/places/2", "");
        await using var program = await LimitedProgram.StartAsync(
            $"{cluster.Addresses[0]}", ["idle:Permits=100", "idle:Window=4m", "idle:Partitions=1"], time);
        foreach (var user in new[] { "ann", "bob", "cy" })
        {
            Assert.True(await TakeAsync(program, "idle", user));
        }

        await Poll.UntilAsync(async () => await CountAsync(program, "idle/partitions/overflow") == 1);
        await time.ElapseAsync(TimeSpan.FromSeconds(5));
        await Poll.UntilAsync(async () => await CountAsync(program, "idle/places/2") == 0);
        Assert.Equal(3, await CountAsync(program, "idle/places/"));

        // The reservations last for the window and two reserves of five minutes.
        for (var round = 0; round < 180; round++)
        {
            await time.ElapseAsync(TimeSpan.FromSeconds(5));
        }

        await Poll.UntilAsync(async () => await CountAsync(program, "idle/p") == 0);
    }

    [Theory]
    [OnServer(ServerKind.Etcd)]
    public async Task Without_a_key_value_store_a_flood_neither_fills_the_keys_nor_rejects_a_new_user(ServerKind kind)
    {
        await using var program = await LimitedProgram.StartAsync(
            await AddressAsync(kind), ["flood:Permits=1", "flood:Window=1h", "flood:Partitions=2"]);
        Assert.True(await TakeAsync(program, "flood", "ann"));
        Assert.True(await TakeAsync(program, "flood", "bob"));
        await program.Lines.WhenAsync("cannot use the key-value store");

        for (var user = 0; user < 40; user++)
        {
            Assert.True(await TakeAsync(program, "flood", $"{user}"));
            Assert.False(await TakeAsync(program, "flood", $"{user}"));
        }

        Assert.Equal(20, await CountAsync(program, "flood/p"));
        Assert.Equal(HealthStatus.Degraded, await program.CheckHealthAsync());
    }

    [Fact]
    public async Task A_service_without_the_permission_counts_on_its_own_after_another_has_begun_the_overflow()
    {
        await using var cluster = await Cluster.StartAsync(ServerKind.Sampan);
        await TestUsers.AddAsync(cluster, "root");
        await TestUsers.AddAsync(
            cluster, "shop", TestUsers.PermissionOf(Permission.Types.Type.Readwrite, "/sampan/quotas/"));
        await cluster.CallAsync<AuthEnableRequest, AuthEnableResponse>(new());
        string[] rules = ["api:Permits=1", "api:Window=1h", "api:Partitions=1"];
        await using var granted = await LimitedProgram.StartAsync($"{cluster.Addresses[0]}", rules, user: "root");
        Assert.True(await TakeAsync(granted, "api", "ann"));
        await Poll.UntilAsync(async () => await CountAsync(granted, "api/partitions/overflow") == 1);

        await using var denied = await LimitedProgram.StartAsync($"{cluster.Addresses[0]}", rules, user: "shop");

        // The limit only ends a hang.
        Assert.True(await TakeAsync(denied, "api", "bob").WaitAsync(TimeSpan.FromMinutes(1), TimeProvider.System));
        Assert.False(await TakeAsync(denied, "api", "bob"));
        Assert.False(await TakeAsync(denied, "api", "ann"));
        Assert.Equal(HealthStatus.Degraded, await denied.CheckHealthAsync());
    }

    [Fact]
    public async Task Each_stored_slot_counts_once_and_no_slot_is_written()
    {
        const string Slots = "/sampan/quotas/mixed/slots/";
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        await cluster.PutAsync($"{Slots}1", """{"lease":"7f"}""");
        await cluster.PutAsync($"{Slots}9", """{"lease":"7e"}""");

        // Version 0.4 stores a permit in both of these keys.
        var end = TimeProvider.System.GetUtcNow().AddHours(1).ToUnixTimeMilliseconds();
        await cluster.PutAsync($"{Slots}2", $$"""{"ends":{{end}}}""");
        await cluster.PutAsync("/sampan/quotas/mixed/counts", $$"""{"format":1,"permits":[[{{end}},1]]}""");
        await using var program = await LimitedProgram.StartAsync(
            $"{cluster.Addresses[0]}", ["mixed:Permits=5", "mixed:Window=1h"]);

        Assert.True(await TakeAsync(program, "mixed", "", permits: 2));
        Assert.False(await TakeAsync(program, "mixed", ""));

        Assert.Equal(3, (await program.Connection.ReadAsync(EtcdRange.Prefix(Slots), default)).All.Count);
        await cluster.DeleteAsync($"{Slots}9");
        await Poll.UntilAsync(() => TakeAsync(program, "mixed", ""));
        Assert.False(await TakeAsync(program, "mixed", ""));
    }

    [Theory]
    [InlineData("slow-keys", "Permits=2,Window=10s", 10)]
    [InlineData("slow-overflow", "Permits=2,Window=10s,Partitions=1", 10)]
    [InlineData("slow-second", "PerSecond=2", 0)]
    public async Task A_slow_write_gives_its_permit_and_counts_it_once_for_a_whole_window(
        string name, string rule, int windowSeconds)
    {
        var time = new SlowWrites();
        await using var program = await LimitedProgram.StartAsync(
            await AddressAsync(), [.. rule.Split(',').Select(setting => $"{name}:{setting}")], time);
        Assert.True(await TakeAsync(program, name, "first"));
        await Poll.UntilAsync(async () =>
            name is not "slow-overflow" || await CountAsync(program, $"{name}/partitions/overflow") == 1);
        var users = program.Partitions(name);

        Assert.True((await time.SlowlyAsync(() => users.AcquireAsync("ann"))).IsAcquired);

        Assert.Equal(1, users.GetStatistics("ann")?.CurrentAvailablePermits);
        Assert.True((await users.AcquireAsync("ann", 2)).TryGetMetadata(MetadataName.RetryAfter, out var after));
        Assert.InRange(after.TotalSeconds, windowSeconds, windowSeconds + 8);
    }

    [Fact]
    public async Task The_first_request_waits_until_the_counts_are_read()
    {
        await using var link = new Link((await clusters.GetAsync(ServerKind.Sampan)).Addresses[0]);
        await using var program = await LimitedProgram.StartAsync(link.Address, []);
        link.Hold(_ => true);
        program.Set("added:PerSecond", "1");
        await program.Lines.WhenAsync("added");

        var first = program.Partitions("added").AcquireAsync("ann").AsTask();

        Assert.False(first.IsCompleted);
        link.Hold(_ => false);
        Assert.True((await first).IsAcquired);
    }

    [Fact]
    public async Task Without_the_cluster_requests_are_rejected()
    {
        await using var link = new Link((await clusters.GetAsync(ServerKind.Sampan)).Addresses[0]);
        await using var program = await LimitedProgram.StartAsync(
            link.Address, ["cut:Permits=9", "cut:Window=1h"], requestTimeout: TimeSpan.Zero);
        link.Cut();

        Assert.False((await program.Partitions("cut").AcquireAsync("ann")).IsAcquired);
        await program.Lines.WhenAsync("the quota cut rejects requests");
        link.Open();
        Assert.True(await TakeAsync(program, "cut", "ann"));
    }

    [Fact]
    public async Task An_endpoint_limits_each_tenant_also_per_second()
    {
        await using var program = await LimitedProgram.StartAsync(
            await AddressAsync(),
            ["web:Permits=1", "web:Window=1h", "fast:PerSecond=3"],
            add: builder => builder.Services.AddHttpContextAccessor()
                .AddTenants(
                    request => request.GetRequiredService<IHttpContextAccessor>().HttpContext?.Request.Query["t"])
                .AddRateLimiter(limits => limits.AddQuota("web", QuotaPartitions.Tenant)));
        using var http = new HttpClient { BaseAddress = program.Address };
        foreach (var query in new[] { "?t=a", "?t=b", "" })
        {
            await Poll.UntilAsync(async () => (await http.GetAsync($"/{query}")).IsSuccessStatusCode);
            Assert.Equal(HttpStatusCode.TooManyRequests, (await http.GetAsync($"/{query}")).StatusCode);
        }

        Assert.True(await TakeAsync(program, "fast", "ann", permits: 3));
        Assert.True(await TakeAsync(program, "fast", "bob", permits: 3));
        Assert.False((await program.Partitions("fast").AcquireAsync("cy", 4)).IsAcquired);
    }

    [Fact]
    public async Task An_instance_starts_with_the_last_valid_rule()
    {
        var cluster = await AddressAsync();
        await using (var earlier = await LimitedProgram.StartAsync(cluster, ["last:Permits=1", "last:Window=1h"]))
        {
            earlier.Set("last:Permits", "2");
            await Poll.UntilAsync(async () =>
                (await earlier.Connection.ReadAsync(EtcdRange.Prefix("/sampan/quotas/last/rules/"), default))
                    .All.Values.Any(rule => rule.Text.Contains("2 in 01:00:00", StringComparison.Ordinal)));
        }

        await using var program = await LimitedProgram.StartAsync(cluster, ["last:Permits=many", "last:Window=1h"]);

        await program.Lines.WhenAsync("starts with its last valid rule: Quotas:last:Permits: \"many\" is not");
        Assert.Equal(2, program.Limiter("last").GetStatistics().CurrentAvailablePermits);
        Assert.Equal(HealthStatus.Degraded, await program.CheckHealthAsync());
        program.Set("last:Permits", "3");
        await program.Lines.WhenAsync("the quota last has the rule 3 in");
        Assert.Equal(HealthStatus.Healthy, await program.CheckHealthAsync());
        await Assert.ThrowsAsync<OptionsValidationException>(
            () => LimitedProgram.StartAsync(cluster, ["never:Permits=many"]));
    }

    internal static async Task<int> CountAsync(LimitedProgram program, string prefix) =>
        (await program.Connection.ReadAsync(EtcdRange.Prefix($"/sampan/quotas/{prefix}"), default)).All.Count;

    // A slow machine can exceed the time of a request. Only such a rejection has this time to wait.
    internal static async Task<bool> TakeAsync(LimitedProgram program, string quota, string partition, int permits = 1)
    {
        while (true)
        {
            var lease = await program.Partitions(quota).AcquireAsync(partition, permits);
            if (!lease.TryGetMetadata(MetadataName.RetryAfter, out var after) || after != TimeSpan.FromSeconds(1))
            {
                return lease.IsAcquired;
            }

            await program.Connection.ReadAsync(EtcdRange.Key("/sampan/quotas/any"), default);
        }
    }

    private async Task<string> AddressAsync(ServerKind kind = ServerKind.Sampan) =>
        $"{(await clusters.GetAsync(kind)).Addresses[0]}";

    /// <summary>A clock that moves only when a slow request sets a time limit, as it does before each write.</summary>
    private sealed class SlowWrites : TimeProvider
    {
        private readonly AsyncLocal<bool> _isSlow = new();
        private int _limits;

        public override long TimestampFrequency => 1000;

        public override long GetTimestamp() => 1500L * Math.Min(Volatile.Read(ref _limits), 4);

        public async Task<RateLimitLease> SlowlyAsync(Func<ValueTask<RateLimitLease>> request)
        {
            _isSlow.Value = true;
            return await request();
        }

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            if (_isSlow.Value && dueTime >= TimeSpan.FromSeconds(1))
            {
                Interlocked.Increment(ref _limits);
            }

            return base.CreateTimer(callback, state, dueTime, period);
        }
    }
}
