using Medallion.Threading;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Sampan.AspNetCore.Tests;
using Sampan.TestSupport;
using static Sampan.KeyWrite;

namespace Sampan.Cli.Tests.Parts;

/// <summary>
/// Purpose: one path through each part works, with real sockets and files. Shards and pods need PostgreSQL and
/// Kubernetes, so their paths are in the slow level.
/// </summary>
public sealed class EveryPartTests(SharedSite site) : IClassFixture<SharedSite>
{
    private KeyValueStore Store => site.Get<SampanClient>().KeyValues();

    [Fact]
    public async Task An_etcd_key_is_stored()
    {
        await site.Member.PutAsync("greeting", "hello");
        Assert.Equal("hello", await site.Member.GetAsync("greeting"));
    }

    [Fact]
    public async Task A_transfer_needs_enough_money()
    {
        await Store.PutAsync("ann", "50");
        KeyWrite[] transfer = [Add("ann", -30).IfAtLeast(30), Add("bob", 30)];
        Assert.True((await Store.WriteAsync(transfer)).Succeeded);
        Assert.False((await Store.WriteAsync(transfer)).Succeeded);
        Assert.Equal("30", (await site.RunAsync("kv", "get", "bob")).Trim());
    }

    [Fact]
    public async Task Embedded_state_applies_a_command()
    {
        await site.Get<Group<Counter>>().ProposeAsync(new Counter.Add(5));
        Assert.Equal(5, await site.Get<Group<Counter>>().ReadAsync(counter => counter.Sum));
    }

    [Fact]
    public async Task A_message_reaches_its_handler()
    {
        await site.Get<MessageSender>().SendAsync("orders", new SharedSite.Order(7), "ann", CancellationToken.None);
        Assert.Equal(7, (await site.Handled.Task).Amount);
    }

    [Fact]
    public async Task A_saga_calls_a_service_by_its_name()
    {
        var saga = site.Get<Saga<SharedSite.Order>>();
        var result = await Poll.UntilAsync(
            () => saga.RunAsync(new SharedSite.Order(10), "order-1"), one => one.State != SagaState.Running);
        Assert.Equal(SagaState.Succeeded, result.State);
        Assert.Equal("10", $"{(await Store.GetAsync("paid"))?.Value}");
    }

    [Fact]
    public Task The_registry_lists_the_service() =>
        Poll.UntilContainsAsync("shop", () => site.RunAsync("services", "list"));

    [Fact]
    public async Task A_setting_reaches_the_running_service()
    {
        await site.RunAsync("config", "set", "shop", "Greeting=hello");
        await Poll.UntilAsync(() => site.Get<IConfiguration>()["Greeting"] == "hello");
    }

    [Fact]
    public async Task Only_the_service_reads_its_secret()
    {
        await site.RunAsync("config", "readers", "add", "shop", site.ReaderFile);
        await site.SetSecretAsync("Password", "sesame");
        await Poll.UntilAsync(() => site.Get<IConfiguration>()["Password"] == "sesame");
        Assert.DoesNotContain("sesame", await site.RunAsync("config", "get", "shop"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_job_runs() => Assert.Equal("report", await site.Fired.Task);

    [Fact]
    public Task A_rate_limit_gives_the_service_its_share() => Poll.UntilAsync(
        () => site.Services.GetRequiredKeyedService<QuotaRateLimiter>("calls").AttemptAcquire().IsAcquired);

    [Fact]
    public async Task The_next_owner_of_a_lock_has_a_higher_token()
    {
        Assert.True(await HoldAsync() < await HoldAsync());

        async Task<long> HoldAsync()
        {
            await using var held = await site.Get<IDistributedLockProvider>().AcquireLockAsync("import");
            return held.GetFencingToken();
        }
    }

    [Fact]
    public async Task A_raised_alarm_is_listed()
    {
        await site.RunAsync("alarms", "raise", "backup", "No backup");
        Assert.Contains("backup", await site.RunAsync("alarms"), StringComparison.Ordinal);
    }
}
