using System.Data.Common;
using System.Diagnostics.CodeAnalysis;
using System.Numerics;
using System.Text.Json.Serialization;
using Google.Protobuf.WellKnownTypes;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Messages.Tests.Fixture;

namespace Sampan.Messages.Tests.Transactional;

/// <summary>Purpose: <c>WithIdempotencyKey</c> tells a retry from another request, or refuses to compare.</summary>
[Collection(DatabaseCollection.Name)]
[SuppressMessage("Design", "CA1001", Justification = "xUnit calls DisposeAsync.")]
public sealed class RequestValueTests(Databases databases) : IAsyncLifetime
{
    private TestedBank _app = null!;

    private enum Speed
    {
        Slow = 0,
        Fast = 1,
    }

    public async Task InitializeAsync() => _app = new TestedBank(await databases.CreateAsync(Access.SqliteConnection));

    public async Task DisposeAsync() => await _app.DisposeAsync();

    [Fact]
    public async Task Each_value_counts()
    {
        Assert.False(await IsRetryAsync((1, "ann"), (2, "ann")));
        Assert.False(await IsRetryAsync(new { Limit = (int?)0 }, new { Limit = (int?)null }));
        Assert.False(await IsRetryAsync<int[], int[]>([1, 2], [2, 1]));
        Assert.False(await IsRetryAsync(10m, 100m));
        Assert.False(await IsRetryAsync(new Cents(10), new Cents(99)));
        Assert.False(await IsRetryAsync(new { Price = (Cents?)new Cents(10) }, new { Price = (Cents?)new Cents(99) }));
        Assert.False(await IsRetryAsync(new Later(5), new Later(5) { Copies = 0 }));
        Assert.False(await IsRetryAsync(new Later(5), new Later(5) { Speed = Speed.Slow }));
        Assert.False(await IsRetryAsync(new Later(5), new Later(5, Currency: null)));
        Assert.False(await IsRetryAsync(Value.ForString("a"), Value.ForString("b")));
        Assert.True(await IsRetryAsync(Value.ForString("a"), Value.ForString("a")));
        Assert.True(await IsRetryAsync(new Cents(10), new Cents(10)));
    }

    [Fact]
    public async Task The_class_counts_where_several_are_possible()
    {
        Assert.False(await IsRetryAsync<Command, Command>(new Deposit(1), new Withdraw(1)));
        Assert.False(await IsRetryAsync<Command, Command>(new Hold(1), new Release(1)));
        Assert.False(await IsRetryAsync(new Deposit(1), new Withdraw(1)));
        Assert.False(await IsRetryAsync<Command[], Command[]>([new Hold(1)], [new Release(1)]));
        Assert.False(await IsRetryAsync<Means, Means>(new Cash(), new Invoice()));
        Assert.False(await IsRetryAsync<Means, Means>(new Card("1"), new Card("2")));
        Assert.False(await IsRetryAsync<object[], object[]>([new Cash()], [new Invoice()]));
        Assert.True(await IsRetryAsync<Command, Deposit>(new Deposit(1), new Deposit(1)));
        Assert.True(await IsRetryAsync<Means, Means>(new Card("1"), new Card("1")));
    }

    [Fact]
    public async Task Notation_and_new_members_with_their_initial_values_do_not_count()
    {
        Assert.True(await IsRetryAsync(new { Amount = 5 }, new { Note = (string?)null, Amount = 5, Fee = 0 }));
        Assert.True(await IsRetryAsync(
            new Dictionary<string, int> { ["a"] = 1, ["b"] = 2 },
            new Dictionary<string, int> { ["b"] = 2, ["a"] = 1 }));
        Assert.True(await IsRetryAsync(new { Amount = 10.0m, Fee = 0.0m }, new { Amount = 10.00m, Fee = 0m }));
        Assert.True(await IsRetryAsync(new Earlier(5), new Later(5)));
        Assert.True(await IsRetryAsync<Later[], Earlier[]>([new Later(5)], [new Earlier(5)]));
    }

    [Fact]
    public async Task What_cannot_be_compared_is_refused_at_the_first_call()
    {
        using var stream = new MemoryStream([1]);
        var file = new FormFile(stream, 0, 1, "file", "a.csv") { Headers = new HeaderDictionary(), ContentType = "a" };

        await AssertRefusedAsync(new Stamped(), "Stamped.Id");
        await AssertRefusedAsync(new { Lines = new[] { new Stamped() } }, "Stamped.Id");
        await AssertRefusedAsync<IFormFile>(file, "FormFile");
        await AssertRefusedAsync(new { File = (IFormFile)file }, "FormFile");
        await AssertRefusedAsync(new { Content = (Stream)stream }, "Stream");
        await AssertRefusedAsync(new { Root = new Complex(1, 2) }, "Complex");
        await AssertRefusedAsync(new { By = (Means)new Card("1") }, "Card");
        await AssertRefusedAsync(new { By = (Means)new Cash() }, "Cash");

        async Task AssertRefusedAsync<T>(T request, string name) => Assert.Contains(
            name,
            (await Assert.ThrowsAsync<InvalidOperationException>(() => IsRetryAsync(request, 0))).Message,
            StringComparison.Ordinal);
    }

    private async Task<bool> IsRetryAsync<TFirst, TSecond>(TFirst first, TSecond second)
    {
        var transactions = _app.Tester.Services.GetRequiredService<Transactions<DbConnection>>();
        var key = Guid.NewGuid().ToString();
        await transactions.WithIdempotencyKey("pay", key, first).RunAsync((IOutbox _) => Task.CompletedTask);
        var retry = transactions.WithIdempotencyKey("pay", key, second)
            .RunAsync((IOutbox _) => Task.FromException(new TimeoutException()));
        var failure = await Record.ExceptionAsync(() => retry);
        Assert.True(failure is null or IdempotencyKeyException, failure?.ToString());
        return failure is null;
    }

    private readonly struct Cents(long value)
    {
        public long ToNumber() => value;
    }

    private sealed record Earlier(int Amount);

    private sealed record Later(int Amount, string? Currency = "EUR")
    {
        public List<string> Tags { get; init; } = [];

        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
        public int Copies { get; init; } = 1;

        [JsonConverter(typeof(JsonStringEnumConverter<Speed>))]
        public Speed Speed { get; init; } = Speed.Fast;
    }

    private sealed class Stamped
    {
        public Guid Id { get; set; } = Guid.NewGuid();
    }

    [JsonDerivedType(typeof(Deposit), "deposit")]
    [JsonDerivedType(typeof(Withdraw), "withdraw")]
    [JsonDerivedType(typeof(Hold))]
    [JsonDerivedType(typeof(Release))]
    private abstract record Command(int Amount);

    private sealed record Deposit(int Amount) : Command(Amount);

    private sealed record Withdraw(int Amount) : Command(Amount);

    private sealed record Hold(int Amount) : Command(Amount);

    private sealed record Release(int Amount) : Command(Amount);

    private record Means;

    private sealed record Card(string Number) : Means;

    private sealed record Cash : Means;

    private sealed record Invoice : Means;
}
