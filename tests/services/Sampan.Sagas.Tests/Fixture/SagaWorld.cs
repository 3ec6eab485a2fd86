using System.Text;
using System.Text.Json;
using Grpc.Core;
using Microsoft.Extensions.Logging.Abstractions;
using Sampan.Persistence;
using Sampan.Plan;
using Sampan.Records;
using Sampan.Running;
using Sampan.Testing;

namespace Sampan.Sagas.Tests.Fixture;

/// <summary>
/// Instances with the saga <c>transfer</c>, their store in memory, and a clock that only the test moves.
/// </summary>
internal sealed class SagaWorld : ISagaStorage, IAsyncDisposable
{
    private readonly MemorySagaStorage _keys;
    private readonly List<SagaHost> _hosts = [];
    private int _requests;

    public SagaWorld(SteppedTime? time = null)
    {
        Time = time ?? new SteppedTime();
        _keys = new MemorySagaStorage(Time);
        Store = new SagaStore(new SagaKeys("/sampan", "transfer"), this, warnings: null);
    }

    public SteppedTime Time { get; }

    public MemoryCluster Cluster { get; } = new();

    /// <summary>The records, as an operator uses them.</summary>
    public SagaStore Store { get; }

    /// <summary>Whether a write gets no answer; it can take effect nevertheless.</summary>
    public Func<(bool IsLost, bool HasEffect)> Fault { get; set; } = () => default;

    /// <summary>How many requests the store has got.</summary>
    public int Requests => Volatile.Read(ref _requests);

    /// <summary>Starts an instance. The first one starts the sagas.</summary>
    public SagaHost Add(ISagaCalls calls, int timeLimitSeconds = 60)
    {
        var environment = new SagaEnvironment("/sampan", this, Cluster, Time);
        var context = new SagaContext("transfer", environment, calls, TimeSpan.FromDays(30), NullLogger.Instance)
        {
            TimeLimit = TimeSpan.FromSeconds(timeLimitSeconds),
        };
        var host = new SagaHost(context);
        host.StartWithoutLoops();
        host.Due.Note([KeySpan.Prefix(Store.Keys.Buckets)]);
        _hosts.Add(host);
        return host;
    }

    /// <summary>Stops the first instance, and cancels its calls.</summary>
    public async Task RemoveAsync()
    {
        await _hosts[0].DisposeAsync();
        _hosts.RemoveAt(0);
    }

    public async Task StartAsync(
        IReadOnlyList<SagaStepRecord> steps, string id = "1", bool isOfOutbox = false, string input = "30")
    {
        var record = SagaStarter.Describe(steps, JsonElement.Parse(input), tenant: null, Time);
        await new SagaStarter(_hosts[0]).StartAsync(record, id, isOfOutbox, default);
        await PassAsync(TimeSpan.Zero);
    }

    public Task PassAsync(int seconds) => PassAsync(TimeSpan.FromSeconds(seconds));

    /// <summary>Lets time pass, and returns when the instances have done all that they can until then.</summary>
    public async Task PassAsync(TimeSpan duration)
    {
        var end = Time.GetUtcNow() + duration;
        while (await SettleAsync() is { } next && next <= end)
        {
            Time.Advance(next - Time.GetUtcNow());
        }

        Time.Advance(end > Time.GetUtcNow() ? end - Time.GetUtcNow() : TimeSpan.Zero);
    }

    public async Task<SagaRecord> ReadAsync(string id = "1") =>
        Assert.IsType<SagaRecord>((await Store.ReadAsync(id, default)).Record);

    /// <summary>Returns the texts of the alarms by <c>ALARM/ID</c>.</summary>
    public async Task<Dictionary<string, string>> ReadAlarmsAsync()
    {
        var alarms = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var key in await _keys.ScanAsync(KeySpan.Prefix(Store.Keys.Alarms), 1000, isBack: false, default))
        {
            var stored = await _keys.ReadAsync(key, default);
            alarms[key[Store.Keys.Alarms.Length..]] = Encoding.UTF8.GetString(stored.GetValueOrDefault().Value.Span);
        }

        return alarms;
    }

    /// <summary>Writes the request of an operator. The test then lets time pass.</summary>
    public Task RequestAsync(SagaAction action, string? call = null, bool noEffect = false)
    {
        var request =
            new SagaRequest { Action = action, NoEffect = noEffect, By = "ann", Reason = "asked", Call = call };
        return ChangeAsync(record => (ChangeRules.Request(Assert.IsType<SagaRecord>(record), request), true));
    }

    public async Task<SignalOutcome> SignalAsync(string step, string? refusal = null)
    {
        var signal = new SagaSignal { Refusal = refusal };
        var outcome = await ChangeAsync(record => ChangeRules.Signal(record, step, signal, Time.GetUtcNow()));
        await PassAsync(TimeSpan.Zero);
        return outcome;
    }

    public async Task<T> ChangeAsync<T>(Func<SagaRecord?, (SagaRecord?, T)> decide) =>
        await Store.ChangeAsync(await Store.ReadAsync("1", default), decide, default);

    public async Task RestoreAsync(string mark)
    {
        Cluster.Restored = mark;
        await RestoredSagas.EnsurePausedAsync(Store, mark, default);
    }

    public async ValueTask DisposeAsync()
    {
        while (_hosts.Count > 0)
        {
            await RemoveAsync();
        }
    }

    Task<StoredKey?> ISagaStorage.ReadAsync(string key, CancellationToken stop) => Count(_keys.ReadAsync(key, stop));

    Task<IReadOnlyList<string>> ISagaStorage.ScanAsync(KeySpan keys, int count, bool isBack, CancellationToken stop) =>
        Count(_keys.ScanAsync(keys, count, isBack, stop));

    Task<long> ISagaStorage.CountAsync(KeySpan keys, CancellationToken stop) => Count(_keys.CountAsync(keys, stop));

    IAsyncEnumerable<IReadOnlyList<KeySpan>> ISagaStorage.WatchAsync(string prefix, CancellationToken stop) =>
        _keys.WatchAsync(prefix, stop);

    // Each instance learns of a write at once, as it does from its watch.
    async Task<ulong?> ISagaStorage.WriteAsync(IReadOnlyList<KeyOperation> operations, CancellationToken stop)
    {
        var (isLost, hasEffect) = Fault();
        var revision = isLost && !hasEffect ? null : await Count(_keys.WriteAsync(operations, stop));
        foreach (var host in revision is null ? [] : _hosts.ToList())
        {
            host.Due.Note([.. operations.Select(operation => KeySpan.Of(operation.Key))]);
        }

        return isLost ? throw new EtcdException("no answer", StatusCode.Unavailable) : revision;
    }

    private T Count<T>(T result)
    {
        Interlocked.Increment(ref _requests);
        return result;
    }

    // Returns when something is due next.
    private async Task<DateTimeOffset?> SettleAsync()
    {
        while (true)
        {
            var times = new List<DateTimeOffset?>();
            foreach (var host in _hosts)
            {
                times.Add(await Time.WaitAsync(host.Running.Owners.WhenIdleAsync()));
            }

            if (_hosts.Find(host => host.Due.FindNext() <= Time.GetUtcNow()) is not { } due)
            {
                return times.Concat(_hosts.Select(host => host.Due.FindNext())).Min();
            }

            due.Due.Begin(default);
            await due.Due.Reads.WhenIdleAsync();
        }
    }
}
