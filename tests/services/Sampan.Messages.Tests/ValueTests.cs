using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Threading.Channels;
using Confluent.Kafka;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Messaging;
using static Sampan.Messages.Tests.MessageApp;

namespace Sampan.Messages.Tests;

/// <summary>Ordinary values arrive whole, or are refused.</summary>
[Trait("Level", "Slow")]
public sealed class ValueTests(SharedQueue queue) : IClassFixture<SharedQueue>
{
    private readonly string _topic = $"values-{Guid.NewGuid():N}";
    private readonly LosslessJson _json = new(JsonSerializerOptions.Web);

    private interface IEvent
    {
        string Customer { get; }
    }

    [Fact]
    public void A_value_is_written_with_the_members_of_its_own_class()
    {
        const string Whole = """{"amount":995,"customer":"ann"}""";
        Assert.Equal(Whole, Write<IEvent>(new Paid("ann", 995)));
        Assert.Equal(Whole, Write<Event>(new Paid("ann", 995)));
        Assert.Equal("""[{"$type":"circle","radius":2}]""", Write<Shape[]>([new Circle(2)]));
        Assert.Equal("""{"$type":"circle","radius":2}""", Write<Shape>(new Circle(2)));
        Assert.Equal("""[{"customer":"ann"}]""", Write<IEvent[]>([new Event("ann")]));
        Assert.Equal("""{"a":1}""", Write<IReadOnlyDictionary<string, int>>(new Dictionary<string, int> { ["a"] = 1 }));
    }

    [Fact]
    public void A_value_that_would_lose_a_part_is_refused()
    {
        Refuses("the property amount of Paid", new List<IEvent> { new Paid("ann", 995) });
        Refuses("the property amount of Paid", new { Body = (Event)new Paid("ann", 995) });
        Refuses("the field ValueTuple`2.Item1", ("ann", 995));
        Refuses("the field ValueTuple`2.Item2", new Dictionary<string, (int, int)> { ["a"] = (0, 995) });

        void Refuses<T>(string text, T value) => Assert.Contains(
            text, Assert.Throws<ArgumentException>(() => Write(value)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Raw_bytes_null_headers_and_an_own_ID_arrive()
    {
        var received = Channel.CreateUnbounded<ReceivedMessage<byte[]?>>();
        await using var app = await StartAsync(queue, services => services.AddSingleton(received)
            .ConfigureMessageSender(producer => producer.CompressionType = CompressionType.Gzip)
            .AddMessageHandler<byte[]?, Collector<byte[]?>>(_topic).Raw().AllowNull());
        var options = new MessageOptions
        {
            Id = "order-17",
            IsRaw = true,
            Headers = new Dictionary<string, string> { ["kind"] = "产品" },
        };

        await app.Sender.SendAsync<byte[]>(_topic, [0xff, 0], "ann", options, default);
        using var tenant = app.Services.GetRequiredService<CurrentTenant>().Enter("acme");
        await app.Sender.SendAsync(_topic, "text", "ann", options, default);
        await app.Sender.SendAsync<Order?>(_topic, null, "ann", new MessageOptions(), default);

        using var limit = new CancellationTokenSource(Limit);
        var messages = await received.Reader.ReadAllAsync(limit.Token).Take(3).ToListAsync();
        Assert.Equal([[0xff, 0], [.. "text"u8], null], messages.Select(message => message.Value));
        Assert.Equal(("order-17", "产品"), (messages[0].Id, messages[0].Headers["kind"]));
        Assert.Equal("acme/order-17", messages[1].Id);
    }

    [Fact]
    public async Task Wrong_options_and_settings_are_named()
    {
        await using var app = await StartAsync(queue, services => services.AddMessageSender());
        await RefusesAsync("1 to 200", new() { Id = string.Empty });
        await RefusesAsync("byte[] or a string", new() { IsRaw = true });
        await RefusesAsync("sampan-id", new() { Headers = new Dictionary<string, string> { ["sampan-id"] = "a" } });
        await RefusesAsync(
            "delayed", new() { Delay = TimeSpan.Zero, Headers = new Dictionary<string, string> { ["topic"] = "a" } });
        var changed = await Assert.ThrowsAsync<InvalidOperationException>(() => StartAsync(queue, services => services
            .AddMessageHandler<Order, Handler>(_topic).ConfigureClient(client => client.EnableAutoOffsetStore = true)));
        Assert.Contains("enable.auto.offset.store was changed", changed.Message, StringComparison.Ordinal);

        async Task RefusesAsync(string text, MessageOptions options) => Assert.Contains(
            text,
            (await Assert.ThrowsAsync<ArgumentException>(() => app.Sender.SendAsync(_topic, 1, null, options, default)))
                .Message,
            StringComparison.Ordinal);
    }

    private string Write<T>(T value) => Encoding.UTF8.GetString(_json.Write(value));

    private record Event(string Customer) : IEvent;

    private sealed record Paid(string Customer, int Amount) : Event(Customer);

    [JsonDerivedType(typeof(Circle), "circle")]
    private abstract record Shape;

    private sealed record Circle(int Radius) : Shape;

    private sealed class Collector<T>(Channel<ReceivedMessage<T>> received) : IMessageHandler<T>
    {
        public Task HandleAsync(ReceivedMessage<T> message, CancellationToken stop) =>
            received.Writer.WriteAsync(message, stop).AsTask();
    }
}
