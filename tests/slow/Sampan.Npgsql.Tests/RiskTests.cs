using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Sampan.Npgsql.Moves;
using Sampan.Npgsql.Tests.Fixture;
using Sampan.Npgsql.Tests.Manual;
using Sampan.Npgsql.Tests.Proxies;
using Sampan.Sharding.Administration;
using Sampan.TestSupport;
using Sampan.TestSupport.Levels;

namespace Sampan.Npgsql.Tests;

/// <summary>Purpose: a risk is refused, or is reported to the user who takes it.</summary>
[Collection(Site.Name)]
public sealed class RiskTests(Site site)
{
    [Fact]
    public async Task A_context_that_can_keep_the_connection_of_another_tenant_stops_the_start()
    {
        Assert.True(await IsRefusedAsync(builder => builder.Services.AddDbContextPool<Books>(_ => { })));
        Assert.True(await IsRefusedAsync(builder => builder.Services.AddDbContextFactory<Books>()));
        Assert.True(await IsRefusedAsync(builder => builder.Services.AddPooledDbContextFactory<Books>(_ => { })));
        Assert.False(await IsRefusedAsync(builder => builder.Services.AddDbContext<Books>()));
        Assert.False(await IsRefusedAsync(builder => builder.AddShardedDbContext<Books>("crm", _ => null)));
        Assert.False(await IsRefusedAsync(
            builder => builder.Services.AllowPooledContext<Books>().AddDbContextPool<Books>(_ => { })));

        static async Task<bool> IsRefusedAsync(Action<HostApplicationBuilder> register)
        {
            var builder = Host.CreateEmptyApplicationBuilder(settings: null);
            builder.Configuration.AddInMemoryCollection([new("Shards:crm:Servers:a", "Host=127.0.0.1")]);
            builder.AddShardedNpgsql("crm");
            register(builder);
            using var host = builder.Build();
            var failure = await Record.ExceptionAsync(() => host.StartAsync());
            Assert.True(failure?.Message.Contains("AllowPooledContext<Books>") != false, failure?.ToString());
            return failure is not null;
        }
    }

    [PostgresFact]
    public async Task A_move_reports_custom_types_behind_PgBouncer_and_a_follower_that_stops()
    {
        var map = await site.CreateMapAsync(TenantService.Schema);
        await using var output = new StringWriter();
        var run = map.Run with { Output = output, AllowsRiskyMove = true };
        var follower = new RunningFollower(
            site.Cluster, RunningFollower.OptionsOf(map.Name, FollowOptions.PgBouncer, await site.WriteAsync("")));
        await follower.SettleAsync();
        Assert.Contains("has custom types, such as status", await map.FailAsync("move", "0", "--to=b"));
        Assert.Equal(string.Empty, await map.DatabasesAsync(site.B));

        var said = await map.SucceedAsync("move", "0", "--to=b", "--strict=false");
        Assert.Contains("has custom types", said);
        Assert.DoesNotContain("can still be paused", said);
        await map.MoveAsync(
            "a", isOnline: false, async step => await (step == MoveStep.Closed ? follower.DisposeAsync() : new()), run);
        Assert.Contains("can still be paused", $"{output}");
    }

    [PostgresFact]
    public async Task A_move_does_not_send_a_password_that_the_target_can_log()
    {
        var map = await site.CreateMapAsync();
        await site.A.SqlAsync("postgres", $"CREATE ROLE {map.Name} LOGIN SUPERUSER");
        await site.B.SqlAsync("postgres", $"CREATE ROLE {map.Name} LOGIN CREATEDB");
        string[] move = ["0", "--to=b", "--online", $"--connection=Username={map.Name};Password=secret"];
        Assert.Contains("use --strict=false.\n  Nothing was changed.", await map.FailAsync("move", move));
    }
}
