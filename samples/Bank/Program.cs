// Moves money between two banks. If the second bank refuses the deposit, the first bank refunds the money.
using System.Net;
using Sampan;
using Sampan.MultiRaft.Abstractions;

var isDemo = args.Contains("demo");
args = isDemo ? [.. Demo.Settings, .. args] : args;
HttpClient.DefaultProxy = new WebProxy(); // All services run on this machine, so their calls bypass any proxy.

// The banks are separate services. They share this process only so that one command starts the sample.
WebApplication bankA, bankB;
try
{
    bankA = await Bank.StartAsync("bank-a", owner: "ann", balance: 1_000_000, args);
    bankB = await Bank.StartAsync("bank-b", owner: "bob", balance: 0, args);
}
catch (Exception failure) when (failure is EtcdException or RaftException)
{
    await Console.Error.WriteLineAsync($"Start the cluster first, with `sampan dev`. {failure.Message}");
    return 1;
}

var builder = WebApplication.CreateBuilder(args);
builder.AddSampanServices("transfers");
builder.Services.AddMessageHandler<Transfer, Receipts>("transfers");
builder.Services.AddSaga<Transfer>("transfer", saga => saga
    .Post("withdraw", "http://bank-a/withdraw", undo: "http://bank-a/withdraw")
    .Post("deposit", "http://bank-b/deposit")
    .Send("transfers", key: transfer => transfer.From));
builder.Services.AddMessageHandler<Booking, Statements>("bookings");
if (isDemo)
{
    builder.Services.AddHostedService<Demo>();
}

var app = builder.Build();
app.MapPost("/", (Transfer transfer, Saga<Transfer> saga, CancellationToken stop) => saga.RunAsync(transfer, stop));
app.MapGet("/", (HttpClient http, CancellationToken stop) => Balances.ReadAsync(http, stop));
await app.RunAsync();
foreach (var bank in new[] { bankA, bankB })
{
    await bank.StopAsync();
    await bank.DisposeAsync();
}

return 0;

sealed record Transfer(string From, string To, long Amount);

sealed record Balances(long Ann, long Bob)
{
    public long Total => Ann + Bob;

    public static async Task<Balances> ReadAsync(HttpClient http, CancellationToken stop) => new(
        await http.GetFromJsonAsync<long>("http://bank-a/ann", stop),
        await http.GetFromJsonAsync<long>("http://bank-b/bob", stop));
}

sealed class Receipts(ILogger<Receipts> log) : IMessageHandler<Transfer>
{
    public Task HandleAsync(ReceivedMessage<Transfer> message, CancellationToken stop)
    {
        log.LogInformation("{From} paid {Amount}", message.Value.From, message.Value.Amount);
        return Task.CompletedTask;
    }
}

sealed class Statements(ILogger<Statements> log) : IMessageHandler<Booking>
{
    public Task HandleAsync(ReceivedMessage<Booking> message, CancellationToken stop)
    {
        log.LogInformation("statement of {Account}: {Amount}", message.Value.Account, message.Value.Amount);
        return Task.CompletedTask;
    }
}
