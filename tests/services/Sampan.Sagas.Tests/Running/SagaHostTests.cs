using System.Text.Json;
using Microsoft.Extensions.Logging.Abstractions;
using Sampan.Records;
using Sampan.Running;
using Sampan.Sagas.Tests.Fixture;
using Sampan.TestClusters;
using Sampan.Testing;
using Sampan.TestSupport;

namespace Sampan.Sagas.Tests.Running;

/// <summary>Tests that an instance never forgets a postponed takeover, and never keeps an outdated session.</summary>
[Trait("Level", "Slow")]
public sealed class SagaHostTests(SharedClusters clusters) : IClassFixture<SharedClusters>
{
    [Fact]
    public async Task A_takeover_runs_even_if_its_delay_ends_before_the_wait_for_it_begins()
    {
        using var connection = (await clusters.GetAsync(ServerKind.Sampan)).Connect();
        var keys = new SagaKeys("/sampan", $"paused-{Guid.NewGuid()}");
        await using var shared = new EtcdSharedSession(connection);
        await using var host = new SagaHost(ContextOf(keys, connection), shared);
        await host.StartAsync(default);
        var session = await host.SessionAsync(default);

        // These starts got no answer. The takeover at the beginning of the session can find only the first one.
        foreach (var id in (string[])["first", "second"])
        {
            var record = new SagaRecord
            {
                Uuid = $"{Guid.NewGuid()}",
                Owner = session.Id,
                Steps = [new() { Name = "pay" }],
                Input = JsonSerializer.SerializeToElement(30),
            };
            var json = JsonSerializer.Serialize(record, SagaJson.Readable.SagaRecord);
            await connection.WriteAsync(new EtcdTransaction().Put(keys.Open + id, json, revision: 0), default);
            session.Orphaned.Set();
            await Poll.UntilContainsAsync("Succeeded", async () =>
                $"{(await connection.ReadAsync(EtcdRange.Key(keys.Ended + id), default)).Find(keys.Ended + id)?.Text}");
        }
    }

    // Otherwise, a saga that starts at that moment would wait for an operator, and have no alarm.
    [Fact]
    public async Task A_session_that_notices_a_restore_is_replaced()
    {
        using var connection = (await clusters.GetAsync(ServerKind.Sampan)).Connect();
        var keys = new SagaKeys($"/restored-{Guid.NewGuid()}", "transfer");
        await using var shared = new EtcdSharedSession(connection);
        await using var host = new SagaHost(ContextOf(keys, connection), shared);
        await host.StartAsync(default);
        var first = await host.SessionAsync(default);

        await connection.WriteAsync(new EtcdTransaction().Put(keys.Restored, "backup"), default);
        first.Orphaned.Set();

        await Poll.UntilContainsAsync(
            "replaced", async () => await host.SessionAsync(default) == first ? "kept" : "replaced");
        Assert.False((await host.SessionAsync(default)).IsOutdated);
    }

    private static SagaContext ContextOf(SagaKeys keys, EtcdConnection connection)
    {
        var day = TimeSpan.FromDays(1);
        return new SagaContext(
            keys, new ConnectedCluster(connection), new ScriptedCalls(), day, day, new Paused(), NullLogger.Instance);
    }

    // The process pauses whenever it has started the delay of a takeover.
    private sealed class Paused : TimeProvider
    {
        private readonly ManualTime _standing = new();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            if (dueTime == TimeSpan.FromSeconds(1))
            {
                callback(state);
            }

            return _standing.CreateTimer(callback, state, dueTime, period);
        }
    }
}
