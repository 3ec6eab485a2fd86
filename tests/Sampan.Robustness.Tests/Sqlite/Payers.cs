using System.Collections.Concurrent;
using System.Net.Http.Json;
using Microsoft.Data.Sqlite;
using Sampan.Base;

namespace Sampan.Robustness.Tests.Sqlite;

/// <summary>Clients that retry each payment on any instance until it succeeds, and keep their own books.</summary>
internal sealed class Payers : IDisposable
{
    private const int Accounts = 20;
    private const int AttemptsMax = 5_000;

    private readonly HttpClient _http = new() { Timeout = TimeSpan.FromSeconds(10) };
    private readonly ConcurrentDictionary<string, (string To, long Amount)> _paid = new(StringComparer.Ordinal);
    private readonly Task _running;
    private volatile bool _isEnding;
    private int _retries;

    public Payers(IReadOnlyList<LedgerProcess> instances, int count, Prng prng) =>
        _running = Task.WhenAll(Enumerable.Range(0, count).Select(payer => RunAsync(instances, payer, prng.Fork())));

    /// <summary>The characters that each further payment has in its memo, behind its ID.</summary>
    public int Padding { get; set; }

    public int Count => _running.IsFaulted ? throw _running.Exception : _paid.Count;

    public int Retries => _retries;

    public Task EndAsync()
    {
        _isEnding = true;
        return _running;
    }

    /// <summary>Waits until an instance has applied all acknowledged payments.</summary>
    public Task CatchUpAsync(LedgerProcess instance) =>
        RetryAsync(() => _http.GetAsync($"{instance.Url}/accounts/bank"));

    /// <summary>Checks that the database of a stopped instance has each payment once, and nothing else.</summary>
    public void AssertExact(LedgerProcess instance)
    {
        using var db = new SqliteConnection($"Data Source={instance.Database};Pooling=False");
        db.Open();
        Assert.Equal(["ok"], Read("PRAGMA integrity_check"));
        Assert.Equal(
            _paid.Select(one => $"{one.Key} {one.Value.To} {one.Value.Amount}").Order(StringComparer.Ordinal),
            Read("SELECT rtrim(substr(memo, 1, 20)) || ' ' || payee || ' ' || amount FROM payments"));
        var balances = _paid.Values.GroupBy(one => one.To, StringComparer.Ordinal)
            .Select(account => $"{account.Key} {account.Sum(one => one.Amount)}")
            .Append($"bank {-_paid.Values.Sum(one => one.Amount)}");
        Assert.Equal(balances.Order(StringComparer.Ordinal), Read("SELECT name || ' ' || balance FROM accounts"));

        List<string> Read(string sql)
        {
            using var command = new SqliteCommand(sql, db);
            using var reader = command.ExecuteReader();
            var rows = new List<string>();
            while (reader.Read())
            {
                rows.Add(reader.GetString(0));
            }

            return [.. rows.Order(StringComparer.Ordinal)];
        }
    }

    public void Dispose()
    {
        _isEnding = true;
        _http.Dispose();
    }

    private async Task RunAsync(IReadOnlyList<LedgerProcess> instances, int payer, Prng prng)
    {
        for (var number = 0; !_isEnding; number++)
        {
            var id = $"{payer}-{number}";
            var to = $"account-{prng.NextBelow(Accounts)}";
            var amount = 1 + prng.NextBelow(1000);
            var payment = new { from = "bank", to, amount, memo = id.PadRight(Padding) };
            await RetryAsync(() =>
                _http.PutAsJsonAsync($"{instances[prng.NextBelow(instances.Count)].Url}/payments/{id}", payment));
            _paid[id] = (to, amount);
        }
    }

    private async Task RetryAsync(Func<Task<HttpResponseMessage>> send)
    {
        var last = string.Empty;
        for (var attempt = 0; attempt < AttemptsMax; attempt++)
        {
            try
            {
                using var answer = await send();
                if (answer.IsSuccessStatusCode)
                {
                    return;
                }

                last = await answer.Content.ReadAsStringAsync();
                Assert.True((int)answer.StatusCode >= 500, last);
            }
            catch (Exception failure) when (failure is HttpRequestException or TaskCanceledException)
            {
                last = failure.Message;
            }

            Interlocked.Increment(ref _retries);
            await Task.Delay(TimeSpan.FromMilliseconds(20), TimeProvider.System);
        }

        Assert.Fail($"A request keeps failing: {last}");
    }
}
