using Microsoft.Extensions.DependencyInjection;
using Sampan.Sagas.Tests.Fixture;
using Sampan.TestClusters;
using Sampan.TestSupport;

namespace Sampan.Sagas.Tests;

/// <summary>A restore can be over before the running instances notice it.</summary>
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
        await keys.WriteAsync(new EtcdTransaction().Put($"{root}/restored", "today"), default);

        await saga.SignalAsync("before", "approval");
        await Poll.UntilContainsAsync(
            "restored from a backup", async () => $"{(await saga.FindAsync("before"))?.Reason}");
        await saga.RunAsync(30, "after");
        await saga.SignalAsync("after", "approval");

        Assert.Equal(SagaState.Succeeded, (await saga.WaitAsync("after"))?.State);
        Assert.Equal(SagaState.Running, (await saga.FindAsync("before"))?.State);
    }
}
