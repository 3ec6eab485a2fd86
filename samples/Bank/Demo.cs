using System.Globalization;
using Sampan;
using Sampan.MultiRaft.Abstractions;

// Runs five transfers every second, and then prints the balances. Eve has no account, so her transfer is refunded.
sealed class Demo(Saga<Transfer> saga, SampanClient client, HttpClient http) : BackgroundService
{
    private const string RoundKey = "bank-demo/round";

    private static readonly string[] _payees = ["bob", "bob", "eve", "bob", "bob"];

    public static string[] Settings => ["--urls=http://127.0.0.1:0", "--Logging:LogLevel:Default=Critical"];

    protected override async Task ExecuteAsync(CancellationToken stop)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1));
        do
        {
            try
            {
                await RunRoundAsync(client.KeyValues(), stop);
            }
            catch (Exception failure) when (failure is EtcdException or RaftException or HttpRequestException
                or Polly.ExecutionRejectedException)
            {
                Console.WriteLine($"The round is retried: {failure.Message}");
            }
        }
        while (await timer.WaitForNextTickAsync(stop));
    }

    // A round that was interrupted, even by a crash, runs again with the same IDs. So no transfer is paid twice.
    private async Task RunRoundAsync(KeyValueStore store, CancellationToken stop)
    {
        var stored = await store.GetAsync(RoundKey, cancellation: stop);
        var round = long.Parse(stored?.Value.ToString() ?? "1", CultureInfo.InvariantCulture);
        var results = await Task.WhenAll(
            _payees.Select((payee, i) => saga.RunAsync(new Transfer("ann", payee, 10), $"demo-{round}-{i}", stop)));
        var paid = results.Count(result => result.State == SagaState.Succeeded);
        var refunded = results.Count(result => result.State == SagaState.Undone);
        if (paid + refunded < results.Length)
        {
            Console.WriteLine($"Round {round} has open transfers. `sampan sagas` shows why.");
            return;
        }

        var now = await Balances.ReadAsync(http, stop);

        // If another demo has ended this round first, its next transfers may have changed the balances during the read.
        var next = KeyWrite.Put(RoundKey, $"{round + 1}");
        if ((await store.WriteAsync(stored is null ? next.IfAbsent() : next.IfValue(stored.Value))).Succeeded)
        {
            Console.WriteLine(
                $"Round {round}: {paid} paid, {refunded} refunded. Ann has {now.Ann:N0} and Bob has {now.Bob:N0}. "
                + $"The total is {now.Total:N0}.");
        }
    }
}
