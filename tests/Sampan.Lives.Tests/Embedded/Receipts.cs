using Sampan.Lives.Tests.Machines;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Lives.Tests.Embedded;

/// <summary>Writes to one group, and checks its journals against the answers.</summary>
internal sealed class Receipts(World world, ulong group, IJournals journals)
{
    private const int BurstSteps = 4;

    // For each process, the positions of its acknowledged commands in the order of their calls.
    private readonly Dictionary<SampanStore, SortedList<int, int>> _bySender = [];
    private readonly SortedDictionary<int, int> _acknowledged = [];
    private readonly HashSet<int> _refused = [];
    private int _lastNumber;
    private int _repeated;
    private int _end;

    /// <summary>The length that all replicas had at their last comparison.</summary>
    public int Replicated { get; private set; }

    public Task WriteAsync(SampanStore store) => WriteAsync(store, ++_lastNumber, CancellationToken.None);

    /// <summary>Proposes commands without awaiting them, so that several runs are in flight.</summary>
    public async Task WriteBurstAsync(SampanStore store)
    {
        var writes = new List<Task>();
        for (var i = 0; i < BurstSteps; i++)
        {
            writes.AddRange([WriteAsync(store), WriteAsync(store)]);
            await Task.Delay(world.UpTo(world.Choose([0.002, 0.05])), store.Time);
        }

        await Task.WhenAll(writes);
    }

    /// <summary>Follows the manual after an unknown outcome: what the next read lacks will never be applied.</summary>
    public async Task WriteAndSettleAsync(SampanStore store)
    {
        var number = ++_lastNumber;
        using var patience = new CancellationTokenSource(world.UpTo(world.Choose([0.005, 60])), store.Time);
        var failure = await Record.ExceptionAsync(() => WriteAsync(store, number, patience.Token));
        if (failure is not (OperationCanceledException or RaftException { Outcome: RequestOutcome.Unknown }))
        {
            return;
        }

        if (!await journals.ReadAsync(store, group, state => state.Entries.Contains(number)))
        {
            _refused.Add(number);
        }
    }

    /// <summary>
    /// Sends a command with an ID, which any store sends again in a later call, whatever the outcome.
    /// </summary>
    public async Task WriteWithIdAsync(SampanStore store)
    {
        _repeated = world.Random.Chance(1, 3) || _repeated == 0 ? ++_lastNumber : _repeated;
        var number = _repeated;
        var id = new CommandId($"payment-{number}", TimeSpan.FromDays(1));
        var position = await journals.AppendAsync(store, group, number, id);
        if (!_acknowledged.TryAdd(position, number) && _acknowledged[position] != number)
        {
            world.Fail($"Two histories: the ID of {number} has the result {position} in group {group}.");
        }

        _end = Math.Max(_end, position + 1);
    }

    /// <summary>Reads a replica, which must have every acknowledged entry once, and no refused one.</summary>
    public async Task<int[]> ReadAsync(SampanStore store)
    {
        var expected = _acknowledged.ToArray();
        var entries = await journals.ReadAsync(store, group, state => state.Entries.ToArray());
        if (Array.Exists(expected, one => entries.ElementAtOrDefault(one.Key) != one.Value)
            || entries.Except(_refused).Count() != entries.Length)
        {
            world.Fail($"Store {store.Options.Store} has wrong entries in group {group}: {string.Join(' ', entries)}");
        }

        return entries;
    }

    public void Compare(IReadOnlyList<int[]> replicas)
    {
        Replicated = replicas.Min(entries => entries.Length);
        Assert.All(replicas, entries => Assert.Equal(replicas[0][..Replicated], entries[..Replicated]));
    }

    /// <summary>Accepts the loss of the latest entries, as an operator does in a recovery or a restore.</summary>
    public void GiveUpLatest()
    {
        _acknowledged.Keys.Where(position => position >= Replicated).ToList().ForEach(one => _acknowledged.Remove(one));
        _end = Replicated;
    }

    private async Task WriteAsync(SampanStore store, int number, CancellationToken cancellation)
    {
        var first = _end;
        try
        {
            var position = await journals.AppendAsync(store, group, number, cancellation);
            world.CheckThread();
            if (position < first || !_acknowledged.TryAdd(position, number))
            {
                world.Fail($"Two histories: store {store.Options.Store} has acknowledged position {position} of group "
                    + $"{group}, which had {_end} entries.");
            }

            _end = Math.Max(_end, position + 1);
            CheckOrder(store, number, position);
        }
        catch (RaftException exception) when (exception.Outcome == RequestOutcome.NotApplied)
        {
            _refused.Add(number);
            throw;
        }
    }

    private void CheckOrder(SampanStore store, int number, int position)
    {
        var positions = _bySender.GetValueOrDefault(store) ?? (_bySender[store] = []);
        positions.Add(number, position);
        var call = positions.IndexOfKey(number);
        var followsEarlier = call == 0 || positions.Values[call - 1] < position;
        var precedesLater = call == positions.Count - 1 || positions.Values[call + 1] > position;
        if (!followsEarlier || !precedesLater)
        {
            world.Fail($"Command {number} of store {store.Options.Store} is out of order in group {group}.");
        }
    }
}
