using System.Text.Json;
using Sampan.Base;
using Sampan.Plan;
using Sampan.Records;
using Sampan.Running;
using Sampan.Simulation.Checks;

namespace Sampan.Simulation.Sagas;

/// <summary>
/// An operator who saves backups of the sagas, restores them while the services keep their data, and then does what the
/// alarms say.
/// </summary>
/// <remarks>
/// A restore replaces the keys in the running cluster, so that it meets the faults of the stores. Like a real restore,
/// it takes longer than a call to a service can be delayed. Sagas do not depend on each other, so each one returns to a
/// backup of its own. One restore thus tests as much as many real ones.
/// </remarks>
internal sealed class SagaRestores(
    ProgramCluster cluster, ProgramClock clock, SimulatedServices services, SagaChecker checker, Prng prng)
{
    private const int SagasMin = 10;
    private const int KeysPerWrite = 8;

    // For each ID, the record and the signals in each backup. Results are left out, as if they had expired.
    private readonly SortedDictionary<string, List<EtcdKeyValue[]>> _backups = new(StringComparer.Ordinal);
    private int _remaining = prng.NextBelow(3);
    private int _writes;
    private long _revision;

    /// <summary>Whether the cluster counts as lost. No program runs during that time.</summary>
    public bool IsRestoring { get; private set; }

    private static SagaKeys Keys => SagaChecker.Keys;

    /// <summary>Works until all sagas have ended.</summary>
    public async Task RunAsync()
    {
        while (!services.AreRepaired || checker.Open.Count > 0)
        {
            await PauseAsync().ConfigureAwait(false);
            try
            {
                await ActAsync().ConfigureAwait(false);
            }
            catch (EtcdException)
            {
                // The cluster does not answer.
            }
        }
    }

    private static bool IsBelow(string prefix, EtcdKeyValue key) =>
        key.Key.StartsWith(prefix, StringComparison.Ordinal);

    private static string IdOf(EtcdKeyValue record) => record.Key[Keys.Open.Length..];

    private Task PauseAsync() =>
        Task.Delay(TimeSpan.FromMilliseconds(1 + prng.NextBelow(60)), clock, CancellationToken.None);

    private async Task ActAsync()
    {
        var read = await cluster.ReadAsync(EtcdRange.Prefix(SagaKeys.SagasOf(Keys.Root)), CancellationToken.None)
            .ConfigureAwait(false);
        var keys = read.All.Values.OrderBy(key => key.Key, StringComparer.Ordinal).ToList();
        var open = keys.FindAll(key => IsBelow(Keys.Open, key));
        await Task.WhenAll(open.Select(FollowAlarmAsync)).ConfigureAwait(false);
        if (_remaining == 0 || services.AreRepaired)
        {
            return;
        }

        foreach (var record in open)
        {
            var id = IdOf(record);
            _backups.TryAdd(id, []);
            _backups[id].Add([record, .. keys.Where(key => IsBelow(Keys.SignalOf(id, string.Empty), key))]);
        }

        if (_backups.Count >= SagasMin && prng.Chance(1, 8))
        {
            _remaining--;
            await RestoreAsync().ConfigureAwait(false);
        }
    }

    private async Task RestoreAsync()
    {
        IsRestoring = true;
        while (!services.AreIdle)
        {
            await PauseAsync().ConfigureAwait(false);
        }

        await WriteAsync(new EtcdTransaction()
            .Delete(EtcdRange.Prefix(SagaKeys.SagasOf(Keys.Root)))
            .Delete(EtcdRange.Prefix($"{SagaChecker.Alarms.Items}sagas.{Keys.Name}."))).ConfigureAwait(false);
        foreach (var backups in _backups.Values)
        {
            // Later backups belong to a history that this restore discards.
            var kept = 1 + prng.NextBelow(backups.Count);
            backups.RemoveRange(kept, backups.Count - kept);
        }

        // Simulated stores refuse large commands.
        foreach (var keys in _backups.Values.SelectMany(backups => backups[^1]).Chunk(KeysPerWrite))
        {
            await WriteAsync(keys.Aggregate(new EtcdTransaction(), (all, key) => all.Put(key.Key, key.Text)))
                .ConfigureAwait(false);
        }

        IsRestoring = false;
    }

    // The comparison makes retries and late copies of the write harmless.
    private async Task WriteAsync(EtcdTransaction transaction)
    {
        var before = _revision;
        transaction.Put(Keys.Restored, $"{++_writes}", before);
        while (_revision == before)
        {
            try
            {
                var result = await cluster.WriteAsync(transaction, CancellationToken.None).ConfigureAwait(false);
                _revision = result.Found.Find(Keys.Restored)?.ModRevision ?? result.Revision;
            }
            catch (EtcdException)
            {
                await PauseAsync().ConfigureAwait(false);
            }
        }
    }

    private async Task FollowAlarmAsync(EtcdKeyValue key)
    {
        if (SagaJson.ParseOpen(key) is { } record && Decide(record) is { } request)
        {
            // People approve again without knowing what has happened after the backup.
            if (record is { Error: SagaAlarms.RestoredText, WaitingFor: { } step } && prng.Chance(1, 2))
            {
                await new SignalSender(cluster, Keys).SendAsync(IdOf(key), step, new(), CancellationToken.None)
                    .ConfigureAwait(false);
            }

            var value = JsonSerializer.Serialize(request with { Call = record.Call }, SagaJson.Readable.SagaRequest);
            var transaction = new EtcdTransaction().Require(key.Key, key.ModRevision)
                .Put($"{Keys.Requests}{IdOf(key)}", value, revision: 0);
            await cluster.WriteAsync(transaction, CancellationToken.None).ConfigureAwait(false);
        }
    }

    // The operator looks at the data of the services only if an alarm asks for that.
    private SagaRequest? Decide(SagaRecord record) => record switch
    {
        { Error: null } => null,
        { Error: SagaAlarms.RestoredText } => new() { Action = SagaAction.Retry },
        _ when SagaOwner.IsRestored(record, checker.Restored) => null,
        _ when RestoredPlan.FindDoubt(record, record.At) is not null => checker.Find(record).Told == SagaState.Undone
            ? new() { Action = SagaAction.Undo, NoEffect = true }
            : new() { Action = SagaAction.Retry },
        { Behind: true, Unverified: false } when record.Steps[record.Position].Check =>
            new() { Action = checker.Find(record).HasPassedPivot() ? SagaAction.Resolve : SagaAction.Undo },
        _ => null,
    };
}
