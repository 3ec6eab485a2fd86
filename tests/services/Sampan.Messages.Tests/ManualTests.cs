using System.Net.Http.Json;
using System.Threading.Channels;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Sampan.Server;

namespace Sampan.Messages.Tests;

/// <summary>The service of the manual, with a scoped dependency like a database context, under load.</summary>
[Trait("Level", "Slow")]
public sealed class ManualTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-manual-").FullName;

    [Fact]
    public async Task Each_of_300_concurrent_orders_is_packed_in_a_scope_of_its_own()
    {
        await using var cluster = await LocalServer.StartAsync();
        var parcels = Channel.CreateUnbounded<Order[]>();
        var builder = WebApplication.CreateBuilder(
        [
            "--urls=http://127.0.0.1:0", "--environment=Development", // It checks the scopes.
            $"--SampanServices:Endpoints={cluster.Endpoint}", $"--SampanServices:Kafka={cluster.KafkaAddress}",
            $"--SampanServices:LastGoodFile={_folder}/last-good.json", "--SampanServices:StartTimeout=2m",
        ]);
        builder.Logging.ClearProviders();
        builder.AddSampanServices("packing");
        builder.Services.AddMessageHandler<Order, Packing>("orders");
        builder.Services.AddScoped(_ => new Parcel(parcels.Writer));
        await using var app = builder.Build();
        app.MapPost("/", (Order order, MessageSender sender, CancellationToken stop) =>
            sender.SendAsync("orders", order, key: order.Customer, stop));
        await app.StartAsync();

        using var http = new HttpClient { BaseAddress = new Uri(app.Urls.Single()), Timeout = MessageApp.Limit };
        Order[] orders = [.. Enumerable.Range(0, 300).Select(number => new Order($"c{number % 50}", number))];
        await Task.WhenAll(orders.Select(async order =>
        {
            using var answer = await http.PostAsJsonAsync("/", order);
            answer.EnsureSuccessStatusCode();
        }));

        using var limit = new CancellationTokenSource(MessageApp.Limit);
        var packed = await parcels.Reader.ReadAllAsync(limit.Token).Take(orders.Length).ToListAsync();
        Assert.Equal(orders, packed.Select(parcel => Assert.Single(parcel)).OrderBy(order => order.Number));
        await app.StopAsync();
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private sealed class Parcel(ChannelWriter<Order[]> shipped) : IDisposable
    {
        public List<Order> Orders { get; } = [];

        public void Dispose() => shipped.TryWrite([.. Orders]);
    }

    private sealed class Packing(Parcel parcel) : IMessageHandler<Order>
    {
        public async Task HandleAsync(ReceivedMessage<Order> message, CancellationToken stop)
        {
            await Task.Yield();
            parcel.Orders.Add(message.Value);
        }
    }
}
