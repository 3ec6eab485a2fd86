using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Documents;
using Sampan.Npgsql.Tests.Fixture;
using Sampan.Sharding.Administration;
using Sampan.Testing;
using Sampan.TestSupport.Levels;

namespace Sampan.Npgsql.Tests;

/// <summary>Purpose: a tenant is complete or absent, and never gets the data of a removed tenant.</summary>
[Collection(Site.Name)]
public sealed class TenantTests(Site site)
{
    [PostgresFact]
    public async Task Other_instances_see_a_tenant_only_after_its_migration()
    {
        var map = await site.CreateTenantsAsync();
        using TenantService first = new(site, map), second = new(site, map);
        await first.AddAsync("Acme", async () =>
        {
            Assert.Empty((await map.Run.Document.ReadAsync(default)).Shards);
            await Assert.ThrowsAsync<ShardNotFoundException>(() => second.WriteAsync("acme"));
            Assert.Contains("is being changed", await map.SucceedAsync("clean", "--older-than=0s"));
        });
        Assert.Equal(1, await second.WriteAsync("acme"));

        // These names differ only in the part that does not fit into the name of a database.
        string[] names = [new('x', 63), new('x', 62)];
        await Task.WhenAll(names.Select(name => second.AddAsync(name, options: new() { Server = "A" })));
        Assert.Equal((1, 1), (await first.WriteAsync(names[0]), await first.WriteAsync(names[1])));
        Assert.Equal(string.Empty, await map.DatabasesAsync(site.B));
    }

    [PostgresFact]
    public async Task Unsent_messages_prevent_the_removal()
    {
        var map = await site.CreateTenantsAsync("acme");
        var database = (await map.Run.Document.ReadAsync(default)).DatabaseOf("acme");
        await site.A.SqlAsync(database, "CREATE TABLE sampan_outbox AS SELECT generate_series(1, 2) AS id");
        var warnings = new List<string>();
        var run = map.Run with { OutboxTimeout = TimeSpan.Zero, Warn = warnings.Add };

        var refusal = await Assert.ThrowsAsync<ShardsException>(() => TenantChanges.RemoveAsync(run, "acme"));
        Assert.Contains("unsent messages: 2", refusal.Message);
        Assert.Equal("2", await site.A.SqlAsync(database, "SELECT count(*) FROM sampan_outbox"));
        Assert.Contains("acme", (await map.Run.Document.ReadAsync(default)).Marks.Suspended);

        await site.A.SqlAsync(database, "DELETE FROM sampan_outbox");
        await TenantChanges.RemoveAsync(run, "acme");
        Assert.Empty(warnings);
    }

    [PostgresFact]
    public async Task A_failed_migration_a_refused_release_and_the_loser_of_a_race_leave_nothing()
    {
        var map = await site.CreateTenantsAsync();
        using var service = new TenantService(site, map);
        await Assert.ThrowsAsync<IOException>(() => service.AddAsync("acme", () => throw new IOException()));
        await Assert.ThrowsAsync<TenantExistsException>(() => service.AddAsync("acme", async () =>
        {
            await service.AddAsync("acme", options: new() { Server = "b" });
            await service.WriteAsync("acme");
        }));
        await Assert.ThrowsAsync<TenantExistsException>(() => service.AddAsync("acme", () => throw new IOException()));

        // No release has room for this author.
        var access = new ClusterAccess(site.Cluster, new string('x', DocumentPublisher.SizeBytesMax), map.Run.Time);
        var run = map.Run with { Document = new(access, map.Name) };
        var refusal = await Assert.ThrowsAsync<ShardsException>(
            () => new TenantCreation(run, "x", (_, _) => Task.CompletedTask).RunAsync(wanted: "a"));
        Assert.Contains("the limit is", refusal.Message);
        Assert.Equal(string.Empty, await map.DatabasesAsync(site.A));
        Assert.Equal(2, await service.WriteAsync("acme"));
    }

    [PostgresFact]
    public async Task A_migration_that_never_returns_ends_at_the_time_limit()
    {
        var (map, time) = (await site.CreateTenantsAsync(), new ManualTime(TimeProvider.System.GetUtcNow()));
        using var service = new TenantService(site, map, time);
        var error = await Assert.ThrowsAsync<TimeoutException>(() => service.AddAsync(
            "acme",
            () =>
            {
                time.Advance(TimeSpan.FromSeconds(7));
                return new TaskCompletionSource().Task;
            },
            new() { Timeout = TimeSpan.FromSeconds(7) }));
        Assert.Contains("did not finish within 00:00:07", error.Message);
        Assert.Empty((await map.Run.Document.ReadAsync(default)).Shards);
    }

