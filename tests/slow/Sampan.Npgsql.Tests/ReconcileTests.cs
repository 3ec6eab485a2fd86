using Sampan.Npgsql.Moves;
using Sampan.Npgsql.Tests.Fixture;
using Sampan.Sharding;
using Sampan.Sharding.Administration;
using Sampan.TestClusters;
using Sampan.TestSupport;
using Sampan.TestSupport.Levels;

namespace Sampan.Npgsql.Tests;

/// <summary>Purpose: one command gives a restored map its later changes, and never undoes a change.</summary>
[Collection(Site.Name)]
public sealed class ReconcileTests(Site site)
{
    [PostgresFact]
    public async Task A_restored_map_gets_later_tenants_removals_moves_suspensions_and_drains()
    {
        var map = await site.CreateTenantsAsync("moved", "resumed", "replaced");
        await TenantChanges.SetSuspendedAsync(map.Run, "resumed", isSuspended: true);
        var backup = await map.ReadKeysAsync();
        using var service = new TenantService(site, map);
        await site.B.SqlAsync("postgres", $"CREATE DATABASE \"{map.Name} db\"");
        await site.B.SqlAsync("postgres", $"COMMENT ON DATABASE \"{map.Name} db\" IS 'Ann''s'");
        await map.SucceedAsync("add", $"--names=adopted={map.Name} db,brief");
        await TenantChanges.SetSuspendedAsync(map.Run, "resumed", isSuspended: false);
        await TenantChanges.SetSuspendedAsync(map.Run, "moved", isSuspended: true);
        await TenantChanges.RemoveAsync(map.Run, "brief");
        await TenantChanges.RemoveAsync(map.Run, "replaced");
        await new ServerDrain(map.Run, "a").RunAsync(to: null, isOnline: false);
        await service.AddAsync("replaced");
        await service.AddAsync(new string('x', 63));
        var expected = await DescribeAsync(map);

        await RestoreAsync(map, backup);
        var restored = await DescribeAsync(map);
        Assert.Contains("that are needed: 9.", await map.SucceedAsync("reconcile", "--dry-run"));
        Assert.Equal(restored, await DescribeAsync(map));
        Assert.EndsWith($"{map.Name}: 9.\n", await map.SucceedAsync("reconcile"));
        Assert.Equal(expected, await DescribeAsync(map));
        Assert.Equal($"Changes of {map.Name}: 0.\n", await map.SucceedAsync("reconcile"));
        await map.SucceedAsync("check");
        Assert.Equal(
            $"Ann's\nsampan-shards/1 /sampan/{map.Name} {map.Name}%20db adopted Active 0",
            await site.B.SqlAsync(
                "postgres",
                $"SELECT shobj_description(oid, 'pg_database') FROM pg_database WHERE datname = '{map.Name} db'"));
    }

    [PostgresFact]
    public async Task An_outdated_note_does_not_undo_a_change_that_has_no_note()
    {
        var map = await site.CreateTenantsAsync("acme", "globex");
        await TenantChanges.SetSuspendedAsync(map.Run, "acme", isSuspended: true);
        await TenantChanges.SetSuspendedAsync(map.Run, "globex", isSuspended: false);
        Assert.Contains("is not recorded", await map.SucceedAsync("resume", "acme", "--connection=Username=unknown"));
        await map.Run.Document.ChangeAsync(
            values => MapMarks.Set(values, map.Name, "Suspended", "globex", "true"), "an edit by hand", default);
        await map.SucceedAsync("reconcile");
        Assert.Equal(["globex"], (await map.Run.Document.ReadAsync(default)).Marks.Suspended);
    }

