using System.Text.Json;
using Microsoft.Extensions.Logging.Abstractions;
using Sampan.Base;
using Sampan.Plan;
using Sampan.Records;
using Sampan.Running;
using Sampan.Sagas.Tests.Fixture;
using Sampan.Testing;

namespace Sampan.Sagas.Tests.Running;

/// <summary>
/// A saga runs under faults, and is restored from any of its earlier records while its services keep their data. In the
/// end, all its steps have an effect or none has, so the sum of all money is unchanged.
/// </summary>
public sealed class RestoreTests
{
    private const string Open = "/sampan/sagas/transfer/open/1";
    private const string Ended = "/sampan/sagas/transfer/ended/1";

    private static readonly SagaKeys _keys = new("/sampan", "transfer");

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public Task A_restored_saga_never_contradicts_its_services(int seed) => CheckAsync(seed);

    private static async Task CheckAsync(int seed)
    {
        // Without the context of xUnit, a saga has done all that it can when a call returns.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        var ends = new List<(SagaState? Before, SagaState After)>();
        for (var round = 0; round < 400; round++)
        {
            var world = new World(new Prng((ulong)((seed * 1000) + round)));
            var before = await world.RunAsync(backup: null);
            await world.RunAsync(world.Backups[world.Random.NextBelow(world.Backups.Count)]);
            var after = await world.RunAsync(world.Backups[world.Random.NextBelow(world.Backups.Count)], isLast: true);

            var story = $"Round {round}: {string.Join(", ", world.Story)}";
            Assert.True(after is not null, story);
            var effects = world.Steps.Where(step => !step.Check).Select(world.HasEffect);
            Assert.True(effects.All(hasEffect => hasEffect == (after == SagaState.Succeeded)), story);
            ends.Add((before, after.Value));
        }

        Assert.Contains((SagaState.Succeeded, SagaState.Succeeded), ends);
        Assert.Contains((SagaState.Undone, SagaState.Undone), ends);
        Assert.Contains((null, SagaState.Succeeded), ends);
    }

    private sealed class World : ISagaCalls
    {
        private readonly ManualTime _time = new();
        private readonly Dictionary<string, string> _inbox = new(StringComparer.Ordinal);
        private MemoryCluster _cluster = new();
        private int _restores;

        public World(Prng random)
        {
            Random = random;
            Steps =
            [
                .. Enumerable.Range(0, 1 + random.NextBelow(4)).Select(i => random.NextBelow(4) switch
                {
                    0 => new SagaStepRecord { Name = $"check{i}", Check = true },
                    1 => new SagaStepRecord { Name = $"wait{i}", Check = true, Wait = TimeSpan.FromMinutes(2) },
                    _ => new SagaStepRecord { Name = $"take{i}", Undo = true },
                }),
                new() { Name = "give" },
            ];
        }

        public Prng Random { get; }

        public SagaStepRecord[] Steps { get; }

        /// <summary>The records that were stored before the first restore.</summary>
        public List<string> Backups { get; } = [];

        public List<string> Story { get; } = [];

        public bool HasEffect(SagaStepRecord step) => _inbox.GetValueOrDefault(step.Name) is "done";

        public string? FindObstacle(SagaRecord record) => null;

        public Task<CallOutcome> CallAsync(OpenSaga saga, SagaPosition at, CancellationToken stop)
        {
            MaybeSaveBackup();
            var step = saga.Record.Steps[at.Step];
            var result = Random.Chance(1, 4) ? CallResult.Unreached : Execute(step, at.State == SagaState.Undoing);
            result = result != CallResult.Unreached && Random.Chance(1, 8) ? CallResult.Unknown : result;
            Story.Add($"{at.State} {step.Name}: {result}");
            return Task.FromResult(new CallOutcome(result, "no"));
        }

        /// <summary>Runs the saga until it ends or, except the last time, until the cluster is lost.</summary>
        public async Task<SagaState?> RunAsync(string? backup, bool isLast = false)
        {
            _cluster = new MemoryCluster();
            var context = new SagaContext(
                _keys, _cluster, this, TimeSpan.FromSeconds(2), TimeSpan.FromHours(1), _time, NullLogger.Instance)
            {
                Continuations = TaskCreationOptions.None,
            };
            await using var session = await SagaSession.OpenAsync(context, new("/sampan"), 1, ++_restores, default);
            if (backup is null)
            {
                var record = new SagaRecord { Uuid = "u", Steps = Steps, Input = JsonElement.Parse("1") };
                await session.StartAsync("1", record with { At = _time.GetUtcNow() }, default);
            }
            else
            {
                Story.Add($"restore {backup}");
                var keys = new EtcdTransaction().Put(Open, backup).Put(_keys.Restored, $"{_restores}");
                await _cluster.WriteAsync(keys, default);
                await session.TakeOverAsync([session.Id], isLast: true);
                await RequestAsync(session, SagaAction.Retry);
            }

            for (var i = isLast ? 1000 : Random.NextBelow(12); i > 0 && _cluster.Find(Ended) is null; i--)
            {
                await ActAsync(session);
                _time.Advance(TimeSpan.FromMinutes(1));
            }

            MaybeSaveBackup();
            return _cluster.Find(Ended) is { } ended
                ? JsonSerializer.Deserialize(ended, SagaJson.Readable.EndedSaga)?.State
                : null;
        }

        private void MaybeSaveBackup()
        {
            if (_restores == 1 && _cluster.Find(Open) is { } record)
            {
                Backups.Add(record);
            }
        }

        private CallResult Execute(SagaStepRecord step, bool isUndo)
        {
            var answer = Random.Chance(1, 8) ? "refused" : "done";
            var state = step.Check ? answer
                : _inbox[step.Name] = isUndo ? "undone" : _inbox.GetValueOrDefault(step.Name, answer);
            return isUndo || state is "done" ? CallResult.Done : CallResult.Refused;
        }

        // People send signals without knowing the past. An operator does what the alarm says.
        private async Task ActAsync(SagaSession session)
        {
            MaybeSaveBackup();
            var record = session.Find("1")?.Saga.Record;
            if (record is { Behind: true, Unverified: false, Error: not null } && record.Steps[record.Position].Check)
            {
                await RequestAsync(session, HasEffect(Steps[^1]) ? SagaAction.Resolve : SagaAction.Undo);
            }
            else if (record?.WaitingFor is { } step && Random.Chance(1, 2))
            {
                var signal = new SagaSignal { Refusal = Random.Chance(1, 4) ? "no" : null };
                Story.Add($"signal {signal.Refusal}");
                await new SignalSender(_cluster, _keys).SendAsync("1", step, signal, default);
                session.FollowSignals(await _cluster.ReadAsync(EtcdRange.Prefix(_keys.Signals), default));
            }
        }

        private async Task RequestAsync(SagaSession session, SagaAction action)
        {
            Story.Add($"{action}");
            var request = JsonSerializer.Serialize(new SagaRequest { Action = action }, SagaJson.Readable.SagaRequest);
            await _cluster.WriteAsync(new EtcdTransaction().Put($"{_keys.Requests}1", request), default);
            session.Follow(await _cluster.ReadAsync(EtcdRange.Prefix(_keys.Requests), default));
        }
    }
}
