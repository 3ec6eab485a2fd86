using System.Collections.Concurrent;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Sagas.Tests.Fixture;
using Sampan.TestClusters;

namespace Sampan.Sagas.Tests;

/// <summary>Conditions, lists and reservations, as in a shop.</summary>
[Trait("Level", "Slow")]
public sealed class SelectionTests(SharedClusters clusters) : IClassFixture<SharedClusters>
{
    private readonly ConcurrentQueue<string> _calls = new();

    [Theory]
    [InlineData(
        "tea,gift,jam", 5, "Succeeded", "stock.0 tea; stock.2 jam; pay 5; confirm tea T; confirm jam J; pay ok")]
    [InlineData("tea,none,jam", 5, "Undone", "stock.0 tea; stock.1 none; cancel tea")]
    [InlineData("tea,jam", 900, "Undone", "stock.0 tea; stock.1 jam; pay 900; cancel jam; cancel tea")]
    [InlineData("", 0, "Succeeded", "")]
    public async Task Each_item_is_reserved_and_then_confirmed_or_canceled(
        string articles, int total, string state, string calls)
    {
        await using var stock = await ServeAsync();
        await using var shop = await StartAsync(stock.Address);
        var saga = shop.Services.GetRequiredService<Saga<Cart>>();

        var result = await saga.RunAsync(new Cart(articles.Split(',', StringSplitOptions.RemoveEmptyEntries), total));

        Assert.Equal((state, calls), ($"{result.State}", string.Join("; ", _calls)));
    }

    [Fact]
    public async Task Only_a_large_order_waits_and_another_instance_continues_its_items()
    {
        await using var stock = await ServeAsync();
        await using (var first = await StartAsync(stock.Address))
        {
            var waiting = await first.Services.GetRequiredService<Saga<Cart>>().RunAsync(new(["tea"], 1000), "large");
            Assert.Equal("approval", waiting.WaitingFor);
        }

        await using var second = await StartAsync(stock.Address);
        var saga = second.Services.GetRequiredService<Saga<Cart>>();
        await saga.SignalAsync("large", "approval");
        var result = await saga.RunAsync(new(["tea"], 1000), "large");

        Assert.Equal("stock.0 tea; pay 1000; confirm tea T; pay ok", string.Join("; ", _calls));
        Assert.Equal("T", result.Results.Get<string>("code.0"));
        var tooMany = await Assert.ThrowsAsync<ArgumentException>(
            () => saga.RunAsync(new([.. Enumerable.Repeat("tea", 70)], 1)));
        Assert.Contains("200 steps", tooMany.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Mistakes_in_a_definition_are_named()
    {
        const string Url = "http://127.0.0.1:1";
        Refuses("When must follow", saga => saga.When(_ => true));
        Refuses("has no steps", saga => saga.ForEach(cart => cart.Articles, _ => { }));
        Refuses("cannot contain a wait", saga => saga.ForEach(
            cart => cart.Articles, one => one.WaitFor("a", TimeSpan.FromDays(1))));
        Refuses("Two steps", saga => saga.Post("a", Url).ForEach(cart => cart.Articles, one => one.Post("a", Url)));
        Refuses("WithBody must follow", saga => saga.ForEach(cart => cart.Articles, one => one.Post("a", Url))
            .WithBody((cart, _) => cart.Total));

        static void Refuses(string text, Action<SagaBuilder<Cart>> define) => Assert.Contains(
            text,
            Assert.Throws<ArgumentException>(() => new ServiceCollection().AddSaga("cart", define)).Message,
            StringComparison.Ordinal);
    }

    private Task<WebProgram> ServeAsync() => WebProgram.StartAsync(_ => { }, app =>
    {
        var refusedOnce = false;
        app.MapPost("/code", (JsonElement article) => SagaAnswer.DoneWith($"{article}"[..1].ToUpperInvariant()));
        app.MapPost("/try", (SagaCall call, Line one) => Answer($"{call.Step} {one.Article}", one.Article is "none"));
        app.MapPost("/cancel", (Line line) => Answer($"cancel {line.Article}", isRefused: false));

        // A confirmation that is refused is retried, and never undoes the saga.
        app.MapPost("/confirm", (SagaCall call, Line line) => (refusedOnce = !refusedOnce) || !call.IsFinal
            ? SagaAnswer.Refused("not now")
            : Answer($"confirm {line.Article} {line.Code}", isRefused: false));

        SagaAnswer Answer(string text, bool isRefused)
        {
            _calls.Enqueue(text);
            return isRefused ? SagaAnswer.Refused("sold out") : SagaAnswer.Done;
        }
    });

    private async Task<WebProgram> StartAsync(string stock)
    {
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        return await WebProgram.StartAsync(builder => builder.Services
            .AddEtcdClient($"{cluster.Addresses[0]}", options =>
                options.RequestTimeout = options.SessionTtl = TimeSpan.FromMinutes(2))
            .AddSingleton(_calls)
            .AddSaga<Cart>("cart", saga => saga
                .ForEach(cart => cart.Articles, article => article
                    .Check<string>("code", $"{stock}/code")
                    .Reserve("stock", $"{stock}/try", $"{stock}/confirm", $"{stock}/cancel")
                        .WithBody((name, call) => new Line(name, call.Results.Get<string>("code")))
                        .WithRetryDelays(TimeSpan.FromMilliseconds(10))
                        .When(name => name is not "gift"))
                .WaitFor("approval", TimeSpan.FromDays(1)).When(cart => cart.Total >= 1000)
                .Step<Pay>("pay").When(cart => cart.Total > 0)));
    }

    private sealed record Cart(string[] Articles, int Total);

    private sealed record Line(string Article, string Code);

    private sealed class Pay(ConcurrentQueue<string> calls) : IConfirmableStep<Cart>
    {
        public Task<SagaAnswer> RunAsync(Cart input, SagaCall call, CancellationToken stop) =>
            AnswerAsync($"pay {input.Total}", input.Total == 900 ? SagaAnswer.Refused("no credit") : SagaAnswer.Done);

        public Task<SagaAnswer> UndoAsync(Cart input, SagaCall call, CancellationToken stop) =>
            AnswerAsync("pay canceled", SagaAnswer.Done);

        public Task<SagaAnswer> ConfirmAsync(Cart input, SagaCall call, CancellationToken stop) =>
            AnswerAsync("pay ok", SagaAnswer.Done);

        private Task<SagaAnswer> AnswerAsync(string text, SagaAnswer answer)
        {
            calls.Enqueue(text);
            return Task.FromResult(answer);
        }
    }
}
