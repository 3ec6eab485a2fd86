using System.Globalization;
using Sampan.Base;
using Sampan.MultiRaft.Abstractions;
using Sampan.Regions.Backups;
using Sampan.Regions.Machine.Backups;
using Sampan.Regions.Protocol;
using Sampan.Routing;
using Sampan.Simulation.Checks;

namespace Sampan.Simulation.Regions;

/// <summary>
/// Increments the first key, then the last key, then a number outside of the regions, which stands for etcd's group. In
/// each backup, the three must differ as only this order allows (I-100).
/// </summary>
internal sealed class BackupJudge(
    IRegionDirectory directory, RegionChecker checker, TimeSpan requestTimeout, TimeProvider time, Prng prng)
{
    private const string First = "A", Last = "z";

    private readonly KeyValueStore _store = new(directory, requestTimeout, time);
    private int _outside;

    /// <summary>Increments all three. After a failure, the next call repeats the same conditional writes.</summary>
    public async Task IncrementAsync()
    {
        foreach (var key in (string[])[First, Last])
        {
            var put = KeyWrite.Put(key, $"{_outside + 1}");
            await _store.WriteAsync(_outside == 0 ? put.IfAbsent() : put.IfValue($"{_outside}")).ConfigureAwait(false);
        }

        _outside++;
    }

    /// <summary>Makes a backup, and checks it. Some pause or crash while writes wait.</summary>
    /// <param name="check">A further check of its keys.</param>
    public async Task SaveAsync(Action<List<FoundKey>>? check = null)
    {
        var regions = new FrozenRegions(directory, prng.Next(), requestTimeout, time);
        var (outside, crashes) = (0, prng.Chance(1, 30));
        try
        {
            if (await regions.TryFreezeAsync(FreezeOutsideAsync, CancellationToken.None).ConfigureAwait(false))
            {
                var keys = await CheckAsync(regions, outside).ConfigureAwait(false);
                check?.Invoke(keys);
            }
        }
        finally
        {
            await (crashes ? Task.CompletedTask : regions.NotifyAsync(BackupStep.Release)).ConfigureAwait(false);
        }

        async Task FreezeOutsideAsync()
        {
            // Only the three numbers need a pause to differ.
            var longest = check is not null ? 1 : prng.Chance(1, 5) ? 1_500 : 100;
            var pause = TimeSpan.FromMilliseconds(1 + prng.NextBelow(longest));
            await Task.Delay(pause, time).ConfigureAwait(false);
            outside = crashes
                ? throw new RaftException(RaftErrorCode.Stopped, RequestOutcome.NotApplied, "the store has crashed")
                : _outside;
        }
    }

    private async Task<List<FoundKey>> CheckAsync(FrozenRegions regions, int outside)
    {
        var keys = new List<FoundKey>();
        foreach (var (region, _) in regions.List())
        {
            await regions.ReadAsync(region, AddAsync, CancellationToken.None).ConfigureAwait(false);
        }

        var (first, last) = (NumberOf(First), NumberOf(Last));
        if (first < last || last < outside || outside < first - 1)
        {
            throw new SimulationFailedException($"a backup has the numbers {first}, {last} and {outside} (I-100)");
        }

        checker.Backups++;
        return keys;

        Task AddAsync(RegionResult page)
        {
            keys.AddRange(page.Found);
            return Task.CompletedTask;
        }

        int NumberOf(Bytes key) => keys.Where(found => found.Key.Span.SequenceEqual(key.Span))
            .Select(found => int.Parse(found.Value.Span, CultureInfo.InvariantCulture)).SingleOrDefault();
    }
}
