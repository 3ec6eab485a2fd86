using System.Net;
using System.Net.Sockets;
using Confluent.Kafka;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Messaging;
using Sampan.TestSupport;
using static Sampan.Messages.Tests.MessageApp;

namespace Sampan.Messages.Tests;

/// <summary>An application survives the return of a cluster that has left its requests unanswered.</summary>
[Trait("Level", "Slow")]
public sealed class OutageTests(SharedQueue queue) : IClassFixture<SharedQueue>
{
    private const string Topic = "orders";

    [Fact]
    public async Task A_handover_that_has_timed_out_does_not_abort_the_process()
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        await using var handler = await StartAsync(
            queue, services => services.AddMessageHandler<Order, Handler>(Topic).Group(Topic));
        await using var app = await StartAsync(queue, services => services.AddMessageSender()
            .ConfigureMessageSender(producer => producer.BootstrapServers = $"{silent.LocalEndpoint}"));
        var handovers = new Handovers(
            app.Services.GetRequiredService<QueueClient>(),
            app.Services.GetRequiredService<EtcdSharedSession>(),
            new HandlerSettings(Topic) { Group = Topic });
        TopicPartition[] partitions = [new(Topic, 0)];

        Assert.False(handovers.TryLock(partitions));

        using var end = new CancellationTokenSource(Limit);
        var forwarding = ForwardAsync(silent, end.Token);
        await Poll.UntilAsync(() => handovers.TryLock(partitions));
        await end.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => forwarding);
    }

    private async Task ForwardAsync(TcpListener listener, CancellationToken stop)
    {
        // The test blocks its own thread.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        while (true)
        {
            using var client = await listener.AcceptTcpClientAsync(stop);
            using var member = new TcpClient();
            await member.ConnectAsync(IPEndPoint.Parse(queue.Server.KafkaAddress), stop);
            var (near, far) = (client.GetStream(), member.GetStream());
            await Task.WhenAny(near.CopyToAsync(far, stop), far.CopyToAsync(near, stop));
        }
    }
}
