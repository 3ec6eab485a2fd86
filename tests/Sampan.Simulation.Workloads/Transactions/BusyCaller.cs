using Sampan.Base;
using Sampan.MultiRaft.Abstractions;
using Sampan.Regions.Protocol;

namespace Sampan.Simulation.Transactions;

/// <summary>An application that changes and reads the <see cref="BusyKeys"/> with several calls at once.</summary>
internal sealed class BusyCaller(KeyValueStore store, BusyKeys keys, TimeProvider time, Prng prng)
{
    // The numbers stay so close to their bounds that many outcomes depend on the order.
    private const int Bound = 12;

    // Writes that never conflict overlap most.
    private readonly bool _onlyAdds = prng.Chance(1, 2);

    /// <summary>Makes some calls. A call that fails has nothing to check.</summary>
    public Task ActAsync() => Task.WhenAll(Enumerable.Range(0, prng.NextBetween(4, 12)).Select(async _ =>
    {
        await Task.Delay(TimeSpan.FromMilliseconds(prng.NextBelow(20)), time).ConfigureAwait(false);
        try
        {
            await (prng.Chance(1, 3) ? ReadAsync(BusyKeys.All[prng.NextBelow(BusyKeys.All.Count)]) : WriteAsync())
                .ConfigureAwait(false);
        }
        catch (RaftException)
        {
            // The regions' own results show whether a write has taken effect.
        }
    }));

    private static FoundKey FoundOf(KeyValue one) => new(one.Key.Memory, (ulong)one.Revision, one.Value.Memory);

    private async Task ReadAsync(string key)
    {
        var check = keys.BeginRead("a read", [key]);
        List<KeyValue?> found = prng.Chance(2, 3)
            ? [await store.GetAsync(key).ConfigureAwait(false)]
            : [.. await store.ScanAsync(key, ReadConsistency.PageByPage).ToListAsync().ConfigureAwait(false)];
        check(found.OfType<KeyValue>().Select(FoundOf));
    }

    private async Task WriteAsync()
    {
        var chosen = BusyKeys.All.OrderBy(_ => prng.Next()).Take(prng.NextBetween(1, 6)).ToArray();
        var writes = Array.ConvertAll(chosen, Draw);
        string[] read = [.. chosen.Where((_, i) => writes[i].Operation.ReturnsPrevious)];
        if (prng.Chance(1, 3))
        {
            writes = [.. writes, .. chosen.Select(Draw).Where(write => !write.Operation.ReturnsPrevious)];
        }

        var check = keys.BeginRead("a write", read);
        if (await store.WriteAsync(writes).ConfigureAwait(false) is { Succeeded: true } result)
        {
            check(result.Previous.OfType<KeyValue>().Select(FoundOf));
        }
    }

    private KeyWrite Draw(string key)
    {
        var amount = prng.NextBetween(-6, 6);
        var addition = KeyWrite.Add(key, amount);
        return (_onlyAdds ? 10 : prng.NextBelow(40)) switch
        {
            0 => KeyWrite.Delete(key),
            1 => KeyWrite.Put(key, $"{amount}"),
            2 => addition.ReturnPrevious(),
            3 => KeyWrite.Check(key).IfAtLeast(amount).ReturnPrevious(),
            < 7 => addition.IfPresent(),
            < 12 => addition,
            < 14 => KeyWrite.Check(key).IfAtMost(amount),
            < 18 => addition.IfAtLeast(prng.NextBetween(-Bound, Bound / 2)),
            _ => amount < 0 ? addition.IfAtLeast(-Bound - amount) : addition.IfAtMost(Bound - amount),
        };
    }
}
