using Sampan.SqlTransactions;

namespace Sampan.Messages.Tests.Inboxes;

/// <summary>How many calls work in a database at the same time.</summary>
public sealed class AttemptQueuesTests
{
    private readonly AttemptQueues _queues = new(Timeout.InfiniteTimeSpan);

    [Fact]
    public async Task Conflicts_lower_the_limit_and_their_calls_come_first()
    {
        var calls = Enumerable.Range(0, 17).Select(_ => EnterAsync("bank")).ToList();
        var line = (await calls[0]).Line;
        Assert.Equal((16, 1), (line.Working, line.Arrivals.Count));
        Assert.Equal(1, (await EnterAsync("shop")).Line.Working);

        var tickets = await Task.WhenAll(calls.Take(16));
        var retries = tickets.Select(ticket => ticket.RetryAsync(Task.CompletedTask, default)).ToList();
        foreach (var (ticket, retry) in tickets.Zip(retries).Take(15))
        {
            await retry;
            Assert.Equal((1, 1), (line.Working, line.Arrivals.Count));
            ticket.Dispose();
        }
    }

    [Fact]
    public async Task Without_conflicts_the_limit_rises_and_an_idle_database_starts_again()
    {
        var calls = Enumerable.Range(0, 100).Select(_ => EnterAsync("bank")).ToList();
        for (var i = 0; i < calls.Count; i++)
        {
            using var ticket = await calls[i];
            Assert.Equal(Math.Min(16 + i, 100 - i), ticket.Line.Working);
        }

        Assert.Equal(16, (await EnterAsync("bank")).Line.Limit);
    }

    [Fact]
    public async Task Work_that_hangs_does_not_block_other_calls()
    {
        var queues = new AttemptQueues(TimeSpan.Zero);
        var tickets = await Task.WhenAll(
            Enumerable.Range(0, 100).Select(_ => queues.EnterAsync("bank", false, CancellationToken.None)));
        Assert.Equal(100, tickets[0].Line.Working);
    }

    [Fact]
    public async Task A_canceled_call_leaves_its_place_to_the_next_one()
    {
        using var stop = new CancellationTokenSource();
        var first = await _queues.EnterAsync("file", hasOneWriter: true, CancellationToken.None);
        var canceled = _queues.EnterAsync("file", hasOneWriter: true, stop.Token);
        var next = _queues.EnterAsync("file", hasOneWriter: true, CancellationToken.None);
        Assert.Equal((1, 2), (first.Line.Working, first.Line.Arrivals.Count));

        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => canceled);
        first.Dispose();

        Assert.Equal(1, (await next).Line.Working);
    }

    private Task<AttemptQueues.Ticket> EnterAsync(string database) =>
        _queues.EnterAsync(database, hasOneWriter: false, CancellationToken.None);
}
