using System.Net;
using System.Text.Json;
using Sampan.TestSupport;
using Sampan.TestSupport.Levels;
using Xunit.Abstractions;

namespace Sampan.Samples.Tests.Wallets;

/// <summary>
/// Purpose: the sample Wallet keeps every balance exact through the events of a month. Two tenants use the same order
/// numbers, and trade during each event. A day is one round of the test; no clock is moved.
/// </summary>
[Trait("Level", "Nightly"), Trait("Part", "kills")]
public sealed class MonthTests : IAsyncLifetime, IDisposable
{
    private const int TradesPerDayMax = 6;

    private static readonly string _program = $"{RepositoryRoot.Path}/tests/slow/Wallet/bin/Release/net11.0/Wallet";

    private readonly ITestOutputHelper _output;
    private readonly WalletSite _site;
    private readonly Instances _wallet;
    private readonly Customer _acme;
    private readonly Customer _globex;
    private readonly List<Customer> _customers;
    private int _killed;

    public MonthTests(ITestOutputHelper output)
    {
        (_output, _site) = (output, new(Log));
        _wallet = new(_site.Folder);
        _customers = [_acme = new(_wallet, "acme"), _globex = new(_wallet, "globex")];
    }

    [PostgresFact]
    public async Task Every_balance_is_exact_on_every_day()
    {
        await _site.StartAsync();
        await Task.WhenAll(StartAsync(0, version: 1), StartAsync(1, version: 1));
        await _acme.SignUpAsync();
        await _globex.SignUpAsync();
        for (var day = 1; day <= 30; day++)
        {
            Log($"day {day}");
            var happening = HappenAsync(day);
            await ForBothAsync(one => one.TradeAsync($"{day}"));
            for (var trade = 1; trade < TradesPerDayMax && !happening.IsCompleted; trade++)
            {
                await ForBothAsync(one => one.TradeAsync($"{day}.{trade}"));
            }

            await happening;
            await (day == 26 ? LoseTheClusterAsync() : Task.CompletedTask);
            await Task.WhenAll(_customers.Select(one => one.CheckBalancesAsync()));
            _site.AssertNoCrash();
        }

        await Task.WhenAll(_customers.Select(one => one.CheckStatementsAsync()));
        Assert.Equal($"{_customers.Count * 2 * Customer.Opening}", await _wallet.SendAsync("GET /total"));
        await UntilPrintsAsync("kv scan cache/", "total");
        await UntilPrintsAsync("topics read receipts", "ann");
        await Task.WhenAll(
            _wallet.UntilAnswersAsync("Healthy", "GET /health", instance: 0),
            _wallet.UntilAnswersAsync("Healthy", "GET /health", instance: 1));
        _output.WriteLine($"{_customers.Sum(one => one.CountOrders())} orders");
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        _output.WriteLine(string.Join('\n', _wallet.Said.TakeLast(300)));
        _wallet.Dispose();
        await _site.DisposeAsync();
    }

    public void Dispose() => _wallet.Dispose();

    // The sessions of version 2 outlast the restore. Version 1 is killed, and its sagas wait until its session ends.
    private static string SessionOf(int version) => $"--SampanServices:SessionTtl={(version == 1 ? 15 : 150)}s";

    private Task HappenAsync(int day) => day switch
    {
        2 => ForBothAsync(one => Task.WhenAll(one.PayMuchAsync("car"), one.PayMuchAsync("boat"))),
        4 => ForBothAsync(one => one.PayLaterAsync("rent")),
        5 => SendWrongOrdersAsync(),
        6 => KillAsync(),
        8 => Task.WhenAll(_site.StartMemberAsync(_killed), StartAsync(0, version: 2)),
        11 => FinishDeploymentAsync(),
        13 => Task.WhenAll(_acme.DecideAsync("car", isApproved: true), _globex.DecideAsync("car", isApproved: false)),
        15 => _site.SetPasswordAsync("second"),
        18 => _site.SampanAsync("shards move wallet acme --to b --online"),
        21 => ReplaceTenantAsync(),
        24 => _site.SampanAsync("backup save day-24.backup"),
        25 => ChangeAfterTheBackupAsync(),
        _ => Task.CompletedTask,
    };

    private void Log(string text) => _output.WriteLine($"{TimeProvider.System.GetUtcNow():mm:ss} {text}");

    private Task ForBothAsync(Func<Customer, Task> action) => Task.WhenAll(action(_acme), action(_globex));

    private Task StartAsync(int instance, int version) =>
        _wallet.StartAsync(instance, _program, [.. _site.Settings, $"--Version={version}", SessionOf(version)]);

