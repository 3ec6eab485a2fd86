using System.Numerics;
using System.Text.Json.Serialization;
using Microsoft.Extensions.DependencyInjection;

namespace Sampan.Messages.Tests;

/// <summary>An application reports which values of messages, inputs and results it would not read.</summary>
[Trait("Level", "Slow")]
public sealed class UnreadValueTests(SharedQueue queue) : IClassFixture<SharedQueue>
{
    [Theory]
    [InlineData("a message of carts")]
    [InlineData("the result of the step fill")]
    [InlineData("the input of the saga keep")]
    public async Task Stored_values_stop_the_start_and_computed_ones_do_not(string subject)
    {
        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => MessageApp.StartAsync(queue, Add));

        Assert.Equal(
            [
                $"In {subject},", "the value of Cart.Notes", "the value of Cart.Lines", "the value of Cart.Discount",
                "the value of Cart.Tax", "the value of Money.Cents", "the value of each BigInteger",
                "the order of each Stack",
            ],
            refusal.Message.Split(" JSON loses ").Select(loss => loss.Split(". ")[0]));

        void Add(IServiceCollection services)
        {
            switch (subject)
            {
                case "a message of carts":
                    services.AddMessageHandler<Cart, Reader>("carts");
                    break;
                case "the result of the step fill":
                    services.AddSaga<Order>("buy", saga => saga.Step<Reader, Cart>("fill"));
                    break;
                default:
                    services.AddSaga<Cart>("keep", saga => saga.Step<Keeper>("keep"));
                    break;
            }
        }
    }

    [Fact]
    public async Task A_derived_result_is_reported_once()
    {
        await using var app = await MessageApp.StartAsync(
            queue, services => services.AddSaga<Order>("quote", saga => saga.Step<Quoter, Price>("ask")));

        await app.Services.GetRequiredService<Saga<Order>>().RunAsync(new Order("ann", 1));
        await app.Services.GetRequiredService<Saga<Order>>().RunAsync(new Order("ann", 2));

        Assert.Single(app.Log.All, line => line.Contains("the property off of Discounted", StringComparison.Ordinal));
    }

    private record Price(int Amount);

    private sealed record Discounted(int Amount, int Off) : Price(Amount);

    private sealed class Quoter : ISagaStep<Order>
    {
        public Task<SagaAnswer> RunAsync(Order input, SagaCall call, CancellationToken stop) =>
            Task.FromResult(SagaAnswer.DoneWith<Price>(new Discounted(100, 30)));
    }

    private sealed class Keeper : ISagaStep<Cart>
    {
        public Task<SagaAnswer> RunAsync(Cart input, SagaCall call, CancellationToken stop) =>
            Task.FromResult(SagaAnswer.Done);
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

        internal int Tax { get; set; }
    }

    private sealed class Reader : IMessageHandler<Cart>, ISagaStep<Order>
    {
        public Task HandleAsync(ReceivedMessage<Cart> message, CancellationToken stop) => Task.CompletedTask;

        public Task<SagaAnswer> RunAsync(Order input, SagaCall call, CancellationToken stop) =>
            Task.FromResult(SagaAnswer.DoneWith(new Cart()));
    }
}
