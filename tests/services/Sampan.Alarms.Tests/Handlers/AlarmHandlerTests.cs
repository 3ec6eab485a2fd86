using Microsoft.Extensions.DependencyInjection;
using Sampan.TestClusters;
using Sampan.TestSupport;
using Sampan.TestSupport.Clocks;

namespace Sampan.Alarms.Tests.Handlers;

/// <summary>Tests handlers in programs, also with etcd, whose servers send no alarms.</summary>
[Trait("Level", "Slow")]
public sealed class AlarmHandlerTests(SharedClusters clusters) : IClassFixture<SharedClusters>
{
    private static readonly TimeSpan _pause = TimeSpan.FromSeconds(10);

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task One_instance_gets_each_message_until_it_accepts_it_and_the_next_one_continues(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        var options = new EtcdClientOptions
        {
            Endpoints = [cluster.Addresses[0].ToString()],
            Root = "/handler-tests",
            RequestTimeout = TimeSpan.FromMinutes(1),
            SessionTtl = TimeSpan.FromMinutes(5),
        };
        var time = new AdvancedTime();
        using var connection = new EtcdConnection(options);
        var alarms = new ClusterAlarms(connection);
        await alarms.RaiseAsync("backup", "disk full");
        var first = await HandlerProgram.StartAsync(options, time, refusals: 1);
        Assert.Equal("Alarm backup: disk full", (await first.NextAsync()).Text.Split('\n')[0]);
        time.Advance(_pause);
        Assert.Equal("disk full", (await first.NextAsync()).Alarms[0].Items[0].Text);

        // After the delivery, the record for the next instance has the number of items.
        var known = EtcdRange.Prefix("/handler-tests/announced/handler.SmsSender");
        await Poll.UntilAsync(async () => (await connection.ReadAsync(known, default)).All.Values
            .Any(key => key.Text.Contains("\"count\":1", StringComparison.Ordinal)));

        await using var second = await HandlerProgram.StartAsync(options, time);
        await first.DisposeAsync();
        await alarms.RaiseAsync("jobs.daily", "no paper");
        time.Advance(_pause);
        Assert.Equal("Alarm jobs.daily: no paper", (await second.NextAsync()).Text.Split('\n')[0]);
    }

    [Fact]
    public void Wrong_names_are_refused()
    {
        var services = new ServiceCollection().AddAlarmHandler<Idle>();
        Assert.Throws<ArgumentException>(() => services.AddAlarmHandler<Idle>());
        services.AddAlarmHandler<Idle>("other");
        var failure = Assert.Throws<ArgumentException>(() => services.AddAlarmHandler<Idle>("a/b"));
        Assert.StartsWith("The handler is 'a/b'", failure.Message, StringComparison.Ordinal);
    }

    private sealed class Idle : IAlarmHandler
    {
        public Task HandleAsync(AlarmMessage message, CancellationToken cancellation) => Task.CompletedTask;
    }
}
