using System.Numerics;
using System.Text.Json.Serialization;
using Microsoft.Extensions.DependencyInjection;

namespace Sampan.Messages.Tests;

/// <summary>An application reports at its start which values of messages and results it would not read.</summary>
public sealed class UnreadValueTests(SharedQueue queue) : IClassFixture<SharedQueue>
{
    [Theory]
    [InlineData("a message of carts")]
    [InlineData("the result of the step fill")]
    public async Task Stored_values_are_reported_and_computed_ones_are_not(string subject)
    {
        await using var app = await MessageApp.StartAsync(queue, services =>
        {
            services.AddMessageHandler<Cart, Reader>("carts");
            services.AddSaga<Order>("buy", saga => saga.Step<Reader, Cart>("fill"));
        });

        Assert.Equal(
            [
                "the value of Cart.Lines", "the value of Cart.Discount", "the value of Cart.Notes",
                "the value of Money.Cents", "the value of each BigInteger", "the order of each Stack",
            ],
            app.Log.All.Select(line => line.Split($"{subject} loses ")).Where(parts => parts.Length > 1)
                .Select(parts => parts[1].Split(". ")[0]));
    }

    private readonly struct Money(long cents)
    {
        public long Cents { get; } = cents;
    }

    private sealed class Cart
    {
        private readonly List<string> _notes = [];

        public List<int> Lines { get; } = [];

        public int Discount { get; private set; }

        public IReadOnlyList<string> Notes => _notes;

        public Money?[] Payments { get; init; } = [];

        public BigInteger Points { get; init; }

        public Stack<Cart> Earlier { get; init; } = [];

        public int Total => Lines.Sum() - Discount;

        [JsonObjectCreationHandling(JsonObjectCreationHandling.Populate)]
        public List<KeyValuePair<string, Order>> Filled { get; } = [];

        [JsonIgnore]
        public int Ignored { get; }
    }

    private sealed class Reader : IMessageHandler<Cart>, ISagaStep<Order>
    {
        public Task HandleAsync(ReceivedMessage<Cart> message, CancellationToken stop) => Task.CompletedTask;

        public Task<SagaAnswer> RunAsync(Order input, SagaCall call, CancellationToken stop) =>
            Task.FromResult(SagaAnswer.DoneWith(new Cart()));
    }
}
