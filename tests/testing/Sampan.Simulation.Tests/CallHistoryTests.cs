using Sampan.Base;
using Sampan.Model;
using Sampan.Simulation.Checks;

namespace Sampan.Simulation.Tests;

/// <summary>Tests that answers that no order of the calls explains result in a page that shows the calls.</summary>
public sealed class CallHistoryTests
{
    private readonly CallHistory _history = new();

    [Fact]
    public void A_read_of_what_was_overwritten_is_found_and_drawn()
    {
        Write(1);
        Write(2);
        Assert.True(_history.Check());
        Assert.Empty(_history.DrawFailure());
        _history.Saw(_history.Reads(new StoreId(3), new GroupId(1), key: 0), 1);
        var failure = Assert.Throws<SimulationFailedException>(() => _history.Check());
        Assert.Contains("register 1/0", failure.Message, StringComparison.Ordinal);
        Assert.Contains("unplaced", failure.HistoryPage, StringComparison.Ordinal);
        Assert.Equal(failure.HistoryPage, _history.DrawFailure());
    }

    [Fact]
    public void The_order_of_values_agrees_with_the_search()
    {
        var accepted = 0;
        for (var seed = 1UL; seed <= 2_000; seed++)
        {
            var history = Draw(new Prng(seed));
            var hasOrder = history.HasOrderOfValues();
            Assert.True(hasOrder == (history.DrawFailure().Length == 0), $"seed {seed}");
            accepted += hasOrder ? 1 : 0;
        }

        Assert.InRange(accepted, 200, 1_800);
    }

    // Calls overlap, fail or stay open, and reads see recent or future values.
    private static CallHistory Draw(Prng prng)
    {
        var (history, ends, last) = (new CallHistory(), new List<Action>(), 0);
        for (var step = 0; step < 16; step++)
        {
            if (ends.Count > 0 && prng.Chance(1, 2))
            {
                var end = ends[prng.NextBelow(ends.Count)];
                ends.Remove(end);
                end();
            }
            else if (prng.Chance(1, 2))
            {
                var write = history.Writes(new StoreId(1), new GroupId(1), key: 0, (ulong)++last);
                ends.Add(prng.Chance(1, 8) ? () => history.Failed(write) : () => history.Wrote(write));
            }
            else
            {
                var read = history.Reads(new StoreId(1), new GroupId(1), key: 0);
                var back = prng.Chance(1, 20) ? -1 : prng.NextBelow(3);
                ends.Add(() => history.Saw(read, (ulong)Math.Max(0, last - back)));
            }
        }

        return history;
    }

    private void Write(ulong value) =>
        _history.Wrote(_history.Writes(new StoreId(value), new GroupId(1), key: 0, value));
}
