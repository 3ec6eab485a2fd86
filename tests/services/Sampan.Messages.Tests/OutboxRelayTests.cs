using System.Data.Common;
using System.Text.Json;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Sampan.Messages.Tests.Fixture;
using Sampan.Messaging;
using Sampan.Outbox;
using Sampan.Testing;
using Sampan.TestSupport;

namespace Sampan.Messages.Tests;

/// <summary>When the relay reads its databases. SQLite completes each call at once.</summary>
public sealed class OutboxRelayTests : IOutboxSource, IDisposable
{
    private const string Stored =
        """{"format":1,"topic":"orders","id":"17","key":"ann","value":"MzA=","headers":{"a":"b"},"delay":"00:01:00"}""";

    private readonly SqliteConnection _database = new("Data Source=:memory:");
    private readonly ManualTime _time = new();
    private int _databases;
    private int _visits;
    private bool _throwsOnce;

    IReadOnlyList<string> IOutboxSource.Names => [.. Enumerable.Range(0, _databases).Select(i => $"t{i}")];

    [Fact]
    public async Task A_thousand_idle_databases_cause_ten_visits_a_second()
    {
        _databases = 1000;
        await _database.OpenAsync();
        using var relay = new OutboxRelay(
            [this], Targets.Each(_ => Task.CompletedTask), new Stalls(_time), NullLogger.Instance);
        var begin = _time.GetTimestamp();
        await relay.StartAsync(default);

        await UntilAsync(() => _visits >= 1000);

        Assert.True(_time.GetElapsedTime(begin) >= TimeSpan.FromSeconds(99));
        await relay.StopAsync(default);
    }

    [Fact]
    public async Task A_stored_row_waits_while_the_cluster_is_down_and_is_reported()
    {
        _databases = 1;
        await _database.OpenAsync();
        var table = new OutboxTable(_database, transaction: null, default);
        await table.Sql.ExecuteAsync(table.Dialect.CreateOutboxSql);
        await table.Sql.ExecuteAsync($"insert into sampan_outbox (topic, message) values ('orders', '{Stored}')");
        var (stalls, isUp, sent) = (new Stalls(_time), false, (OutboxEntry?)null);
        using var relay = new OutboxRelay(
            [this],
            Targets.Each(message =>
                isUp ? Task.FromResult(sent = message) : Task.FromException(new IOException("no answer"))),
            stalls,
            NullLogger.Instance);
        await relay.StartAsync(default);

        // The clock keeps moving, so a pass can be canceled at its time limit, and report that until the next pass.
        string? report = null;
        await UntilAsync(() => stalls.FindLasting().TryGetValue("outbox", out report)
            && !report.EndsWith("canceled.", StringComparison.Ordinal));
        Assert.Contains("to orders: no answer", report, StringComparison.Ordinal);
        isUp = true;
        await UntilAsync(() => stalls.FindLasting().Count == 0);

        Assert.Equal(Stored, JsonSerializer.Serialize(sent, JsonSerializerOptions.Web));
        await _time.AdvanceUntilAsync(relay.StopAsync(default), TimeSpan.FromSeconds(5));
        Assert.Null(await table.ReadBoundsAsync());
    }

    [Theory]
    [InlineData(Stored, "the package Sampan.Messages")]
    [InlineData("""{"format":2,"topic":"sagas/pay","id":"17","headers":{},"saga":{}}""", "that saga")]
    public async Task A_row_of_another_service_causes_no_warning_until_it_stalls(string row, string missing)
    {
        _databases = 1;
        await _database.OpenAsync();
        var table = new OutboxTable(_database, transaction: null, default);
        await table.Sql.ExecuteAsync(table.Dialect.CreateOutboxSql);
        await table.Sql.ExecuteAsync($"insert into sampan_outbox (topic, message) values ('orders', '{row}')");
        using var log = new LogLines();
        await using var services = new ServiceCollection().AddSingleton<TimeProvider>(_time)
            .AddLogging(logging => logging.AddProvider(log))
            .AddOutboxSource(typeof(DbConnection), _ => this).BuildServiceProvider();
        var relay = services.GetRequiredService<OutboxRelay>();
        await relay.StartAsync(default);

        await UntilAsync(() => services.GetRequiredService<Stalls>().FindLasting().TryGetValue("outbox", out var report)
            && report.EndsWith($"does not have {missing}", StringComparison.Ordinal));

        await _time.AdvanceUntilAsync(relay.StopAsync(default), TimeSpan.FromSeconds(5));
        Assert.DoesNotContain(log.All, line => line.Contains("does not have", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_watch_that_fails_unexpectedly_is_logged_and_starts_again()
    {
        await _database.OpenAsync();
        var table = new OutboxTable(_database, transaction: null, default);
        await table.Sql.ExecuteAsync(table.Dialect.CreateOutboxSql);
        await table.Sql.ExecuteAsync($"insert into sampan_outbox (topic, message) values ('orders', '{Stored}')");
        using var log = new LogLines();
        var sent = new TaskCompletionSource();
        using var relay = new OutboxRelay(
            [this], Targets.Each(_ => Task.FromResult(sent.TrySetResult())), new Stalls(_time), log);
        await relay.StartAsync(default);

        _throwsOnce = true;
        relay.Expect(this, "shop", ["17"]);

        await UntilAsync(() => sent.Task.IsCompleted);
        Assert.Contains(log.All, line => line.Contains("outbox of shop", StringComparison.Ordinal));
        await _time.AdvanceUntilAsync(relay.StopAsync(default), TimeSpan.FromSeconds(5));
    }

    public void Dispose() => _database.Dispose();

    string? IOutboxSource.Find(DbConnection connection) => null;

    Task IOutboxSource.UseAsync(string name, Func<DbConnection, Task> work, CancellationToken stop)
    {
        lock (_database)
        {
            _visits++;
            if (_throwsOnce)
            {
                _throwsOnce = false;
                throw new InvalidOperationException("a bug");
            }

            return work(_database);
        }
    }

    private async Task UntilAsync(Func<bool> isTrue)
    {
        var seen = SeenAsync();
        await _time.AdvanceUntilAsync(seen, TimeSpan.FromSeconds(5));
        await seen;

        async Task SeenAsync()
        {
            using var limit = new CancellationTokenSource(MessageApp.Limit);
            while (!isTrue())
            {
                await Task.Yield();
                limit.Token.ThrowIfCancellationRequested();
            }
        }
    }
}
