using System.Net;
using System.Net.Http.Json;
using System.Net.Sockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Sagas.EntityFrameworkCore.Tests.Fixture;

namespace Sampan.Sagas.EntityFrameworkCore.Tests;

/// <summary>The endpoints of a service, as the manual shows them.</summary>
[Collection(DatabaseCollection.Name)]
[Trait("Level", "Slow")]
public sealed class EndpointTests(Databases databases)
{
    private const string Saga = "0198c5ba-0d2f-7000-8000-000000000001";

    [Fact]
    public async Task Calls_are_recognized_by_their_header()
    {
        await using var service = await StartAsync();
        Assert.Equal((200, ""), await PostAsync(service, "withdraw", $"\"{Saga}/withdraw\"", 30));
        Assert.Equal((200, ""), await PostAsync(service, "withdraw", $"\"{Saga}/withdraw\"", 30));
        Assert.Equal((422, "not enough money"), await PostAsync(service, "withdraw", $"\"{Saga}/fee/final\"", 80));
        Assert.Equal((200, ""), await PostAsync(service, "refund", $"\"{Saga}/withdraw/undo\"", 30));
        Assert.Equal((200, ""), await PostAsync(service, "fee", $"\"{Saga}/fee\"", 1));
        Assert.Equal((200, ""), await PostAsync(service, "fee", $"\"{Saga}/fee\"", 1));
        Assert.Equal("99", await service.Bank.ReadBalanceAsync());
    }

    [Fact]
    public async Task Other_requests_get_the_reason()
    {
        await using var service = await StartAsync();
        var expected = """A saga sends "UUID/STEP", "UUID/STEP/undo" or "UUID/STEP/final".""";
        Assert.Equal(
            (400, $"The header Idempotency-Key is missing. {expected}"),
            await PostAsync(service, "withdraw", null, 30));
        Assert.Equal(
            (400, $"The header Idempotency-Key is \"order 7\". {expected}"),
            await PostAsync(service, "refund", "\"order 7\"", 30));
        Assert.Equal(
            (400, $"The header Idempotency-Key is \"{Saga}/withdraw/undo\", but this URL runs the step, and expects "
                + $"\"{Saga}/withdraw\". Compare the URLs of the saga."),
            await PostAsync(service, "withdraw", $"\"{Saga}/withdraw/undo\"", 30));
        Assert.Equal(
            (400, $"The header Idempotency-Key is \"{Saga}/withdraw\", but this URL undoes the step, and expects "
                + $"\"{Saga}/withdraw/undo\". Compare the URLs of the saga."),
            await PostAsync(service, "refund", $"\"{Saga}/withdraw\"", 30));
        Assert.Equal("100", await service.Bank.ReadBalanceAsync());
    }

    private static async Task<(int Status, string Reason)> PostAsync(
        Service service, string path, string? key, decimal amount)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, path)
        {
            Content = JsonContent.Create(new Transfer("ann", "bob", amount)),
        };
        if (key is not null)
        {
            request.Headers.Add("Idempotency-Key", key);
        }

        using var response = await service.Client.SendAsync(request);
        var reason = response.StatusCode == HttpStatusCode.OK
            ? null
            : await response.Content.ReadFromJsonAsync<Problem>();
        return ((int)response.StatusCode, reason?.Detail ?? string.Empty);
    }

    private async Task<Service> StartAsync()
    {
        var data = await databases.CreateAsync(Access.SqliteContext);
        var socket = Path.Combine(Directory.CreateTempSubdirectory("service-").FullName, "http");
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.ListenUnixSocket(socket));
        builder.Services.AddScoped(_ => data.CreateContext());
        builder.Services.AddScoped(_ => (SqliteConnection)data.Connect());

        var app = builder.Build();
        Map(app);
        await app.StartAsync();
        return new Service(app, data, socket);
    }

    private static void Map(WebApplication app)
    {
        app.MapPost("/withdraw", (SagaCall call, Transfer transfer, BankContext bank) =>
            call.RunOnceAsync(bank, async () =>
            {
                var account = await bank.Accounts.SingleAsync(one => one.Owner == transfer.From);
                account.Balance -= account.Balance >= transfer.Amount
                    ? transfer.Amount
                    : throw new SagaRefusedException("not enough money");
            }));
        app.MapPost("/refund", (SagaCall call, Transfer transfer, BankContext bank) =>
            call.UndoOnceAsync(bank, async () =>
                (await bank.Accounts.SingleAsync(one => one.Owner == transfer.From)).Balance += transfer.Amount));
        app.MapPost("/fee", (SagaCall call, SqliteConnection bank) => call.RunOnceAsync(bank, async transaction =>
        {
            await using var command = bank.CreateCommand();
            command.Transaction = (SqliteTransaction)transaction;
            command.CommandText = """update "Accounts" set "Balance" = "Balance" - 1""";
            await command.ExecuteNonQueryAsync();
        }));
    }

    private sealed record Transfer(string From, string To, decimal Amount);

    private sealed record Problem(string Detail);

    private sealed class Service(WebApplication app, Bank bank, string socket) : IAsyncDisposable
    {
        public Bank Bank => bank;

        public HttpClient Client { get; } = new(new SocketsHttpHandler
        {
            ConnectCallback = async (_, stop) =>
            {
                var client = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
                await client.ConnectAsync(new UnixDomainSocketEndPoint(socket), stop);
                return new NetworkStream(client, ownsSocket: true);
            },
        })
        {
            BaseAddress = new Uri("http://bank"),
        };

        public async ValueTask DisposeAsync()
        {
            Client.Dispose();
            await app.DisposeAsync();
            Directory.Delete(Path.GetDirectoryName(socket)!, recursive: true);
        }
    }
}
