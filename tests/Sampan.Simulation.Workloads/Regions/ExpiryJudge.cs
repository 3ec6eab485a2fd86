using Sampan.Base;
using Sampan.MultiRaft.Abstractions;
using Sampan.Simulation.Checks;

namespace Sampan.Simulation.Regions;

/// <summary>
/// Checks that an expired key never returns, although it moves between regions with different times, and that a key
/// whose time to live was removed stays (I-101).
/// </summary>
internal sealed class ExpiryJudge(KeyValueStore store, RegionChecker checker, Prng prng)
{
    private const int KeysMax = 40;

    private readonly List<string> _expiring = [], _expired = [], _lasting = [];
    private int _last;

    /// <summary>Writes another key, or reads all of them.</summary>
    public async Task ActAsync()
    {
        if (_last < KeysMax && _expiring.Count < 2 && prng.Chance(1, 2))
        {
            var (key, lasts) = ($"f-{++_last}", _lasting.Count < 2 && prng.Chance(1, 3));
            await store.PutAsync(key, "1", TimeSpan.FromMilliseconds(1 + prng.NextBelow(100))).ConfigureAwait(false);
            if (lasts)
            {
                await store.PutAsync(key, "2").ConfigureAwait(false);
            }

            (lasts ? _lasting : _expiring).Add(key);
            return;
        }

        var found = await store.ScanKeysAsync("f-", ReadConsistency.PageByPage).Select(key => key.ToString())
            .ToListAsync().ConfigureAwait(false);
        if ((_expired.Find(found.Contains) ?? _lasting.Find(key => !found.Contains(key))) is { } wrong)
        {
            throw new SimulationFailedException($"the key {wrong} has returned, or expired without a reason (I-101)");
        }

        _expired.AddRange(_expiring.Where(key => !found.Contains(key)));
        checker.Expiries += _expiring.RemoveAll(_expired.Contains);
    }
}
