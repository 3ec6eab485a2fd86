using System.Data.Common;
using System.Net;
using System.Security.Claims;
using System.Text;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Messages.Tests.Fixture;
using Sampan.Sagas.Tests.Fixture;

namespace Sampan.Messages.Tests.Transactional;

/// <summary>Purpose: <c>WithIdempotencyHeader</c> compares what the client has sent, and who the client is.</summary>
[Collection(DatabaseCollection.Name)]
public sealed class SentRequestTests(Databases databases) : IAsyncLifetime
{
    private const string Retry = "retry";
    private const string Refused = "422";

    private static readonly string _large = new('x', 1_100_000);

    private WebProgram _web = null!;

    public async Task InitializeAsync()
    {
        var bank = await databases.CreateAsync(Access.SqliteConnection);
        _web = await WebProgram.StartAsync(
            builder =>
            {
                TestedBank.AddDatabase(builder.Services, bank).AddAuthorization()
                    .AddAuthentication().AddCookie("customers").AddCookie("staff");
                builder.Services.AddDataProtection().PersistKeysToFileSystem(new DirectoryInfo(databases.Folder));
            },
            Map);
    }

    public async Task DisposeAsync() => await _web.DisposeAsync();

    [Theory]
    [InlineData("/bound", """{"amount":10.0,"note":"a"}""", """{ "note": "\u0061", "amount": 10.00 }""", Retry)]
    [InlineData("/bound", """{"amount":10}""", """{"amount":100}""", Refused)]
    [InlineData("/bound", """{"amount":1,"Amount":2}""", """{"Amount":2,"amount":1}""", Refused)]
    [InlineData("/bound", """{"unknown":1}""", """{"unknown":2}""", Refused)]
    [InlineData("/command", """{"$type":"deposit"}""", """{"$type":"withdraw"}""", Refused)]
    [InlineData("/unread", "{", "{", Retry)]
    [InlineData("/unread", "\"\\ud800\"", "\"\\ud801\"", Refused)]
    [InlineData("/unread", "[1]", "[2]", Refused)]
    [InlineData("/unread", "LARGE1", "LARGE1", Retry)]
    [InlineData("/unread", "1LARGE", "2LARGE", Refused)]
    [InlineData("/unread", "LARGE1", "LARGE2", Refused)]
    public async Task A_body_is_compared_as_it_was_sent(string url, string first, string second, string expected)
    {
        using var one = Json(first);
        using var other = Json(second);

        Assert.Equal(expected, await CompareAsync(url, one, other));

        static StringContent Json(string text) =>
            new(text.Replace("LARGE", _large, StringComparison.Ordinal), Encoding.UTF8, "application/json");
    }

    [Theory]
    [InlineData("ann,10", false, Retry)]
    [InlineData("bob,99", false, Refused)]
    [InlineData("ann,10", true, Retry)]
    [InlineData("bob,99", true, Refused)]
    public async Task An_upload_is_compared_by_its_content(string second, bool isLarge, string expected)
    {
        using var one = Upload("ann,10");
        using var other = Upload(second);

        Assert.Equal(expected, await CompareAsync("/upload", one, other));

        // Each form has a random boundary.
        MultipartFormDataContent Upload(string text) =>
            new() { { new StringContent(isLarge ? text + _large : text), "file", "a.csv" } };
    }

    [Fact]
    public async Task Two_schemes_with_the_same_user_ID_have_their_own_keys()
    {
        using var ann = CreateClient();
        using var bob = CreateClient();
        using var annLogin = await ann.PostAsync(new Uri("/login/customers", UriKind.Relative), content: null);
        using var bobLogin = await bob.PostAsync(new Uri("/login/staff", UriKind.Relative), content: null);

        var first = await PostAsync(ann, "/card", content: null);

        Assert.NotEqual(first, await PostAsync(bob, "/card", content: null));
        Assert.Equal(first, await PostAsync(ann, "/card", content: null));
    }

    private static void Map(WebApplication app)
    {
        app.MapPost("/bound", (Stamped _, Transactions<DbConnection> transactions) => RunAsync(transactions));
        app.MapPost("/command", (Command _, Transactions<DbConnection> transactions) => RunAsync(transactions));
        app.MapPost("/upload", ([FromForm(Name = "file")] IFormFile _, Transactions<DbConnection> transactions) =>
            RunAsync(transactions)).DisableAntiforgery();
        app.MapPost("/unread", (HttpRequest request, Transactions<DbConnection> transactions) =>
            transactions.WithIdempotencyHeader("ann").RunAsync(async (IOutbox _) =>
            {
                using var reader = new StreamReader(request.Body);
                Assert.Equal(request.ContentLength, (await reader.ReadToEndAsync()).Length);
                return Guid.NewGuid();
            }));

        // Both identities have the same ID and the same authentication type.
        app.MapPost("/login/{scheme}", (string scheme, HttpContext http) => http.SignInAsync(
            scheme, new ClaimsPrincipal(new ClaimsIdentity([new Claim(ClaimTypes.NameIdentifier, "1")], "Cookies"))));
        app.MapPost("/card", (Transactions<DbConnection> transactions) => RunAsync(transactions, user: null))
            .RequireAuthorization(new AuthorizeAttribute { AuthenticationSchemes = "customers,staff" });

        static Task<Guid> RunAsync(Transactions<DbConnection> transactions, string? user = "ann") =>
            transactions.WithIdempotencyHeader(user).RunAsync((IOutbox _) => Task.FromResult(Guid.NewGuid()));
    }

    private static async Task<string> PostAsync(HttpClient client, string url, HttpContent? content)
    {
        using var response = await client.PostAsync(new Uri(url, UriKind.Relative), content);
        Assert.True(response.StatusCode is HttpStatusCode.OK or HttpStatusCode.UnprocessableEntity, $"{response}");
        return response.IsSuccessStatusCode ? await response.Content.ReadAsStringAsync() : Refused;
    }

    private HttpClient CreateClient() => new()
    {
        BaseAddress = new Uri(_web.Address),
        DefaultRequestHeaders = { { "Idempotency-Key", "k" } },
    };

    private async Task<string> CompareAsync(string url, HttpContent first, HttpContent second)
    {
        using var client = CreateClient();
        var result = await PostAsync(client, url, first);
        var answer = await PostAsync(client, url, second);
        return string.Equals(result, answer, StringComparison.Ordinal) ? Retry : answer;
    }

    private sealed class Stamped
    {
        public Guid Id { get; set; } = Guid.NewGuid();

        public decimal Amount { get; set; }
    }

    [JsonDerivedType(typeof(Deposit), "deposit")]
    [JsonDerivedType(typeof(Withdraw), "withdraw")]
    private abstract record Command;

    private sealed record Deposit : Command;

    private sealed record Withdraw : Command;
}
