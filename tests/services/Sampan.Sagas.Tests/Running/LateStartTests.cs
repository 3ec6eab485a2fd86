using System.Text.Json;
using Grpc.Core;
using Microsoft.Extensions.Logging.Abstractions;
using Sampan.Records;
using Sampan.Running;
using Sampan.Sagas.Tests.Fixture;
using Sampan.TestClusters;
using Sampan.Testing;

namespace Sampan.Sagas.Tests.Running;

/// <summary>
/// Tests that a start request has no effect if it reaches the cluster after the result of its saga has expired.
/// </summary>
[Trait("Level", "Slow")]
public sealed class LateStartTests(SharedClusters clusters) : IClassFixture<SharedClusters>, IDisposable
{
    private readonly SagaKeys _keys = new("/sampan", $"late-{Guid.NewGuid()}");
    private readonly ScriptedCalls _calls = new();
    private EtcdConnection? _connection;

    // Replaces the delivery of the next write.
    private Func<EtcdTransaction, Task<EtcdTransactionResult>>? _next;
    private EtcdTransaction? _delayed;
    private int _writes;

    private EtcdConnection Connection => Assert.IsType<EtcdConnection>(_connection);

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task An_attempt_that_its_retry_has_overtaken_starts_nothing(ServerKind kind)
    {
        await using var session = await OpenAsync(kind);
        for (var round = 0; round < 2; round++)
        {
            _next = DelayAndRetryAsync;
            await RunAsync(session, "1");
            await AssertRefusedAfterExpiryAsync();
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_start_that_the_caller_has_retried_at_another_instance_starts_nothing(bool isCanceled)
    {
        await using var first = await OpenAsync();
        await using var second = await OpenAsync();
        Exception failure = isCanceled ? new OperationCanceledException() : NoAnswer();
        _next = start =>
        {
            _delayed = start;
            throw failure;
        };
        await Assert.ThrowsAsync(failure.GetType(), () => RunAsync(first, "1"));
        await RunAsync(second, "1");

        await first.Orphaned.WaitAsync(default);
        await first.TakeOverAsync([first.Id, second.Id], isLast: true);
        await AssertRefusedAfterExpiryAsync();
    }

    [Fact]
    public async Task A_start_that_has_joined_another_saga_starts_nothing()
    {
        await using var session = await OpenAsync();
        await RunAsync(session, "1");
        _next = DelayAndRetryAsync;
        Assert.NotNull((await session.StartAsync("1", NewRecord(), default)).Ended);
        await AssertRefusedAfterExpiryAsync();
    }

    [Fact]
    public async Task A_saga_does_not_run_while_an_attempt_to_start_it_can_still_succeed()
    {
        await using var session = await OpenAsync();
        _next = start =>
        {
            _next = _ => throw NoAnswer();
            return DelayAndRetryAsync(start);
        };
        await Assert.ThrowsAsync<EtcdException>(() => session.StartAsync("1", NewRecord(), default));
        _next = _ => throw NoAnswer();
        await Assert.ThrowsAsync<EtcdException>(() => session.TakeOverAsync([session.Id], isLast: true));
        Assert.Empty(_calls.Made);

        await session.TakeOverAsync([session.Id], isLast: true);
        await (session.Find("1")?.Settled ?? Task.CompletedTask);
        await AssertRefusedAfterExpiryAsync();
    }

    [Fact]
    public async Task A_start_fails_if_its_instance_was_frozen_until_the_result_expired()
    {
        await using var frozen = await OpenAsync();
        await using var other = await OpenAsync();
        _next = async start =>
        {
            await Connection.WriteAsync(start, default);
            await ExpireAsync($"{_keys.Instances}{frozen.Id}");
            await other.TakeOverAsync([other.Id], isLast: true);
            await (other.Find("1")?.Settled ?? Task.CompletedTask);
            await ExpireAsync($"{_keys.Ended}1");
            return await DelayAndRetryAsync(start);
        };
        var failure = await Assert.ThrowsAsync<EtcdException>(() => frozen.StartAsync("1", NewRecord(), default));
        Assert.True(failure.IsRetryable);
        Assert.Equal(["pay"], _calls.Made);
    }

    [Fact]
    public async Task Other_starts_succeed_and_later_ones_need_one_write()
    {
        await using var session = await OpenAsync();
        _next = async start =>
        {
            _next = DelayAndRetryAsync;
            await RunAsync(session, "1");
            return await Connection.WriteAsync(start, default);
        };
        await RunAsync(session, "2");

        // The second write stores the result.
        _writes = 0;
        await RunAsync(session, "3");
        Assert.Equal(2, _writes);
    }

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task No_key_remains_after_the_session_and_the_result(ServerKind kind)
    {
        await using var session = await OpenAsync(kind);
        _next = DelayAndRetryAsync;
        await RunAsync(session, "1");
        await ExpireAsync($"{_keys.Instances}{session.Id}");
        await AssertRefusedAfterExpiryAsync();
        Assert.Empty((await Connection.ReadAsync(EtcdRange.Prefix($"/sampan/sagas/{_keys.Name}/"), default)).All);
    }

    public void Dispose() => _connection?.Dispose();

    private static EtcdException NoAnswer() => new("no answer", StatusCode.Unavailable);

    private static SagaRecord NewRecord() => new()
    {
        Uuid = $"{Guid.NewGuid()}",
        Steps = [new() { Name = "pay" }],
        Input = JsonSerializer.SerializeToElement(30),
    };

    private static async Task RunAsync(SagaSession session, string id)
    {
        var start = await session.StartAsync(id, NewRecord(), default);
        Assert.Equal(SagaState.Succeeded, (await Assert.IsType<SagaOwner>(start.Owner).Settled).State);
    }

    private async Task<SagaSession> OpenAsync(ServerKind kind = ServerKind.Sampan)
    {
        _connection ??= (await clusters.GetAsync(kind)).Connect();
        var day = TimeSpan.FromDays(1);
        var context = new SagaContext(
            _keys, new Network(this), _calls, day, day, new ManualTime(), NullLogger.Instance);
        var lease = await Connection.GrantLeaseAsync(day, default);
        return await SagaSession.OpenAsync(context, new AlarmKeys("/sampan"), lease, number: 1, default);
    }

    // The first attempt stays in the network, and the connection sends a second one.
    private async Task<EtcdTransactionResult> DelayAndRetryAsync(EtcdTransaction start)
    {
        _delayed = start;
        var result = await Connection.WriteAsync(start, default);
        return new EtcdTransactionResult(result.IsApplied, result.Found, attempts: 2);
    }

    private async Task ExpireAsync(string key)
    {
        var found = (await Connection.ReadAsync(EtcdRange.Key(key), default)).Find(key);
        Assert.NotNull(found);
        await Connection.RevokeLeaseAsync(found.Lease, default);
    }

    private async Task AssertRefusedAfterExpiryAsync()
    {
        await ExpireAsync($"{_keys.Ended}1");
        Assert.NotNull(_delayed);
        Assert.False((await Connection.WriteAsync(_delayed, default)).IsApplied, "The saga has started again.");
    }

    private sealed class Network(LateStartTests test) : ISagaCluster
    {
        public Task<EtcdKeys> ReadAsync(EtcdRange range, CancellationToken stop) =>
            test.Connection.ReadAsync(range, stop);

        public Task<EtcdTransactionResult> WriteAsync(EtcdTransaction transaction, CancellationToken stop)
        {
            Interlocked.Increment(ref test._writes);
            return Interlocked.Exchange(ref test._next, null)?.Invoke(transaction)
                ?? test.Connection.WriteAsync(transaction, stop);
        }

        public Task<long> GrantLeaseAsync(TimeSpan ttl, CancellationToken stop) =>
            test.Connection.GrantLeaseAsync(ttl, stop);
    }
}
