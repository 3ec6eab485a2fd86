using System.Net;
using System.Threading.RateLimiting;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Options;
using Sampan.Quotas;
using Sampan.TestClusters;
using Sampan.TestSupport;
using Sampan.TestSupport.Clocks;
using Sampan.TestSupport.Network;

namespace Sampan.RateLimiting.Tests;

/// <summary>Purpose: instances of a program share the permits of a quota, and users see what they configured.</summary>
[Trait("Level", "Slow")]
public sealed class QuotaTests(SharedClusters clusters) : IClassFixture<SharedClusters>
{
    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task The_shares_follow_the_instances_and_their_demand(ServerKind kind)
    {
        var cluster = (await clusters.GetAsync(kind)).Addresses[0].ToString();
        await using var first = await LimitedProgram.StartAsync(cluster, ["follow:PerSecond=100"]);
        Assert.Equal(100, first.Limiter("follow").Share);
        await using (var second = await LimitedProgram.StartAsync(cluster, ["follow:PerSecond=100"]))
        {
            await first.UntilShareAsync("follow", 50);
            await second.UntilShareAsync("follow", 50);
            await second.UntilShareAsync("follow", 99, withRequests: true);
            await first.UntilShareAsync("follow", 1);
        }

        await first.UntilShareAsync("follow", 100);
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task Rules_change_while_the_program_runs_and_wrong_ones_are_refused(ServerKind kind)
    {
        var cluster = (await clusters.GetAsync(kind)).Addresses[0].ToString();
        await using var program = await LimitedProgram.StartAsync(cluster, ["change:PerSecond=100"]);
        program.Set("change:PerSecond", "40");
        await program.UntilShareAsync("change", 40);
        program.Set("change:PerSecond", "0");
        await program.Lines.WhenAsync(
            "the quota change keeps its rule, because the new one is wrong: Quotas:change:PerSecond: 0 is not from 1");
        Assert.Equal(40, program.Limiter("change").Share);

        program.Set("change:PerSecond", "50");
        await program.UntilShareAsync("change", 50);
        program.Set("later:PerSecond", "7");
        await program.Lines.WhenAsync("the quota later has the rule 7 per second");
        await program.UntilShareAsync("later", 7);

        // Changes from shares to counts.
        program.Set("later:PerSecond", null);
        program.Set("later:Permits", "1");
        program.Set("later:Window", "00:00:10");
        await program.Lines.WhenAsync("the quota later has the rule 1 in 00:00:10");
        await program.Limiter("later").Ready;
        Assert.True((await program.Limiter("later").AcquireAsync()).IsAcquired);
        Assert.False((await program.Limiter("later").AcquireAsync()).IsAcquired);
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task A_window_has_only_as_many_permits_as_the_rule_says(ServerKind kind)
    {
        var cluster = (await clusters.GetAsync(kind)).Addresses[0].ToString();
        string[] rules = ["calls:Permits=5", "calls:Window=00:01:00"];
        await using var first = await LimitedProgram.StartAsync(cluster, rules);
        await using var second = await LimitedProgram.StartAsync(cluster, rules);
        var leases = await Task.WhenAll(Enumerable.Range(0, 20).Select(
            request => (request % 2 == 0 ? first : second).Limiter("calls").AcquireAsync().AsTask()));
        Assert.Equal(5, leases.Count(lease => lease.IsAcquired));
        Assert.All(leases.Where(lease => !lease.IsAcquired), lease =>
        {
            Assert.True(lease.TryGetMetadata(MetadataName.RetryAfter, out var after));
            Assert.InRange(after, TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(63));
        });
        Assert.False((await first.Limiter("calls").AcquireAsync(permitCount: 6)).IsAcquired);
    }

    [Theory]
    [InlineData("KeepShare", true)]
    [InlineData("Reject", false)]
    public async Task Without_a_session_the_rule_decides(string mode, bool isPermitted)
    {
        var servers = await clusters.GetAsync(ServerKind.Sampan);
        await using var link = new Link(servers.Addresses[0]);
        var (name, time) = ($"alone-{mode}", new EarlyTime());
        await using var program = await LimitedProgram.StartAsync(
            link.Address, [$"{name}:PerSecond=1000000", $"{name}:WhenDisconnected={mode}"], time);
        Assert.True(program.Limiter(name).AttemptAcquire().IsAcquired);

        link.Cut();
        await time.ElapseAsync(TimeSpan.FromSeconds(3));
        Assert.Equal(isPermitted, program.Limiter(name).AttemptAcquire().IsAcquired);

        link.Open();
        await program.UntilShareAsync(name, 1_000_000);
        Assert.True(program.Limiter(name).AttemptAcquire().IsAcquired);
    }

    [Theory]
    [InlineData("null")]
    [InlineData("""{"version":1,"shares":null}""")]
    [InlineData("""{"version":1,"shares":{"a":null}}""")]
    public async Task A_table_that_another_client_has_damaged_is_replaced(string damaged)
    {
        var servers = await clusters.GetAsync(ServerKind.Sampan);
        var table = $"/sampan/quotas/damaged/{ShareKeys.Table}";
        await using var program = await LimitedProgram.StartAsync($"{servers.Addresses[0]}", ["damaged:PerSecond=9"]);
        await program.UntilShareAsync("damaged", 9);
        await servers.PutAsync(table, damaged);
        await Poll.UntilAsync(async () =>
            (await program.Connection.ReadAsync(EtcdRange.Key(table), default)).Find(table)?.Text != damaged);

        await program.UntilShareAsync("damaged", 9);
    }

    [Fact]
    public async Task Rejected_requests_get_429_with_the_time_to_wait()
    {
        var cluster = (await clusters.GetAsync(ServerKind.Sampan)).Addresses[0].ToString();
        var rejected = 0;
        await using var program = await LimitedProgram.StartAsync(
            cluster,
            ["web:Permits=2", "web:Window=00:01:00"],
            add: builder => builder.Services.AddRateLimiter(limits =>
            {
                limits.AddQuota("web");
                limits.OnRejected = (_, _) =>
                {
                    rejected++;
                    return ValueTask.CompletedTask;
                };
            }));
        using var http = new HttpClient { BaseAddress = program.Address };
        Assert.Equal("ok", await http.GetStringAsync("/"));
        Assert.Equal("ok", await http.GetStringAsync("/"));
        using var response = await http.GetAsync("/");
        Assert.Equal(HttpStatusCode.TooManyRequests, response.StatusCode);
        var after = response.Headers.RetryAfter?.Delta ?? default;
        Assert.InRange(after, TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(63));
        Assert.Equal(1, rejected);
    }

    [Fact]
    public async Task Quotas_give_permits_among_generated_wrong_records()
    {
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        await WrongRecords.WriteAsync(
            cluster, "/sampan/quotas", """odd-shares/instances/* {"demand":1,"confirmed":1}""", "odd-slots/slots/* {}",
            """odd-slots/partitions/* {"format":1,"partition":"a","place":1,"permits":[[1,2]]}""",
            "odd-slots/places/* 1", """odd-slots/rules/* {"text":"a","settings":{"Permits":"1"}}""");
        await cluster.PutAsync("/sampan/quotas/odd-slots/counts", """{"format":1,"permits":[[1]]}""");
        await cluster.PutAsync("/sampan/quotas/odd-shares/shares", """{"shares":{"a":null}}""");
        await using var program = await LimitedProgram.StartAsync(
            cluster.Addresses[0].ToString(),
            ["odd-shares:PerSecond=100", "odd-slots:Permits=100", "odd-slots:Window=00:01:00"]);
        await program.UntilShareAsync("odd-shares", 100);
        await program.Limiter("odd-slots").Ready;
        Assert.True((await program.Limiter("odd-slots").AcquireAsync()).IsAcquired);
    }

    [Fact]
    public async Task A_rule_can_follow_the_first_request()
    {
        var cluster = (await clusters.GetAsync(ServerKind.Sampan)).Addresses[0].ToString();
        await using var program = await LimitedProgram.StartAsync(
            cluster, [], add: builder => builder.Services.AddRateLimiter(limits => limits.AddQuota("web")));
        using var http = new HttpClient { BaseAddress = program.Address };
        await program.Lines.WhenAsync("The quota \"web\" has no rule in Quotas.");
        Assert.Equal(HealthStatus.Degraded, await program.CheckHealthAsync());
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await http.GetAsync("/")).StatusCode);
        program.Set("web:PerSecond", "100");
        await program.Lines.WhenAsync("the quota web has the rule 100 per second");
        Assert.True((await http.GetAsync("/")).StatusCode is HttpStatusCode.OK or HttpStatusCode.TooManyRequests);
        Assert.Equal(HealthStatus.Healthy, await program.CheckHealthAsync());
    }

    [Fact]
    public async Task Wrong_programs_are_told_what_is_missing()
    {
        var cluster = (await clusters.GetAsync(ServerKind.Sampan)).Addresses[0].ToString();
        var wrong = await Assert.ThrowsAsync<OptionsValidationException>(
            () => LimitedProgram.StartAsync(cluster, ["a:PerSecond=fast"]));
        Assert.Contains("Quotas:a:PerSecond: \"fast\"", wrong.Message, StringComparison.Ordinal);

        await using var program = await LimitedProgram.StartAsync(cluster, []);
        var missing = Assert.Throws<InvalidOperationException>(() => program.Limiter("b"));
        Assert.Contains("\"b\" has no rule", missing.Message, StringComparison.Ordinal);

        var services = new ServiceCollection();
        missing = Assert.Throws<InvalidOperationException>(
            () => services.AddSampanQuotas(new Microsoft.Extensions.Configuration.ConfigurationManager()));
        Assert.Contains("call AddEtcdClient", missing.Message, StringComparison.Ordinal);
    }
}
