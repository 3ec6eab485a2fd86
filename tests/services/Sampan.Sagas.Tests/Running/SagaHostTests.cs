using System.Text.Json;
using Microsoft.Extensions.Logging.Abstractions;
using Sampan.Records;
using Sampan.Running;
using Sampan.Sagas.Tests.Fixture;
using Sampan.TestClusters;
using Sampan.Testing;
using Sampan.TestSupport;

namespace Sampan.Sagas.Tests.Running;

/// <summary>Tests that an instance never forgets a takeover that it has postponed.</summary>
public sealed class SagaHostTests(SharedClusters clusters) : IClassFixture<SharedClusters>
{
    [Fact]
    public async Task A_takeover_runs_even_if_its_delay_ends_before_the_wait_for_it_begins()
    {
        using var connection = (await clusters.GetAsync(ServerKind.Sampan)).Connect();
        var (keys, day) = (new SagaKeys("/sampan", $"paused-{Guid.NewGuid()}"), TimeSpan.FromDays(1));
        var context = new SagaContext(
            keys, new ConnectedCluster(connection), new ScriptedCalls(), day, day, new Paused(), NullLogger.Instance);
        await using var shared = new EtcdSharedSession(connection);
        await using var host = new SagaHost(context, shared);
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
