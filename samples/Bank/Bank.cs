using System.Globalization;
using Sampan;

// A service with accounts in the key-value store. A saga can retry each call, which still takes effect only once.
static class Bank
{
    public static async Task<WebApplication> StartAsync(string name, string owner, long balance, string[] args)
    {
        // Any port works, because sagas find the bank by its name.
        var builder = WebApplication.CreateBuilder([.. args, "--urls=http://127.0.0.1:0"]);
        builder.Logging.AddFilter("Microsoft.Hosting", LogLevel.Warning);
        builder.AddSampanServices(name);
        var app = builder.Build();
        var store = app.Services.GetRequiredService<SampanClient>().KeyValues();
        await store.WriteAsync(KeyWrite.Put(KeyOf(owner), $"{balance}").IfAbsent());

        app.MapGet("/{account}", async (string account) =>
            BalanceOf(await store.GetAsync(KeyOf(account))) is { } found ? Results.Ok(found) : Results.NotFound());
        app.MapPost("/withdraw", (SagaCall call, Transfer transfer) => call.RunOnceAsync(store, keys =>
            transfer.Amount > 0
                ? ChangeAsync(keys, transfer.From, -transfer.Amount)
                : throw new SagaRefusedException($"the amount is {transfer.Amount}, but must be positive")));
        app.MapPost("/refund", (SagaCall call, Transfer transfer) => call.UndoOnceAsync(store, keys =>
            app.Configuration.GetValue<bool>("Broken")
                ? throw new InvalidOperationException("refunds are broken")
                : ChangeAsync(keys, transfer.From, transfer.Amount)));
        app.MapPost("/deposit", (SagaCall call, Transfer transfer) => call.RunOnceAsync(store, keys =>
            ChangeAsync(keys, transfer.To, transfer.Amount)));
        await app.StartAsync();
        return app;

        string KeyOf(string account) => $"{name}/account/{account}";

        // The step is refused if the account does not exist, or if its balance would become negative.
        Task ChangeAsync(KeyTransaction keys, string account, long amount)
        {
            keys.Write(KeyWrite.Add(KeyOf(account), amount).IfPresent().IfAtLeast(-amount));
            return Task.CompletedTask;
        }
    }

    private static long? BalanceOf(KeyValue? account) =>
        account is null ? null : long.Parse(account.Value.ToString(), CultureInfo.InvariantCulture);
}
