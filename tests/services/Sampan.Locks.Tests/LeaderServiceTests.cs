using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Sampan.TestClusters;
using Sampan.TestSupport;

namespace Sampan.Locks.Tests;

/// <summary>Purpose: a leader service runs on one instance, and another one continues with a larger token.</summary>
[Trait("Level", "Slow")]
public sealed class LeaderServiceTests(SharedClusters clusters) : IClassFixture<SharedClusters>
{
    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task When_an_instance_stops_another_one_continues(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        await using var observer = new LockProgram(cluster.Addresses[0].ToString());
        await using var first = await LeaderProgram.StartAsync(cluster.Addresses[0], "stops");
        var token = await first.LeadsAsync();
        await using var second = await LeaderProgram.StartAsync(cluster.Addresses[0], "stops");
        await observer.UntilAsync("stops", keys: 2);
        Assert.False(second.HasStartedAgain);

        await first.StopAsync();
        Assert.True(await second.LeadsAsync() > token);
        await observer.UntilAsync("stops", keys: 1);
        using var measurements = new Measurements();
        Assert.Equal(1, measurements.Read("sampan.leader", "stops"));
        await second.StopAsync();
        Assert.Equal(0, measurements.Read("sampan.leader", "stops"));
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task An_instance_that_loses_the_lock_stops_the_service_and_can_lead_again(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        await using var observer = new LockProgram(cluster.Addresses[0].ToString());
        await using var program = await LeaderProgram.StartAsync(cluster.Addresses[0], "loses");
        var token = await program.LeadsAsync();
        var keys = await observer.Connection.ReadAsync(EtcdRange.Prefix("/sampan/locks/loses/"), default);
        await cluster.DeleteAsync(Assert.Single(keys.All).Key);
        Assert.True(await program.LeadsAsync() > token);
        await program.Lines.WhenAsync("Service stops: the lock loses is lost");
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task A_service_that_has_ended_is_not_repeated(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        await using var observer = new LockProgram(cluster.Addresses[0].ToString());
        await using var first = await LeaderProgram.StartAsync(cluster.Addresses[0], "ended");
        await first.LeadsAsync();
        await using var second = await LeaderProgram.StartAsync(cluster.Addresses[0], "ended");
        first.Work.SetResult();
        await first.Lines.WhenAsync("Service has ended; this instance keeps the lock ended");
        await observer.UntilAsync("ended", keys: 2);
        Assert.False(second.HasStartedAgain);
        await first.StopAsync();
        await second.LeadsAsync();
        Assert.False(first.HasStartedAgain);
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task A_service_that_fails_ends_its_program_and_another_one_continues(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        await using var first = await LeaderProgram.StartAsync(cluster.Addresses[0], "fails");
        await first.LeadsAsync();
        await using var second = await LeaderProgram.StartAsync(cluster.Addresses[0], "fails");
        var stopping = new TaskCompletionSource();
        await using var registration = first.Stopping.Register(stopping.SetResult);
        first.Work.SetException(new InvalidOperationException("no printer"));
        await second.LeadsAsync();
        await stopping.Task;
        Assert.False(first.HasStartedAgain);
    }

    [Fact]
    public async Task Wrong_registrations_are_named()
    {
        var services = new ServiceCollection().AddLogging().AddLeaderService<Idle>("a");
        var error = Assert.Throws<ArgumentException>(() => services.AddLeaderService<Idle>("a"));
        Assert.Contains("name is \"a\"", error.Message);
        Assert.Contains("another leader service", error.Message);
        Assert.Throws<ArgumentException>(() => services.AddLeaderService<Idle>(string.Empty));

        await using var program = services.BuildServiceProvider();
        var missing = Assert.Throws<InvalidOperationException>(() => program.GetServices<IHostedService>().ToList());
        Assert.Contains("call AddEtcdClient", missing.Message, StringComparison.Ordinal);
        await using var scope = program.CreateAsyncScope();
        missing = Assert.Throws<InvalidOperationException>(scope.ServiceProvider.GetRequiredService<Leadership>);
        Assert.Contains("AddLeaderService", missing.Message, StringComparison.Ordinal);
    }

    private sealed class Idle : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.CompletedTask;
    }
}
