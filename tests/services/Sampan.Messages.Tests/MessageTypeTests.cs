using System.Collections.Concurrent;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.Extensions.DependencyInjection;
using Sampan.TestSupport;
using static Sampan.Messages.Tests.MessageApp;

namespace Sampan.Messages.Tests;

/// <summary>Purpose: events of several types share a topic, and each reaches the handler of its own type.</summary>
[Trait("Level", "Slow")]
public sealed class MessageTypeTests(SharedQueue queue) : IClassFixture<SharedQueue>
{
    private readonly string _topic = $"payments-{Guid.NewGuid():N}";
    private readonly ConcurrentQueue<string> _handled = new();

    [JsonDerivedType(typeof(Shipped), "shipped")]
    private interface IParcel;

    [Theory]
    [InlineData(true, "Paid { Order = -1 }", "Failed { Order = 2 }", "Paid { Order = 3 }")]
    [InlineData(false, "Failed { Order = 2 }", "Paid { Order = -1 }", "Paid { Order = 3 }")]
    public async Task Handlers_share_a_group_with_its_order_and_its_retries(bool isInOrder, params string[] expected)
    {
        await using var app = await StartAsync(queue, services =>
        {
            var first = Add<Paid>(services);
            var last = Add<Failed>(services).RetryAfter(TimeSpan.FromMilliseconds(200));
            if (!isInOrder)
            {
                first.Unordered();
                last.Unordered();
            }
        });

        await SendAsync(app, new Paid(-1), new Failed(2), new Paid(3));

        await Poll.UntilAsync(() => _handled.Count == 3);
        Assert.Equal(expected, isInOrder ? _handled : _handled.Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task A_derived_event_keeps_its_type_however_it_is_sent()
    {
        await using var app = await StartAsync(
            queue, services => _ = (Add<Change>(services), Add<IParcel>(services), Add<JsonElement>(services)));

        await app.Sender.SendAsync(_topic, new Refunded(1, 30), "ann", default);
        await app.Sender.SendAsync<Change>(_topic, new Refunded(2, 30), "ann", default);
        await SendAsync(app, new Change(3), new Shipped(4), new Paid(5), new { Order = 6 });

        await Poll.UntilAsync(() => _handled.Count == 6);
        Assert.Equal(
            [
                "Refunded { Order = 1, Amount = 30 }", "Refunded { Order = 2, Amount = 30 }", "Change { Order = 3 }",
                "Shipped { Order = 4 }", """{"order":5}""", """{"order":6}""",
            ],
            _handled);
    }

    [Fact]
    public async Task Among_unordered_handlers_a_message_without_its_own_is_a_dead_letter()
    {
        await using var app = await StartAsync(
            queue, services => _ = (Add<Paid>(services).Unordered(), Add<Failed>(services).Unordered()));

        await SendAsync(app, new Shipped(1), new { Order = 2 });

        var errors = (await queue.ReadAsync($"{_topic}.shop.dead", 2))
            .Select(dead => Encoding.UTF8.GetString(dead.Headers.GetLastBytes("sampan-error"))).ToList();
        Assert.Contains("has the type MessageTypeTests.Shipped, but", errors[0], StringComparison.Ordinal);
        Assert.Contains("has no type, but", errors[1], StringComparison.Ordinal);
        Assert.Empty(_handled);
    }

    [Fact]
    public async Task Handlers_of_one_group_cannot_have_different_settings()
    {
        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => StartAsync(
            queue, services => _ = (Add<Paid>(services).Concurrency(16), Add<Failed>(services).Concurrency(2))));

        Assert.Contains("Concurrency(16) and Concurrency(2)", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Only_a_handler_of_any_JSON_gets_the_messages_of_other_types()
    {
        await Assert.ThrowsAsync<InvalidOperationException>(
            () => StartAsync(queue, services => _ = (Add<Paid>(services), Add<Dictionary<string, int>>(services))));
        await using var app = await StartAsync(
            queue, services => _ = (Add<Paid>(services).Unordered(), Add<Converted>(services).Unordered()));

        await SendAsync(app, new Failed(1), new Converted(2));

        await Poll.UntilAsync(() => !_handled.IsEmpty);
        Assert.Equal(["Converted { Order = 2 }"], _handled);
    }

    private MessageHandlerBuilder Add<T>(IServiceCollection services) =>
        services.AddSingleton(_handled).AddMessageHandler<T, Recorder<T>>(_topic);

    private async Task SendAsync(MessageApp app, params object[] events)
    {
        foreach (var one in events)
        {
            await app.Sender.SendAsync(_topic, one, "ann", default);
        }
    }

    private sealed record Paid(int Order);

    private sealed record Failed(int Order);

    private sealed record Shipped(int Order) : IParcel;

    [JsonDerivedType(typeof(Refunded), "refunded")]
    private record Change(int Order);

    private sealed record Refunded(int Order, int Amount) : Change(Order);

    [JsonConverter(typeof(Converter))]
    private sealed record Converted(int Order);

    private sealed class Converter : JsonConverter<Converted>
    {
        public override Converted Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            new(JsonElement.ParseValue(ref reader).GetProperty("order").GetInt32());

        public override void Write(Utf8JsonWriter writer, Converted value, JsonSerializerOptions options) =>
            JsonSerializer.Serialize(writer, new Paid(value.Order), options);
    }

    private sealed class Recorder<T>(ConcurrentQueue<string> handled) : IMessageHandler<T>
    {
        public Task HandleAsync(ReceivedMessage<T> message, CancellationToken stop)
        {
            // A handler must be able to pass its headers on.
            new MessageOptions { Headers = message.Headers }.Validate();
            handled.Enqueue(
                message is { Value: Paid { Order: < 0 }, Attempt: 1 } ? throw new IOException() : $"{message.Value}");
            return Task.CompletedTask;
        }
    }
}
