using Microsoft.AspNetCore.Connections.Features;
using Sampan.Grpc.Responses;
using Sampan.Testing;

namespace Sampan.Grpc.Tests;

/// <summary>Tests that greedy and slow clients neither exceed the budget nor keep others from it.</summary>
public sealed class ResponseBudgetTests
{
    private const int MiB = 1 << 20;

    private readonly ManualTime _time = new();
    private readonly ResponseBudget _budget;
    private readonly Dictionary<string, Connection> _connections = new(StringComparer.Ordinal);

    public ResponseBudgetTests() => _budget = new ResponseBudget(64 * MiB, _time);

    [Theory]
    [InlineData(1, 16, true, true)]
    [InlineData(10, 40, true, true)]
    [InlineData(600, 56, false, true)]
    public void Greedy_readers_leave_the_last_parts_to_others(int clients, int taken, bool canRead, bool canWrite)
    {
        Assert.Equal(taken, Enumerable.Range(0, 600).Count(i => TryTake($"greedy{i % clients}", MiB)));
        Assert.Equal(canRead, TryTake("careful", MiB));
        Assert.Equal(canWrite, Open("careful").TryReserve(4 * MiB, ResponseKind.Write));
        Assert.True(TryTake("careful", ResponseLease.SmallBytes));
    }

    [Fact]
    public void Responses_above_the_budget_pass_one_at_a_time_and_beside_small_ones()
    {
        var huge = Open("a");
        Assert.True(huge.TryReserve(100 * MiB, ResponseKind.Read));
        Assert.False(TryTake("b", 100 * MiB));
        Assert.True(TryTake("a", 10_000));
        Assert.True(TryTake("c", MiB));

        huge.Dispose();
        Assert.True(TryTake("b", 100 * MiB));
    }

    [Fact]
    public async Task The_connection_with_the_fewest_bytes_goes_first()
    {
        var (first, second) = (Open("a"), Open("b"));
        Assert.True(TryTake("a", 5 * MiB) && first.TryReserve(9 * MiB, ResponseKind.Read));
        Assert.True(second.TryReserve(10 * MiB, ResponseKind.Read));
        var greedy = WaitAsync("a", 10 * MiB);
        var careful = WaitAsync("careful", 30 * MiB);

        first.Dispose();
        second.Dispose();
        _time.Advance(TimeSpan.FromSeconds(7));
        Assert.Equal((true, false), (await careful, await greedy));
    }

    [Theory]
    [InlineData(0, true, true)]
    [InlineData(0, false, false)]
    [InlineData(128 * 1024, true, false)]
    public void A_connection_is_closed_only_if_it_stalls_while_another_needs_its_bytes(
        int bytesPerSecond, bool isNeeded, bool isClosed)
    {
        var slow = Open("slow");
        slow.Send(30 * MiB);
        Open("watcher").Send(64 * 1024);
        _ = WaitAsync(isNeeded ? "other" : "slow", 30 * MiB);
        for (var second = 0; second < 6; second++)
        {
            slow.NoteAccepted(bytesPerSecond);
            _time.Advance(TimeSpan.FromSeconds(1));
        }

        Assert.Equal((isClosed, false), (_connections["slow"].IsClosed, _connections["watcher"].IsClosed));
    }

    [Fact]
    public async Task A_read_that_hangs_loses_its_reservation()
    {
        Assert.True(await Open("a").ExpectAsync(30 * MiB, ResponseKind.Read, CancellationToken.None));
        var other = WaitAsync("b", 30 * MiB);
        _time.Advance(TimeSpan.FromSeconds(7));
        Assert.True(await other);
    }

    [Fact]
    public async Task An_answer_that_does_not_fit_is_read_again_with_a_reservation()
    {
        var (first, reads) = (Open("a"), 0);
        first.Count(30 * MiB);
        var read = Open("b").ReadAsync(
            expectedBytes: 0, () => Task.FromResult($"read {++reads}"), _ => 30 * MiB, CancellationToken.None);
        first.Dispose();
        Assert.Equal("read 2", await read);
        Assert.False(TryTake("c", 30 * MiB));
    }

    [Fact]
    public async Task A_caller_that_gives_up_leaves_nothing_behind()
    {
        var (first, ended) = (Open("a"), Open("c"));
        first.Count(30 * MiB);
        using var limit = new CancellationTokenSource();
        var canceled = Open("b").ReserveAsync(30 * MiB, ResponseKind.Read, limit.Token).AsTask();
        var disposed = ended.ReserveAsync(30 * MiB, ResponseKind.Events, CancellationToken.None);
        await limit.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => canceled);
        ended.Dispose();
        Assert.False(await disposed);

        first.Dispose();
        ended.Count(30 * MiB);
        Assert.True(TryTake("d", 30 * MiB));
    }

    private bool TryTake(string client, long bytes) => Open(client).TryReserve(bytes, ResponseKind.Read);

    private Task<bool> WaitAsync(string client, long bytes) =>
        Open(client).ReserveAsync(bytes, ResponseKind.Read, CancellationToken.None).AsTask();

    private ResponseLease Open(string client)
    {
        _connections.TryAdd(client, new Connection());
        return new ResponseLease(_budget, client, _connections[client]);
    }

    private sealed class Connection : IConnectionLifetimeFeature
    {
        public bool IsClosed { get; private set; }

        public CancellationToken ConnectionClosed { get; set; }

        public void Abort() => IsClosed = true;
    }
}
