using Sampan.Base;
using Sampan.MultiRaft.Abstractions;
using Sampan.Robustness.Tests.Regions;
using Sampan.TestClusters;

namespace Sampan.Robustness.Tests.Transactions;

/// <summary>Callers that repeat some work and sometimes crash, while regions are split and merged.</summary>
internal sealed class TransactionLoad : IAsyncDisposable
{
    private const int Callers = 8;

    // The keys of a crashed caller soon stop all others, so crashes must be rare.
    private const int CallsPerCrash = 300;

    private readonly MemberCluster _cluster;
    private readonly Func<KeyValueStore, Prng, Task> _work;
    private readonly RegionWriters _writers;
    private readonly RegionChanges _changes;
    private readonly CancellationTokenSource _end = new();
    private readonly Task[] _running;
    private int _answered;
    private int _failed;
    private int _crashes;

    /// <summary>Starts the callers.</summary>
    public TransactionLoad(MemberCluster cluster, Prng seeds, Func<KeyValueStore, Prng, Task> work)
    {
        (_cluster, _work) = (cluster, work);
        _writers = new RegionWriters(cluster, seeds.Next()) { Pause = TimeSpan.FromMilliseconds(30) };
        _changes = new RegionChanges(cluster, _writers, seeds.Next());
        _running =
        [
            _changes.RunAsync(_end.Token), CrashAsync(new Prng(seeds.Next())),
            .. Enumerable.Range(0, Callers).Select(_ => CallAsync(new Prng(seeds.Next()))),
        ];
    }

    /// <summary>Whether there were splits, merges and crashed callers.</summary>
    public bool HasAllFaults => _changes is { Splits: > 0, Merges: > 0 } && _crashes > 1;

    /// <summary>Returns the addresses of all members.</summary>
    public static string[] AddressesOf(MemberCluster cluster) =>
        [.. cluster.Members.Select(member => $"{member.Endpoint}")];

    /// <summary>Waits until more calls have been answered, and fails if a caller has found a violation.</summary>
    public async Task ProgressAsync(int calls)
    {
        var target = _answered + calls;
        await _cluster.UntilAsync(
            $"{calls} more calls", () => Task.FromResult(_answered >= target || _running.Any(one => one.IsFaulted)));
        _cluster.AssertNoCrash();
        await Task.WhenAll(_running.Where(one => one.IsFaulted));
    }

    /// <summary>Stops the callers, and checks the writes of single keys, and that all replicas are equal.</summary>
    public async Task StopAsync()
    {
        await _end.CancelAsync();
        await Task.WhenAll(_running);
        await _writers.CheckAsync();
    }

    /// <inheritdoc/>
    public override string ToString() => $"{_answered} answered and {_failed} failed calls, {_crashes} crashed "
        + $"callers, {_changes.Splits} splits, {_changes.Merges} merges";

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await Task.WhenAll(_running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _writers.Dispose();
        _end.Dispose();
    }

    private async Task CallAsync(Prng prng)
    {
        await using var own = new SampanClient(
            new SampanClientOptions { Addresses = [.. AddressesOf(_cluster)] });
        while (!_end.IsCancellationRequested)
        {
            // The callers of one client share commands, and those of different clients choose different homes.
            await TryAsync((prng.Chance(1, 2) ? own : _writers.Client).KeyValues(), prng);
        }
    }

    private async Task CrashAsync(Prng prng)
    {
        for (var due = 0; !_end.IsCancellationRequested;)
        {
            var step = _crashes % 2 == 0 ? CrashingCaller.AfterDecision : CrashingCaller.BeforeDecision;
            var crash = await CrashingCaller.RunAsync(AddressesOf(_cluster), step, store => TryAsync(store, prng));
            (_crashes, due) = crash is null ? (_crashes, _answered + 20) : (_crashes + 1, _answered + CallsPerCrash);
            await _cluster.UntilAsync("calls", () => Task.FromResult(_answered >= due || _end.IsCancellationRequested));
        }
    }

    private async Task TryAsync(KeyValueStore store, Prng prng)
    {
        try
        {
            await _work(store, prng);
            Interlocked.Increment(ref _answered);
        }
        catch (RaftException)
        {
            Interlocked.Increment(ref _failed);
        }
    }
}