    [PostgresFact]
    public async Task A_sign_up_uses_the_role_of_the_application_and_skips_a_server_that_refuses_it()
    {
        var map = await site.CreateTenantsAsync();
        await site.B.SqlAsync("postgres", $"CREATE ROLE {map.Name} LOGIN CREATEDB");
        using var service = new TenantService(site, map);
        using var owner = new ShardedDataSource(
            map.Name,
            service.Services.GetRequiredService<IConfiguration>(),
            source => source.ConnectionStringBuilder.Username = map.Name);
        await owner.AddTenantAsync("acme", (connection, _) => connection.SqlAsync(Site.Payments), default);
        Assert.Equal("b", owner.ServerOf("acme"));
        Assert.Equal("0", await owner.SqlAsync("acme", "SELECT count(*) FROM payment"));

        var error = await Assert.ThrowsAsync<ShardsException>(() => owner.RemoveTenantAsync("acme", default));
        Assert.Contains("All servers must answer", error.Message);
        await site.A.SqlAsync("postgres", $"CREATE ROLE {map.Name} LOGIN CREATEDB");
        await owner.RemoveTenantAsync("acme", default);
        Assert.Empty(owner.Shards);
    }

    [PostgresFact]
    public async Task A_suspended_tenant_gets_migrations_but_no_requests()
    {
        var map = await site.CreateTenantsAsync("acme", "globex");
        using TenantService first = new(site, map), second = new(site, map);
        await using var running = second.Contexts.CreateDbContext("acme");
        await TenantService.WriteAsync(running);
        await first.Shards.SuspendTenantAsync("ACME", default);
        Func<Task>[] requests =
        [
            () => second.WriteAsync("acme"), () => TenantService.WriteAsync(running),
            () => second.Shards.SqlAsync("acme", "SELECT"), () => Task.FromResult(second.Shards.OpenConnection("acme")),
            () => second.Shards.OpenReadOnlyConnectionAsync("acme", default).AsTask(),
        ];
        foreach (var request in requests)
        {
            Assert.True((await Assert.ThrowsAsync<ShardNotFoundException>(request)).IsSuspended);
        }

        var counts = await second.Contexts.ForEachAsync((_, books, _) => TenantService.WriteAsync(books), default);
        Assert.Equal([2, 1], counts.Select(count => count.Value));
        Assert.Contains("open; suspended", await map.SucceedAsync("list", "-w=json"));
        await map.SucceedAsync("resume", "acme");
        await map.SucceedAsync("suspend", "globex");
        Assert.Equal((3, true), (await second.WriteAsync("acme"), second.Shards.IsSuspended("globex")));
        await first.Shards.ResumeTenantAsync("globex", default);
        Assert.Equal(2, await second.WriteAsync("globex"));
    }

