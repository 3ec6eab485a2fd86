using System.Globalization;
using Sampan.Base;
using Sampan.Linearizability;
using Sampan.Linearizability.Models;
using Sampan.Linearizability.Transactions;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Simulation.Regions;

/// <summary>A program with a client of the key-value store. Its requests at one time share a batch.</summary>
internal sealed class RegionUser(KeyValueStore store, RegionHistory history, Prng prng)
{
    // A chunk with all lists must fit into an entry.
    private const int ElementsMax = 40;

    private readonly int _number = history.NextProcess();

    private int _last;

    // The most elements that this client has seen in a list.
    private int _longest;

    /// <summary>Sends a request, and records its answer.</summary>
    public Task ActAsync()
    {
        var key = ClientKeys.Registers[prng.NextBelow(ClientKeys.Registers.Count)];
        var other = ClientKeys.Registers[prng.NextBelow(ClientKeys.Registers.Count)];
        return prng.NextBelow(14) switch
        {
            0 or 1 => ReadAsync(key),
            2 or 3 => PutAsync(key),
            4 => SwapAsync(key),
            5 => DeleteAsync(key),
            6 => ScanAsync(),
            7 => CountAsync(),
            8 => ReadListAsync(ClientKeys.Lists[prng.NextBelow(ClientKeys.Lists.Count)]),
            9 => Task.WhenAll(PutAsync(key), CountAsync(), DeleteAsync(other), CountAsync()),
            10 => Task.WhenAll(PutAsync(key), PutAsync(other), ReadAsync(key), SwapAsync(other)),
            _ => AppendAsync(),
        };
    }

    /// <summary>Reads everything, so that a lost write is noticed. Returns whether all reads succeeded.</summary>
    public async Task ReadAllAsync()
    {
        foreach (var key in ClientKeys.Registers)
        {
            await ReadAsync(key).ConfigureAwait(false);
        }

        foreach (var key in ClientKeys.Lists)
        {
            await ReadListAsync(key).ConfigureAwait(false);
        }

        var counter = await store.GetAsync(ClientKeys.Counter).ConfigureAwait(false);
        history.CheckCounter(
            counter is { } found ? long.Parse(found.Value.ToString(), CultureInfo.InvariantCulture) : 0);
    }

    // Returns whether the request succeeded; null if it may have taken effect.
    private static async Task<bool?> TryAsync<TResult>(ValueTask<TResult> request, Action<TResult> succeeded)
    {
        try
        {
            succeeded(await request.ConfigureAwait(false));
            return true;
        }
        catch (RaftException exception)
        {
            return exception.Outcome == RequestOutcome.NotApplied ? false : null;
        }
    }

    private string NextValue() => $"{_number}.{++_last}";

    private async Task ReadAsync(string key)
    {
        var call = history.Registers.Invoke(_number, RegisterInput.Read<string>(key));
        if (await TryAsync(store.GetAsync(key), found => Saw(call, found?.Value.ToString())).ConfigureAwait(false)
            != true)
        {
            history.Registers.Fail(call);
        }
    }

    private void Saw(OperationId call, string? value) =>
        history.Registers.Complete(call, new RegisterOutput<string> { Value = value });

    private async Task PutAsync(string key)
    {
        var value = NextValue();
        var call = history.Registers.Invoke(_number, RegisterInput.Write(value, key));
        var isDone = await TryAsync(store.PutAsync(key, value), _ => history.Registers.Complete(call, default))
            .ConfigureAwait(false);
        FailUnless(isDone, call);
    }

    private async Task DeleteAsync(string key)
    {
        var call = history.Registers.Invoke(
            _number, new RegisterInput<string> { Action = RegisterAction.Write, Key = key });
        var isDone = await TryAsync(store.DeleteAsync(key), _ => history.Registers.Complete(call, default))
            .ConfigureAwait(false);
        FailUnless(isDone, call);
    }

    // Replaces the value that it has just read, which others may have changed.
    private async Task SwapAsync(string key)
    {
        KeyValue? before = null;
        if (await TryAsync(store.GetAsync(key), found => before = found).ConfigureAwait(false) != true
            || before is not { } known)
        {
            return;
        }

        var value = NextValue();
        var call = history.Registers.Invoke(
            _number, RegisterInput.CompareAndSwap(known.Value.ToString(), value, key));
        var write = prng.Chance(1, 2)
            ? KeyWrite.Put(key, value).IfValue(known.Value)
            : KeyWrite.Put(key, value).IfRevision(known.Revision);
        var isDone = await TryAsync(
            store.WriteAsync(write),
            result => history.Registers.Complete(call, new RegisterOutput<string> { IsSwapped = result.Succeeded }))
            .ConfigureAwait(false);
        FailUnless(isDone, call);
    }

