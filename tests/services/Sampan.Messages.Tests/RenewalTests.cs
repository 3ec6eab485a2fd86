using System.Threading.Channels;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Sampan.TestClusters;
using Sampan.TestSupport;
using Sampan.TestSupport.Clocks;

namespace Sampan.Messages.Tests;

/// <summary>Purpose: all clients of a running service use renewed certificates.</summary>
[Trait("Level", "Nightly"), Trait("Part", "services")]
public sealed class RenewalTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-renewal-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Keys_and_messages_work_after_all_certificates_were_replaced()
    {
        using var limit = new CancellationTokenSource(MessageApp.Limit);
        using var files = new TlsFiles(_folder);
        using var log = new LogLines();
        var (ports, time) = (Ports.Take(3), new AdvancedTime());
        var (endpoint, peer) = ($"https://localhost:{ports[0]}", $"https://localhost:{ports[1]}");
        var member = files.OptionsOf(
            1,
            ("listen-client-urls", endpoint),
            ("advertise-client-urls", endpoint),
            ("listen-peer-urls", peer),
            ("listen-kafka-address", $"127.0.0.1:{ports[2]}"),
            ("advertise-kafka-address", $"localhost:{ports[2]}"))[0];
        var options = new EtcdClientOptions
        {
            Endpoints = { endpoint },
            TrustedCaFile = files.AuthorityPath,
            CertificateFile = files.PathOf("client", "certificate.pem"),
            KeyFile = files.PathOf("client", "key.pem"),
        };
        using var connection = new EtcdConnection(options, time, log);
        await using var session = new EtcdSharedSession(connection);
        var handled = Channel.CreateUnbounded<int>();
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Configuration.AddInMemoryCollection([new("SampanServices:Kafka", $"localhost:{ports[2]}")]);
        builder.Services.AddSingleton(session).AddSingleton(handled).AddSingleton(new ServiceName("shop"));
        builder.Services.AddMessageHandler<Order, Handler>("orders");
        using var host = builder.Build();
        await using (await new TestStore(member, tls: files.Client()).StartAsync())
        {
            await host.StartAsync(limit.Token);
            await SendAndReceiveAsync(1);

            // Half of a renewal does not prevent a new connection.
            File.Copy(files.PathOf("store0", "key.pem"), options.KeyFile, overwrite: true);
            await connection.ReadAsync(EtcdRange.Key("a"), limit.Token);
            await log.WhenAsync("the previous certificates remain in use").WaitAsync(limit.Token);
        }

        // This creates another CA, so neither side accepts the previous certificate of the other.
        using var renewed = new TlsFiles(_folder);
        renewed.Issue("store0");
        await using var restarted = await new TestStore(member, tls: renewed.Client()).StartAsync();
        time.Advance(TimeSpan.FromMinutes(1));
        await connection.ReadAsync(EtcdRange.Key("a"), limit.Token);
        await SendAndReceiveAsync(2);
        await host.StopAsync(limit.Token);

        async Task SendAndReceiveAsync(int number)
        {
            var sender = host.Services.GetRequiredService<MessageSender>();
            await sender.SendAsync("orders", new Order("ann", number), "ann", limit.Token);
            Assert.True(await handled.Reader.ReadAllAsync(limit.Token).ContainsAsync(number));
        }
    }

    internal sealed class Handler(Channel<int> handled) : IMessageHandler<Order>
    {
        public Task HandleAsync(ReceivedMessage<Order> message, CancellationToken stop) =>
            handled.Writer.WriteAsync(message.Value.Number, stop).AsTask();
    }
}
