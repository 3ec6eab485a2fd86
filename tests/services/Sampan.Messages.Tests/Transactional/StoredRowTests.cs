using System.Data.Common;
using System.Security.Claims;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Messages.Tests.Fixture;
using Sampan.Outbox;
using Sampan.TestSupport;

namespace Sampan.Messages.Tests.Transactional;

/// <summary>Purpose: stored idempotency keys and named messages still count in every later version.</summary>
[Collection(DatabaseCollection.Name)]
public sealed class StoredRowTests(Databases databases)
{
    [Fact]
    public async Task A_request_of_format_1_answers_its_retry()
    {
        await using var app = await OpenAsync(SqlDialect.Sqlite.CreateInboxSql, "request-1.txt");

        Assert.Equal(new Order("stored", 70), await PayAsync(30));
        await Assert.ThrowsAsync<IdempotencyKeyException>(() => PayAsync(31));

        Task<Order> PayAsync(int amount) => app.Tester.Services.GetRequiredService<Transactions<DbConnection>>()
            .WithIdempotencyKey("pay", "17", new Order("ann", amount), user: "ann")
            .RunAsync((DbConnection _) => Task.FromResult(new Order("repeated", 0)));
    }

    [Fact]
    public async Task A_request_of_format_1_with_a_header_answers_its_retry()
    {
        await using var app = await OpenAsync(SqlDialect.Sqlite.CreateInboxSql, "request-1.txt");
        using var body = new MemoryStream("""{ "number": 30.0, "customer": "bob" }"""u8.ToArray());
        var http = new DefaultHttpContext
        {
            User = new ClaimsPrincipal(new ClaimsIdentity([new Claim("sub", "bob")], "test")),
            Request = { Method = "POST", Path = "/pay", ContentType = "application/json", Body = body },
        };
        http.Request.Headers["Idempotency-Key"] = "18";
        body.Position = 5;
        app.Tester.Services.GetRequiredService<IHttpContextAccessor>().HttpContext = http;
        using var entered = app.Tester.Services.GetRequiredService<CurrentTenant>().Enter("acme");

        var stored = await app.Tester.Services.GetRequiredService<Transactions<DbConnection>>()
            .WithIdempotencyHeader().RunAsync((DbConnection _) => Task.FromResult(new Ring()));

        Assert.Same(stored, stored.Next);
        Assert.Equal(5, body.Position);
    }

    [Fact]
    public async Task A_named_message_of_format_1_can_be_read_and_canceled()
    {
        await using var app = await OpenAsync(SqlDialect.Sqlite.CreateDelayedSql, "named-message-1.txt");

        var row = OutboxEntry.Parse((await app.Bank.ReadAsync("select message from sampan_delayed"))!);

        Assert.Equal("\"call ann\""u8.ToArray(), row?.Value);
        await app.RequestAsync(async one => Assert.True(await one.Outbox.CancelAsync("orders", "reminder")));
    }

    private async Task<TestedBank> OpenAsync(string table, string fixture)
    {
        var bank = await databases.CreateAsync(Access.SqliteConnection);
        await bank.ExecuteAsync(table);
        await bank.ExecuteAsync(
            await File.ReadAllTextAsync(Path.Combine(RepositoryRoot.Path, "tests/compatibility", fixture)));
        return new TestedBank(bank);
    }

    private sealed class Ring
    {
        public Ring? Next { get; set; }
    }
}
