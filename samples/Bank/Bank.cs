using System.Globalization;
using Sampan;

// A service with accounts in the key-value store.
sealed class Bank(string name)
{
    public static async Task<WebApplication> StartAsync(string name, string owner, long balance, string[] args)
    {
        // Any port works, because sagas find the bank by its name.
        var builder = WebApplication.CreateBuilder([.. args, "--urls=http://127.0.0.1:0"]);
        builder.Logging.AddFilter("Microsoft.Hosting", LogLevel.Warning);
        builder.AddSampanServices(name);
        var bank = new Bank(name);
        builder.Services.AddSingleton(bank).AddMessageSender();
        builder.Services.AddTransactions(services => services.GetRequiredService<SampanClient>().KeyValues());

        var app = builder.Build();
        var store = app.Services.GetRequiredService<SampanClient>().KeyValues();
        await store.WriteAsync(KeyWrite.Put(bank.KeyOf(owner), $"{balance}").IfAbsent());
        app.MapGet("/{account}", async (string account) =>
            BalanceOf(await store.GetAsync(bank.KeyOf(account))) is { } found ? Results.Ok(found) : Results.NotFound());

        // Only this machine reaches the bank. In production, call RequireAuthorization.
        app.MapStep<Transfer, Withdraw>("/withdraw").AllowAnonymous();
        app.MapStep<Transfer, Deposit>("/deposit").AllowAnonymous();
        await app.StartAsync();
        return app;
    }

    // The condition refuses the step if the account does not exist, or if the balance would become negative. The
    // message is sent only if the balance changes.
    public Task BookAsync(KeyTransaction keys, IOutbox outbox, string account, long amount)
    {
        keys.Write(KeyWrite.Add(KeyOf(account), amount).IfPresent().IfAtLeast(-amount));
        return outbox.SendAsync("bookings", new Booking(account, amount), key: account);
    }

    private static long? BalanceOf(KeyValue? account) =>
        account is null ? null : long.Parse(account.Value.ToString(), CultureInfo.InvariantCulture);

    private string KeyOf(string account) => $"{name}/account/{account}";
}

sealed record Booking(string Account, long Amount);

// A saga can retry each call. Because of the attribute, the call still takes effect only once.
[Transactional<KeyTransaction>]
sealed class Withdraw(Bank bank, KeyTransaction keys, IOutbox outbox, IConfiguration configuration)
    : IUndoableStep<Transfer>
{
    public async Task<SagaAnswer> RunAsync(Transfer transfer, SagaCall call, CancellationToken stop)
    {
        if (transfer.Amount <= 0)
        {
            return SagaAnswer.Refused($"the amount is {transfer.Amount}, but must be positive");
        }

        await bank.BookAsync(keys, outbox, transfer.From, -transfer.Amount);
        return SagaAnswer.Done;
    }

    public async Task<SagaAnswer> UndoAsync(Transfer transfer, SagaCall call, CancellationToken stop)
    {
        if (configuration.GetValue<bool>("Broken"))
        {
            throw new InvalidOperationException("refunds are broken");
        }

        await bank.BookAsync(keys, outbox, transfer.From, transfer.Amount);
        return SagaAnswer.Done;
    }
}

[Transactional<KeyTransaction>]
sealed class Deposit(Bank bank, KeyTransaction keys, IOutbox outbox) : ISagaStep<Transfer>
{
    public async Task<SagaAnswer> RunAsync(Transfer transfer, SagaCall call, CancellationToken stop)
    {
        await bank.BookAsync(keys, outbox, transfer.To, transfer.Amount);
        return SagaAnswer.Done;
    }
}