    private async Task SendWrongOrdersAsync()
    {
        const string Taken = """{"id":"rent","from":"ann","to":"bob","amount":1}""";
        const string NoPayee = """{"id":"wrong","from":"ann","amount":1}""";
        await _wallet.RefusedAsync(HttpStatusCode.BadRequest, "POST /tenants/acme/payments", NoPayee);
        await _wallet.RefusedAsync(HttpStatusCode.Conflict, "POST /tenants/acme/payments", Taken);
        await _wallet.RefusedAsync(HttpStatusCode.Conflict, "POST /tenants/acme/later/1", Taken);
        await _wallet.RefusedAsync(HttpStatusCode.NotFound, "POST /tenants/initech/later/1", Taken);
    }

    private async Task KillAsync()
    {
        _killed = await _site.KillLeaderAsync();
        await _wallet.EndAsync(0, "KILL");
    }

    private async Task FinishDeploymentAsync()
    {
        await _wallet.EndAsync(1, "TERM");
        await StartAsync(1, version: 2);
        Assert.Equal("acme: 1 applied\nglobex: 1 applied\n", await _wallet.SendAsync("POST /migrate"));
    }

    // The waiting payment of the removed tenant must not pay out the same order of its successor.
    private async Task ReplaceTenantAsync()
    {
        var (removed, successor) = (new Customer(_wallet, "initech"), new Customer(_wallet, "initech"));
        await removed.SignUpAsync();
        await removed.PayMuchAsync("printer");
        await _wallet.SendAsync("DELETE /tenants/initech", unless: HttpStatusCode.NotFound);
        await successor.SignUpAsync();
        await successor.PayMuchAsync("printer");
        var refusal = await _site.SampanAsync("sagas signal pay printer approval", unless: "Several tenants");
        var first = refusal.Split("these IDs: ")[1].Split(',')[0];
        await _site.SampanAsync($"sagas signal pay {first} approval");
        await Until.TrueAsync("the alarm in the chat", () => Task.FromResult(
            _site.Chat.Any(text => text.Contains("removed tenant", StringComparison.Ordinal))));
        await successor.CheckBalancesAsync();
        await _site.SampanAsync($"sagas resolve pay {first} --reason removed", unless: "succeeded");
        await successor.DecideAsync("printer", isApproved: false);
        _customers.Add(successor);
    }

    private async Task ChangeAfterTheBackupAsync()
    {
        await _acme.DecideAsync("boat", isApproved: false);
        await _globex.DecideAsync("boat", isApproved: true);
        await _site.SampanAsync("shards move wallet globex --to a --online");
        _customers.Add(new(_wallet, "umbrella"));
        await _customers[^1].SignUpAsync();
        await _customers[^1].PayMuchAsync("house");
    }

    // The instances keep running. The backup lacks later messages, so the loss comes when all are handled.
    private async Task LoseTheClusterAsync()
    {
        await Task.WhenAll(_customers.Select(one => one.CheckStatementsAsync()));
        await _site.RestoreAsync("day-24.backup");
        await _site.SampanAsync("shards reconcile wallet");
        await UntilPrintsAsync("alarms", "sagas.pay.restored");

        // An approval must not revive the payment of acme, which was refunded after the backup.
        await _wallet.UntilAnswersAsync("Accepted", "POST /tenants/acme/payments/boat/approve");
        await _wallet.UntilAnswersAsync("Accepted", "POST /tenants/globex/payments/boat/approve");
        var sagas = new List<string>();
        await Until.TrueAsync(() => string.Join('\n', sagas), async () =>
        {
            await _site.SampanAsync("sagas retry --name pay", unless: string.Empty);
            sagas = [.. JsonElement.Parse(await _site.SampanAsync("sagas -w json")).EnumerateArray()
                .Where(saga => $"{saga.GetProperty("id")}".StartsWith("boat", StringComparison.Ordinal)
                    || saga.GetProperty("error").GetString() is not null)
                .Select(saga => $"{saga.GetProperty("tenant")} {saga.GetProperty("state")}").Order()];
            return sagas is ["acme undone", "globex succeeded"];
        });

        // The cluster knows neither this waiting payment nor the orders that the customers now send again.
        await _site.SampanAsync("jobs run close-day");
        await _customers[^1].DecideAsync("house", isApproved: true);
        await ForBothAsync(one => one.TradeAsync("25"));
    }

    private Task UntilPrintsAsync(string command, string text) => Until.TrueAsync(
        $"{text} from sampan {command}",
        async () => (await _site.SampanAsync(command)).Contains(text, StringComparison.Ordinal));
}