    private void FailUnless(bool? isDone, OperationId call)
    {
        if (isDone == false)
        {
            history.Registers.Fail(call);
        }
    }

    // A page is a read of all keys in it, and of the absent ones.
    private async Task ScanAsync()
    {
        var (from, to) = (ClientKeys.All[prng.NextBelow(ClientKeys.All.Count)], "m");
        var calls = ClientKeys.Registers.Where(key => string.CompareOrdinal(key, from) >= 0)
            .ToDictionary(
                key => key,
                key => history.Registers.Invoke(_number, RegisterInput.Read<string>(key)),
                StringComparer.Ordinal);
        var found = new Dictionary<string, string>(StringComparer.Ordinal);
        var isDone = await TryAsync(ReadRangeAsync(from, to, found), _ => { }).ConfigureAwait(false);
        foreach (var key in ClientKeys.Registers.Where(calls.ContainsKey))
        {
            if (isDone == true)
            {
                Saw(calls[key], found.GetValueOrDefault(key));
            }
            else
            {
                history.Registers.Fail(calls[key]);
            }
        }
    }

    private async ValueTask<int> ReadRangeAsync(string from, string to, Dictionary<string, string> found)
    {
        var last = string.Empty;
        var scan = store.ScanAsync(from, to, ReadConsistency.PageByPage);
        await foreach (var (key, value, _) in scan.ConfigureAwait(false))
        {
            var name = key.ToString();
            if (string.CompareOrdinal(last, name) >= 0)
            {
                throw new SimulationFailedException($"a scan returned {name} after {last}");
            }

            found.Add(last = name, value.ToString());
        }

        return found.Count;
    }

    private async Task CountAsync()
    {
        if (await TryAsync(store.AddAsync(ClientKeys.Counter, 1), history.Counted).ConfigureAwait(false) is null)
        {
            history.MayHaveCounted();
        }
    }

    private async Task ReadListAsync(string key)
    {
        var call = history.Lists.Invoke(_number, new Transaction(HistoryStep.ReadList(key, elements: null)));
        if (await TryAsync(
            store.GetAsync(key),
            found => history.Lists.Complete(call, new Transaction(HistoryStep.ReadList(key, Elements(found)))))
            .ConfigureAwait(false) != true)
        {
            history.Lists.Fail(call);
        }
    }

    // Appends to two neighbors as a whole, or twice to the same one. Fails if a region ends between them.
    private async Task AppendAsync()
    {
        if (_longest >= ElementsMax)
        {
            return;
        }

        var first = prng.NextBelow(ClientKeys.Lists.Count);
        string[] keys = [ClientKeys.Lists[first], ClientKeys.Lists[Math.Min(first + 1, ClientKeys.Lists.Count - 1)]];
        var elements = keys.Select(_ => (((long)_number) << 20) + ++_last).ToArray();
        var steps = keys.SelectMany((key, i) => new[]
        {
            HistoryStep.ReadList(key, elements: null), HistoryStep.Append(key, elements[i]),
        });
        var call = history.Lists.Invoke(_number, new Transaction(steps));
        var isDone = await TryAsync(
            store.WriteAsync([.. keys.Select(
                (key, i) => KeyWrite.Append(key, $"{elements[i]};").ReturnPrevious())]),
            result => history.Lists.Complete(call, new Transaction(keys.SelectMany((key, i) => new[]
            {
                HistoryStep.ReadList(key, Elements(result.Previous[i])), HistoryStep.Append(key, elements[i]),
            })))).ConfigureAwait(false);
        if (isDone == false)
        {
            history.Lists.Fail(call);
        }
    }

    private long[] Elements(KeyValue? found)
    {
        var elements = (found?.Value.ToString() ?? string.Empty).Split(';', StringSplitOptions.RemoveEmptyEntries);
        _longest = Math.Max(_longest, elements.Length);
        return Array.ConvertAll(elements, element => long.Parse(element, CultureInfo.InvariantCulture));
    }
}
