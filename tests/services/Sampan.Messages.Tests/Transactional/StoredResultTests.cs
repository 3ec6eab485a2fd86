using System.Data.Common;
using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Messages.Tests.Fixture;

namespace Sampan.Messages.Tests.Transactional;

/// <summary>Purpose: a request and its retries get the result that the code has returned, or nothing commits.</summary>
[Collection(DatabaseCollection.Name)]
[SuppressMessage("Design", "CA1001", Justification = "xUnit calls DisposeAsync.")]
public sealed partial class StoredResultTests(Databases databases) : IAsyncLifetime
{
    private TestedBank _app = null!;

    public async Task InitializeAsync() => _app = new TestedBank(await databases.CreateAsync(Access.SqliteConnection));

    public async Task DisposeAsync() => await _app.DisposeAsync();

    [Fact]
    public async Task A_result_that_would_lose_a_value_or_a_class_commits_nothing()
    {
        await AssertRefusedAsync(Results.Ok(1));
        await AssertRefusedAsync(SagaAnswer.Done);
        await AssertRefusedAsync(new Hidden(1));
        await AssertRefusedAsync(new string('x', 70_000));
        await AssertRefusedAsync<Outcome>(new Paid(1));
        await AssertRefusedAsync<Outcome>(new Declined());
        await AssertRefusedAsync(new { Outcomes = new Outcome[] { new Declined() } });
        await AssertRefusedAsync(new Dictionary<string, object> { ["outcome"] = new Declined() });
        await AssertRefusedAsync(new Invite { Failure = new TimeoutException() });

        await _app.AssertAsync(100);

        Task AssertRefusedAsync<T>(T result) =>
            Assert.ThrowsAsync<InvalidOperationException>(() => ReturnAsync(result));
    }

    [Fact]
    public async Task Ordinary_results_come_back()
    {
        Assert.Equal((1, "a"), await ReturnAsync((1, "a")));
        Assert.Equal(new { Id = 1 }, await ReturnAsync(new { Id = 1 }));
        Assert.Null(await ReturnAsync<Paid?>(null));
        Assert.IsType<Open>(await ReturnAsync<State>(new Open()));
        Assert.IsType<Closed>(await ReturnAsync<State>(new Closed()));
        Assert.Equal("1", $"{(await ReturnAsync(new Dictionary<string, object> { ["Sum"] = 1 }))["Sum"]}");
    }

    [Fact]
    public async Task Entities_come_back_with_their_navigations_and_ignored_members()
    {
        var cart = new Cart();
        cart.Lines.AddRange([new Line { Cart = cart }, new Line { Cart = cart }]);

        var stored = await ReturnAsync(cart);

        Assert.Equal([stored, stored], stored.Lines.Select(line => line.Cart));
        await Assert.ThrowsAsync<InvalidOperationException>(() => ReturnAsync(new { Cart = cart }));
        Assert.Null((await ReturnAsync(new Line())).Cart);
        Assert.Equal("secret", (await ReturnAsync(new Invite { Token = "secret" })).Token);
        Assert.Equal(new Signed(1, "secret"), await ReturnAsync(new Signed(1, "secret")));
    }

    [Fact]
    public async Task Generated_JSON_with_strict_settings_works_too()
    {
        await _app.DisposeAsync();
        _app = new TestedBank(_app.Bank, services => services.ConfigureHttpJsonOptions(json =>
        {
            json.SerializerOptions.TypeInfoResolver = Generated.Default;
            json.SerializerOptions.RespectRequiredConstructorParameters = true;
            json.SerializerOptions.UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow;
            json.SerializerOptions.DictionaryKeyPolicy = JsonNamingPolicy.CamelCase;
        }));
        await ReturnAsync(new Paid(5), "earlier");
        await ReturnAsync(new Receipt(5, "note") { Fee = 1 }, "later");

        Assert.Equal(5, (await ReturnAsync<Receipt?>(null, "earlier"))?.Amount);
        Assert.Equal(new Paid(5), await ReturnAsync(new Paid(0), "later"));
        Assert.Equal(["Sum"], (await ReturnAsync(new Dictionary<string, int> { ["Sum"] = 1 })).Keys);
        Assert.Equal("secret", (await ReturnAsync(new Invite { Token = "secret" })).Token);
    }

    [Fact]
    public async Task Another_version_reads_the_result_unless_a_member_was_renamed()
    {
        await ReturnAsync(new[] { new Paid(5) }, "earlier");
        await ReturnAsync(new Receipt(5, "note") { Fee = 1 }, "later");

        var later = await ReturnAsync<Receipt[]>([], "earlier");
        var renamed = await Assert.ThrowsAsync<InvalidOperationException>(
            () => ReturnAsync(new[] { new { Sum = 0 } }, "earlier"));

        Assert.Equal([new Receipt(5, Note: null!) { Fee = 0 }], later);
        Assert.Equal(new Paid(5), await ReturnAsync(new Paid(0), "later"));
        Assert.Contains("has taken effect", renamed.Message, StringComparison.Ordinal);
        await _app.AssertAsync(102);
    }

    private Task<T> ReturnAsync<T>(T result, string? key = null) => _app.Tester.Services
        .GetRequiredService<Transactions<DbConnection>>()
        .WithIdempotencyKey("return", key ?? Guid.NewGuid().ToString(), new Paid(1))
        .RunAsync(async (Scripted one) =>
        {
            await one.AddAsync(1);
            return result;
        });

    [JsonSerializable(typeof(Paid))]
    [JsonSerializable(typeof(Receipt))]
    [JsonSerializable(typeof(Invite))]
    [JsonSerializable(typeof(Dictionary<string, int>))]
    private sealed partial class Generated : JsonSerializerContext;

    private record Outcome;

    private sealed record Paid(int Amount) : Outcome;

    private sealed record Declined : Outcome;

    private sealed record Receipt(int Amount, string Note)
    {
        public required int Fee { get; init; }

        public string Currency { get; init; } = "EUR";
    }

    private sealed record Signed(int Amount, [property: JsonIgnore] string Signature);

    [JsonDerivedType(typeof(Open), "open")]
    [JsonDerivedType(typeof(Closed))]
    private record State;

    private sealed record Open : State;

    private sealed record Closed : State;

    private sealed class Hidden(int secret)
    {
        public int Value { get; private set; } = secret;
    }

    private sealed class Invite
    {
        [JsonIgnore]
        public string? Token { get; set; }

        [JsonIgnore]
        public Exception? Failure { get; set; }
    }

    private sealed class Cart
    {
        public List<Line> Lines { get; set; } = [];
    }

    private sealed class Line
    {
        public Cart Cart { get; set; } = null!;
    }
}
