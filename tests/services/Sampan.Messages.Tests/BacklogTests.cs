using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Logging.Abstractions;
using Sampan.Messages.Tests.Fixture;
using Sampan.Messaging;
using Sampan.Outbox;
using Sampan.Testing;

namespace Sampan.Messages.Tests;

/// <summary>Purpose: a row of the outbox delays only its own key, and its age raises the alarm.</summary>
public sealed class BacklogTests
{
    private readonly ManualTime _time = new();

    [Theory]
    [InlineData("fails", "orders", 1)]
    [InlineData("hangs", "orders", 1)]
    [InlineData("works", "orders", 1)]
    [InlineData("fails", "orders", 600)]
    [InlineData("hangs", "missing", 600)]
    public async Task A_message_passes_600_earlier_rows_of_other_keys(string behavior, string topic, int keys)
    {
        await using var database = new SqliteConnection("Data Source=:memory:");
        await database.OpenAsync();
        var table = new OutboxTable(database, transaction: null, default);
        var earlier = Enumerable.Range(0, 600).Select(i => Create(topic, $"k{i % keys}", $"{i}")).ToList();
        await table.InsertAsync([.. earlier, Create("orders", "ann", "last")], schema: null);
        var (repaired, sent) = (new TaskCompletionSource(), new List<SqlOutboxRow>());
        var backlog = new Backlog(
            Targets.Each(message => message.Key is "ann" || behavior is "works" ? Task.CompletedTask
                : behavior is "hangs" || repaired.Task.IsCompleted ? repaired.Task
                : Task.FromException(new IOException("too large"))),
            _time,
            default);

        await RunAsync(rounds: 4, TimeSpan.Zero);
        Assert.Contains(sent, row => row.Message?.Key is "ann");
        Assert.InRange(sent.Count, 1, behavior is "works" ? 513 : 1);
        Assert.Equal(
            behavior is "fails" ? "the row 1 of sampan_outbox was not sent to orders: too large" : null,
            backlog.Failure);

        repaired.SetResult();
        await RunAsync(rounds: 25, Timeout.InfiniteTimeSpan);
        Assert.Equal(601, sent.Count);
        Assert.All(sent.GroupBy(row => row.Message?.Key, row => row.Id), ids => Assert.Equal(ids.Order(), ids));
        Assert.Null(await table.ReadBoundsAsync());

        async Task RunAsync(int rounds, TimeSpan wait)
        {
            for (var round = 0; round < rounds; round++)
            {
                await backlog.BeginAsync(table);
                var done = await backlog.CollectAsync(wait).WaitAsync(MessageApp.Limit);
                await table.DeleteAsync([.. done.Select(row => row.Id)]);
                sent.AddRange(done);
                _time.Advance(TimeSpan.FromSeconds(1));
            }
        }
    }

    [Theory]
    [InlineData("before", false)]
    [InlineData("after", true)]
    public async Task A_late_acknowledgment_deletes_no_other_message_of_a_restored_database(string id, bool remains)
    {
        await using var database = new SqliteConnection("Data Source=:memory:");
        await database.OpenAsync();
        var table = new OutboxTable(database, transaction: null, default);
        await table.InsertAsync([Create("orders", "ann", "before")], schema: null);
        var acknowledged = new TaskCompletionSource();
        var backlog = new Backlog(Targets.Each(_ => acknowledged.Task), _time, default);
        await backlog.BeginAsync(table);

        await table.Sql.ExecuteAsync("drop table sampan_outbox");
        await table.InsertAsync([Create("orders", "ann", id)], schema: null);
        acknowledged.SetResult();
        await new RelayPass(backlog, _time, default).RunAsync(database).WaitAsync(MessageApp.Limit);

        Assert.Equal(remains, await table.ReadBoundsAsync() is not null);
    }

    [Fact]
    public async Task A_key_keeps_its_order_when_a_restored_database_uses_IDs_again()
    {
        await using var database = new SqliteConnection("Data Source=:memory:");
        await database.OpenAsync();
        var table = new OutboxTable(database, transaction: null, default);
        await table.InsertAsync([Create("orders", "bob", "lost")], schema: null);
        var backlog = new Backlog(
            Targets.Each(message => message.Key is "bob" ? Task.FromException(new IOException()) : Task.CompletedTask),
            _time,
            default);
        await new RelayPass(backlog, _time, default).RunAsync(database);

        await table.Sql.ExecuteAsync("drop table sampan_outbox");
        await table.InsertAsync([Create("orders", "ann", "first"), Create("orders", "ann", "second")], schema: null);
        var pass = new RelayPass(backlog, _time, default);
        await pass.RunAsync(database);

        Assert.Equal(["first", "second"], pass.Sent);
    }

    [Fact]
    public async Task An_environment_sends_its_own_rows_and_those_of_0_4_in_order()
    {
        await using var database = new SqliteConnection("Data Source=:memory:");
        await database.OpenAsync();
        var table = new OutboxTable(database, transaction: null, default);
        string?[] roots = [.. Enumerable.Repeat("/test", 300), "/live", null, "/test", "/live"];
        var rows = roots.Select((_, number) => Create("orders", "ann", $"{number}")).ToList();
        rows.Zip(roots).ToList().ForEach(row => row.First.Root = row.Second);
        await table.InsertAsync(rows, schema: null);
        var backlog = new Backlog(Targets.Each(_ => Task.CompletedTask), _time, default) { Root = "/live" };

        List<string> sent = [];
        for (var round = 0; round < 3; round++)
        {
            var pass = new RelayPass(backlog, _time, default);
            await pass.RunAsync(database);
            sent.AddRange(pass.Sent);
        }

        Assert.Equal(["300", "301", "303"], sent);
        Assert.Equal(301, await table.Sql.ReadNumberAsync("select count(*) from sampan_outbox"));
        Assert.Equal("/test", backlog.OtherRootOf(1));
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(1, true)]
    [InlineData(100, false)]
    public void The_alarm_follows_the_age_of_the_oldest_row(int sentEachSecond, bool isRaised)
    {
        var stalls = new Stalls(_time);
        var report = new BacklogReport(stalls, NullLogger.Instance, "0/shop", "shop");
        for (var second = 0; second < 70; second++)
        {
            report.Update((1 + (second * sentEachSecond), 1000 + (second * 100)), failure: null);
            _time.Advance(TimeSpan.FromSeconds(1));
        }

        Assert.Equal(isRaised, stalls.FindLasting().ContainsKey("outbox"));
        report.Update(rows: null, failure: null);
        Assert.Empty(stalls.FindLasting());
    }

    private static OutboxEntry Create(string topic, string key, string id) =>
        new() { Topic = topic, Key = key, Id = id, Headers = new(StringComparer.Ordinal) };
}