    [PostgresTheory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_new_tenant_with_the_name_of_a_removed_tenant_is_empty(bool isFromCode)
    {
        var map = await site.CreateTenantsAsync("acme");
        var values = await map.Run.Document.ReadValuesAsync(default);
        values[$"Shards:{map.Name}:MoveTimeout"] = "0:0:0.001";
        using TenantService service = new(site, map), outdated = new(site, map, values: values);
        await using var running = service.Contexts.CreateDbContext("acme");
        Assert.Equal((1, 2), (await TenantService.WriteAsync(running), await outdated.WriteAsync("acme")));
        await (isFromCode ? service.Shards.RemoveTenantAsync("acme", default) : map.SucceedAsync("remove", "acme"));
        var error = await Assert.ThrowsAnyAsync<Exception>(() => outdated.WriteAsync("acme"));
        Assert.IsType<ShardNotFoundException>(error.GetBaseException());

        // A restored backup brings the old name back. It has no tables here, so a write to it would fail.
        await site.B.SqlAsync("postgres", $"CREATE DATABASE {map.Name}_acme");
        await (isFromCode
            ? service.AddAsync("acme")
            : map.SucceedAsync("add", "--names=acme", $"--schema={await site.WriteAsync(TenantService.Schema)}"));
        await TenantChanges.ConfirmAsync(map.Run, await map.Run.Document.PublishAsync([], "no change", default));
        await Assert.ThrowsAsync<ShardNotFoundException>(() => TenantService.WriteAsync(running));
        Assert.Equal(1, await service.WriteAsync("acme"));

        Assert.Contains("deleted: 0; kept: 2", await map.SucceedAsync("clean"));
        Assert.Contains("deleted: 1; kept: 1", await map.SucceedAsync("clean", "--older-than=0s"));
        Assert.Equal(2, await service.WriteAsync("acme"));
    }

    [PostgresFact]
    public async Task A_tenant_that_a_restored_map_lacks_is_reported_kept_and_added_again()
    {
        var map = await site.CreateTenantsAsync();
        using var before = new TenantService(site, map);
        await before.AddAsync("late");
        await before.WriteAsync("late");
        var document = map.Run.Document;
        var database = (await document.ReadAsync(default)).DatabaseOf("late");
        await document.ChangeAsync(
            values => Assert.True(
                values.Remove(document.Setting("Places:late")) && values.Remove(document.Setting("Databases:late"))),
            "as in the backup",
            default);

        Assert.Contains($"--names TENANT={database}` adds it", await map.FailAsync("check"));
        Assert.Contains("deleted: 0; kept: 1", await map.SucceedAsync("clean", "--older-than=0s"));
        await map.SucceedAsync("add", $"--names=late={database}");

        await map.SucceedAsync("check");
        using var after = new TenantService(site, map);
        Assert.Equal(2, await after.WriteAsync("late"));
    }

    [PostgresFact]
    public async Task A_removal_refuses_an_unfinished_move_covers_old_databases_and_can_be_interrupted()
    {
        var map = await site.CreateTenantsAsync("0");
        await map.InterruptAsync("b", isOnline: false, MoveStep.CopyCreated);
        Assert.Contains("is not finished", await map.FailAsync("remove", "0"));
        await map.MoveAsync("b", isOnline: false);
        var killed = map.Run with { ReachedAsync = _ => throw new EndOfStreamException() };
        await Assert.ThrowsAsync<EndOfStreamException>(() => TenantChanges.RemoveAsync(killed, "0"));
        await Assert.ThrowsAsync<EndOfStreamException>(() => TenantChanges.RemoveAsync(killed, "0"));
        Assert.Contains("partly removed", await map.FailAsync("check"));
        Assert.Contains("deleted: 0; kept: 2", await map.SucceedAsync("clean", "--older-than=0s"));
        await map.SucceedAsync("remove", "0");

        // A killed sign-up leaves the first database. The second only has a similar name.
        await site.A.SqlAsync("postgres", $"CREATE DATABASE {map.Name}_acme_0123456789_new_000000000");
        await site.A.SqlAsync("postgres", $"CREATE DATABASE {map.Name}_eu_new_customers");
        Assert.Contains("deleted: 3; kept: 0", await map.SucceedAsync("clean", "--older-than=0s"));

        // The move has reserved the first name.
        Assert.Equal("0 eu_new", await map.DatabasesAsync(site.A) + await map.DatabasesAsync(site.B));
    }

    [PostgresFact]
    public async Task Invalid_input_is_refused_with_what_is_allowed()
    {
        var map = await site.CreateTenantsAsync();
        using var service = new TenantService(site, map);
        foreach (var name in new[] { "", "a:b", "a\"b", "\u212Acme", "\e[2J", new string('x', 1 << 20) })
        {
            var message = (await Assert.ThrowsAsync<ArgumentException>("tenant", () => service.AddAsync(name))).Message;
            Assert.Contains("it must be 1 to 63 ASCII letters", message);
            Assert.True(message.Length < 500 && !message.Any(char.IsControl), message);
        }

        var error = await Assert.ThrowsAsync<ArgumentException>(
            () => service.AddAsync("acme", options: new() { Server = "c" }));
        Assert.Contains("Server is \"c\"", error.Message);
        Assert.Contains("one of a, b", error.Message);
        await Assert.ThrowsAsync<ArgumentException>(
            "Timeout", () => service.AddAsync("acme", options: new() { Timeout = TimeSpan.Zero }));
        await Assert.ThrowsAsync<ShardNotFoundException>(() => service.Shards.SuspendTenantAsync("acme", default));
        await Assert.ThrowsAsync<ShardNotFoundException>(() => service.Shards.RemoveTenantAsync("acme", default));
        using var local = new TenantService(site, map, values: await map.Run.Document.ReadValuesAsync(default));
        await Assert.ThrowsAsync<InvalidOperationException>(() => local.AddAsync("acme"));
        Assert.Contains("cannot have tenants", await (await site.CreateMapAsync()).FailAsync("remove", "0"));
    }
}
