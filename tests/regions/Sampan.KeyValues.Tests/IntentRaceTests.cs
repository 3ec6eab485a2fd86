using Sampan.KeyValues.Tests.Fixture;
using Sampan.MultiRaft.Abstractions;
using Sampan.Regions.Machine.Transactions;
using Sampan.Regions.Protocol;
using static Sampan.KeyWrite;

namespace Sampan.KeyValues.Tests;

/// <summary>Purpose: requests that pass or await an intent neither deadlock nor see a state that never was.</summary>
public sealed class IntentRaceTests
{
    private static readonly TimeSpan _moment = TimeSpan.FromMilliseconds(60);

    /// <summary>The older write waits for the younger one, that one for the put, and the put for the older.</summary>
    [Fact]
    public void Two_writes_and_a_put_do_not_wait_in_a_circle()
    {
        var three = new ThreeRegions();
        var deciding = three.Delay(TransactionStepKind.Decide);
        var older = three.NewStore(three.Time).WriteAsync(Put("k", "1"), Check("z")).AsTask();
        var put = three.Store.PutAsync("z", "2").AsTask();
        three.Time.Advance(_moment);
        var younger = three.NewStore(three.Time).WriteAsync(Put("a", "3"), Put("k", "3"), Check("z")).AsTask();

        deciding.SetResult();
        three.Time.Advance(_moment * 10);

        Assert.True(Task.WhenAll(older, put, younger).IsCompletedSuccessfully);
    }

    [Fact]
    public async Task Key_that_was_renewed_in_time_is_never_absent()
    {
        var three = new ThreeRegions();
        await three.Store.PutAsync("z", "old", TimeSpan.FromSeconds(1));
        three.Delay(TransactionStepKind.Resolve);
        await three.NewStore().WriteAsync(Put("a", "1"), Put("z", "new"));
        three.Regions.TimeTicks += 2 * TimeSpan.TicksPerSecond;
        await three.Store.PutAsync("y", "advances the time");

        Assert.True(await EarlierReadWaitsAsync(three, region: 2, RegionFormat.Get("z"u8)));
    }

    [Fact]
    public async Task Page_does_not_show_half_of_a_write_whose_keys_were_merged()
    {
        var three = new ThreeRegions();
        await three.Store.GetAsync(["a", "i"]);
        three.Regions.Move(1, 0, "h", "k");
        three.Delay(TransactionStepKind.Resolve);
        await three.Store.WriteAsync(Put("a", "1"), Put("i", "1"));

        Assert.True(await EarlierReadWaitsAsync(three, region: 0, RegionFormat.Scan("a"u8, "k"u8, keysMax: 10)));
    }

    // Repeats a read that began before all present intents were stored.
    private static async Task<bool> EarlierReadWaitsAsync(ThreeRegions three, int region, byte[] query)
    {
        var read = await three.Regions.Open(TestRegions.Id(region))
            .ReadAsync(BlockedReads.Repeat(query, lastRow: 1), ReadConsistency.Linearizable, default);
        return RegionResult.FindIntent(read.Answer) is not null;
    }
}
