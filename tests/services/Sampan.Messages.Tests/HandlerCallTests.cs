using System.Text;
using System.Text.Json.Serialization;
using Confluent.Kafka;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Messaging;

namespace Sampan.Messages.Tests;

/// <summary>A stored message reaches a handler with the right values, or fails with a readable reason.</summary>
[Trait("Level", "Slow")]
public sealed class HandlerCallTests(SharedQueue queue) : IClassFixture<SharedQueue>
{
    [Theory]
    [InlineData("""{"customer": "ann", "total": 5}""", null)]
    [InlineData("""{"customer": "ann", "total": 5, "addedBySender": 1}""", null)]
    [InlineData("""{"customer": "ann", "amount": 5}""", "total")]
    [InlineData("""{"client": "ann", "total": 5}""", "customer")]
    [InlineData("""{"customer": "ann", "total": "five"}""", "total")]
    public async Task A_renamed_or_changed_property_of_a_class_is_an_error(string json, string? named)
    {
        var failure = await CallAsync(json);

        Assert.True(
            named is null
                ? failure is null
                : failure is UnreadableMessageException && failure.Message.Contains(named, StringComparison.Ordinal),
            $"{failure}");
    }

    [Fact]
    public async Task The_exception_that_is_logged_has_no_raw_text_of_the_message()
    {
        var failure = await CallAsync($$"""{"\u001b[2J{{new string('a', 900_000)}}": wrong}""");

        var logged = Assert.IsType<UnreadableMessageException>(failure).ToString();
        Assert.InRange(logged.Length, 1, 10_000);
        Assert.DoesNotContain('\u001b', logged);
    }

    private async Task<Exception?> CallAsync(string json)
    {
        await using var app = await MessageApp.StartAsync(queue, services => services.AddMessageSender());
        var call = new HandlerCall<Refund, Refunds>(
            app.Services,
            app.Services.GetRequiredService<QueueClient>().Json,
            new HandlerSettings("refunds"));
        var received = new ConsumeResult<byte[]?, byte[]?> { Message = new() { Value = Encoding.UTF8.GetBytes(json) } };
        var delivery = new Delivery(app.Services, received, "refunds.shop", attempt: 1);
        return await Record.ExceptionAsync(() => delivery.CallAsync([call], CancellationToken.None));
    }

    private sealed class Refund
    {
        public string Customer { get; set; } = string.Empty;

        public decimal Total { get; init; }

        // A later version has added these.
        public int? Priority { get; set; }

        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
        public bool IsUrgent { get; set; }

        [JsonIgnore]
        public int Cached { get; set; }
    }

    private sealed class Refunds : IMessageHandler<Refund>
    {
        public Task HandleAsync(ReceivedMessage<Refund> message, CancellationToken stop)
        {
            Assert.Equal(("ann", 5), (message.Value.Customer, message.Value.Total));
            return Task.CompletedTask;
        }
    }
}
