using Sampan.Lives.Tests.Machines;
using Sampan.MultiRaft.Abstractions;

namespace Sampan.Lives.Tests.Embedded;

/// <summary>Writes to one group, and checks its journals against the answers.</summary>
internal sealed class Receipts(World world, ulong group)
{
    private readonly SortedDictionary<int, int> _acknowledged = [];
    private readonly HashSet<int> _refused = [];
    private int _lastNumber;
    private int _end;

    /// <summary>The length that all replicas had at their last comparison.</summary>
    public int Replicated { get; private set; }

    public async Task WriteAsync(SampanStore store)
    {
        var (number, first) = (++_lastNumber, _end);
        try
        {
            var position = await store.Group<Journal>(group).ProposeAsync(new Journal.Append(number));
            world.CheckThread();
            if (position < first || !_acknowledged.TryAdd(position, number))
            {
                world.Fail($"Two histories: store {store.Options.Store} has acknowledged position {position} of group "
                    + $"{group}, which had {_end} entries.");
            }

            _end = Math.Max(_end, position + 1);
        }
        catch (RaftException exception) when (exception.Outcome == RequestOutcome.NotApplied)
        {
            _refused.Add(number);
            throw;
        }
    }

    /// <summary>Reads a replica, which must have every acknowledged entry once, and no refused one.</summary>
    public async Task<int[]> ReadAsync(SampanStore store)
    {
        var expected = _acknowledged.ToArray();
        var entries = await store.Group<Journal>(group).ReadAsync(state => state.Entries.ToArray());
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
}
