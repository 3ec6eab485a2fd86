using Microsoft.Extensions.DependencyInjection;
using Sampan.Sagas.Tests.Fixture;
using Sampan.TestClusters;

namespace Sampan.Sagas.Tests;

/// <summary>A restore can be over before the sessions of the running instances expire.</summary>
[Trait("Level", "Slow")]
public sealed class QuickRestoreTests(SharedClusters clusters) : IClassFixture<SharedClusters>
{
    [Fact]
    public async Task A_running_instance_pauses_the_sagas_of_the_backup_but_no_later_ones()
    {
        var (cluster, root) = (await clusters.GetAsync(ServerKind.Sampan), $"/{Guid.NewGuid():N}");
        await using var program = await WebProgram.StartAsync(builder => builder.Services
            .AddEtcdClient($"{cluster.Addresses[0]}", options =>
            {
                options.Root = root;
                options.RequestTimeout = options.SessionTtl = TimeSpan.FromMinutes(2);
            })
            .AddSaga<int>("pay", saga => saga.WaitFor("approval", TimeSpan.FromDays(1))));
        var keys = program.Services.GetRequiredService<EtcdConnection>();
        var saga = program.Services.GetRequiredService<Saga<int>>();
        await saga.RunAsync(30, "before");
        var record = (await keys.ReadAsync(EtcdRange.Prefix($"{root}/sagas/pay/open/"), default)).All.Values.Single();
        await keys.WriteAsync(new EtcdTransaction().Put($"{root}/restored", "today"), default);

        // An instance that has not noticed the restore starts a saga. After a restore, the instances are read again.
        await keys.WriteAsync(new EtcdTransaction().Put($"{root}/sagas/pay/open/after", record.Text), default);
        await keys.WriteAsync(new EtcdTransaction().Put($"{root}/sagas/pay/instances/other", "other"), default);

        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(2), TimeProvider.System);
        await using var all = new KeyRangeCache(keys, EtcdRange.Prefix($"{root}/"));
        await saga.SignalAsync("after", "approval");
        EtcdKeys found;
        do
        {
            found = (await all.ReadNextAsync(limit.Token)).Keys;
            Assert.Null(found.Find($"{root}/alarms/sagas.pay.restored/after"));
        }
        while (found.Find($"{root}/alarms/sagas.pay.restored/before") is null
            || found.Find($"{root}/sagas/pay/ended/after") is null);
    }
}