    [PostgresFact]
    public async Task Only_databases_whose_tenant_is_certain_are_added()
    {
        var map = await site.CreateTenantsAsync();
        var backup = await map.ReadKeysAsync();
        using var service = new TenantService(site, map);
        await map.SucceedAsync("add", "--names=twice,retried");
        foreach (var tenant in new[] { "retried", "earlier", "staging" })
        {
            await site.A.SqlAsync("postgres", $"CREATE DATABASE {map.Name}_{tenant}_0123456789");
        }

        var other = $"{map.Name}_staging_0123456789";
        await site.A.SqlAsync(
            "postgres", $"COMMENT ON DATABASE {other} IS 'sampan-shards/1 /test/{map.Name} {other} staging Active 0'");
        await RestoreAsync(map, backup);
        await service.AddAsync("twice");
        var output = await map.FailAsync("reconcile");
        Assert.Contains("Tenant twice has the databases", output);
        Assert.Contains($"Skipped {map.Name}_retried_0123456789", output);

        await map.SucceedAsync("add", $"--names=first={map.Name}_twice");
        await map.SucceedAsync("reconcile");
        var now = await map.Run.Document.ReadAsync(default);
        Assert.Equal(["earlier", "first", "retried", "twice"], now.Shards);
        Assert.Equal($"{map.Name}_retried", now.DatabaseOf("retried"));
    }

    [PostgresFact]
    public async Task A_running_move_keeps_its_announcement()
    {
        var map = await site.CreateMapAsync();
        await map.MoveAsync("b", isOnline: false, async step =>
        {
            if (step is MoveStep.Announced or MoveStep.Closed or MoveStep.Opened)
            {
                var error = await Record.ExceptionAsync(
                    () => new MapReconciliation(map.Run with { LockTimeout = default }).RunAsync(isDryRun: false));
                Assert.Equal((step == MoveStep.Opened, "a,b"), (error is ShardsException, await map.PlacesAsync()));
            }
        });
    }

    [PostgresFact]
    public async Task A_later_server_is_asked_for_and_a_retired_server_need_not_answer()
    {
        var map = site.NewMap();
        await map.SucceedAsync("create", "--count=1", $"--server=a={site.A.ConnectionString}");
        var backup = await map.ReadKeysAsync();
        await new MapCreation(map.Run) { Servers = [$"b={site.B.ConnectionString}"] }.RunAsync(isNew: false);
        await RestoreAsync(map, backup);
        Assert.Contains("Server b was added after", await map.FailAsync("reconcile"));
        await map.SucceedAsync("add", $"--server=b={site.B.ConnectionString}");

        backup = await map.ReadKeysAsync();
        Assert.Contains("Server a still has the database", await map.FailAsync("retire", "a"));
        Assert.Contains("Server b is not drained", await map.FailAsync("retire", "b"));
        await map.SucceedAsync("drain", "a");
        await new ServerDrain(map.Run, "a").RetireAsync(await map.Run.Document.ReadAsync(default));
        Assert.Equal(["b"], (await map.Run.Document.ReadAsync(default)).Servers.Keys);
        var expected = await DescribeAsync(map);

        await RestoreAsync(map, backup);
        await map.Run.Document.PublishAsync(
            [new($"Shards:{map.Name}:Servers:a", $"Host=127.0.0.1;Port={Ports.Take(1)[0]}")], "switched off", default);
        Assert.Contains("All servers must answer", await map.FailAsync("reconcile", "--connection=Username=unknown"));
        await map.SucceedAsync("reconcile");
        Assert.Equal(expected, await DescribeAsync(map));
    }

    private static async Task<string[]> DescribeAsync(TestMap stored)
    {
        var map = await stored.Run.Document.ReadAsync(default);
        return
        [
            .. map.Shards.Select(shard => $"{shard} {map.DatabaseOf(shard)} {string.Join(',', map.Places[shard])}"),
            .. map.Servers.Keys, .. map.Marks.Suspended, .. map.Marks.Drained, .. map.Marks.Removed.Order(),
        ];
    }

    private async Task RestoreAsync(TestMap map, EtcdKeys backup)
    {
        var restore = new EtcdTransaction();
        foreach (var key in (await map.ReadKeysAsync()).All.Values)
        {
            _ = backup.Find(key.Key) is { } saved
                ? restore.Put(key.Key, saved.Text, key.ModRevision)
                : restore.Delete(key.Key, key.ModRevision);
        }

        Assert.True((await site.Cluster.WriteAsync(restore, default)).IsApplied);
    }
}
