using Sampan.Base;
using Sampan.Plan;
using Sampan.Records;
using Sampan.Running;
using Sampan.Sagas.Tests.Fixture;

namespace Sampan.Sagas.Tests.Running;

/// <summary>
/// A saga runs under faults, and is restored from any of its earlier records while its services keep their data. In the
/// end, all its steps have an effect or none has, so the sum of all money is unchanged.
/// </summary>
public sealed class RestoreTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task A_restored_saga_never_contradicts_its_services(int seed)
    {
        var ends = new List<(SagaState? Before, SagaState After)>();
        for (var round = 0; round < 200; round++)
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
        private readonly SteppedTime _time = new();
        private readonly Dictionary<string, string> _inbox = new(StringComparer.Ordinal);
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
        public List<SagaRecord> Backups { get; } = [];

        public List<string> Story { get; } = [];

        public bool HasEffect(SagaStepRecord step) => _inbox.GetValueOrDefault(step.Name) is "done";

        public string? FindObstacle(SagaRecord record) => null;

        public Task<CallOutcome> CallAsync(SagaEntry saga, SagaPosition at, CancellationToken stop)
        {
            MaybeSaveBackup(saga.Record);
            var step = saga.Record.Steps[at.Step];
            var result = Random.Chance(1, 4) ? CallResult.Unreached : Execute(step, at.State == SagaState.Undoing);
            result = result != CallResult.Unreached && Random.Chance(1, 8) ? CallResult.Unknown : result;
            Story.Add($"{at.State} {step.Name}: {result}");
            return Task.FromResult(new CallOutcome(result, "no"));
        }

        /// <summary>Runs the saga until it ends or, except the last time, until the cluster is lost.</summary>
        public async Task<SagaState?> RunAsync(SagaRecord? backup, bool isLast = false)
        {
            await using var world = new SagaWorld(_time);
            world.Add(this, timeLimitSeconds: 4);
            _restores++;
            if (backup is null)
            {
                await world.StartAsync(Steps);
            }
            else
            {
                Story.Add($"restore {backup.Call}");
                world.Cluster.Restored = $"{_restores}";
                await world.Store.TryWriteAsync(FoundSaga.Absent("1"), backup, default);
                await world.RestoreAsync($"{_restores}");
                await RequestAsync(world, SagaAction.Retry);
            }

            var record = await world.ReadAsync();
            for (var i = isLast ? 1000 : Random.NextBelow(12); i > 0 && !record.HasEnded; i--)
            {
                MaybeSaveBackup(record);
                await ActAsync(world, record);
                await world.PassAsync(60);
                record = await world.ReadAsync();
            }

            MaybeSaveBackup(record);
            return record.HasEnded ? record.State : null;
        }

        private void MaybeSaveBackup(SagaRecord record)
        {
            if (_restores == 1 && !record.HasEnded)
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
        private async Task ActAsync(SagaWorld world, SagaRecord record)
        {
            if (record is { Behind: true, Unverified: false, Error: not null, Step.Check: true })
            {
                await RequestAsync(world, HasEffect(Steps[^1]) ? SagaAction.Resolve : SagaAction.Undo);
            }
            else if (record.WaitingFor is { } step && Random.Chance(1, 2))
            {
                var refusal = Random.Chance(1, 4) ? "no" : null;
                Story.Add($"signal {refusal}");
                await world.SignalAsync(step, refusal);
            }
        }

        private async Task RequestAsync(SagaWorld world, SagaAction action)
        {
            Story.Add($"{action}");
            await world.RequestAsync(action);
            await world.PassAsync(0);
        }
    }
}
