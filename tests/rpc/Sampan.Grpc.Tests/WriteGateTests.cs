using Sampan.Grpc.Tests.Fixture;
using static Sampan.Grpc.Tests.Fixture.GatedStore;

namespace Sampan.Grpc.Tests;

/// <summary>Tests that a gate refuses overload early, and nothing that only resembles it.</summary>
public sealed class WriteGateTests
{
    [Theory]
    [InlineData(2)]
    [InlineData(10)]
    public async Task Excess_is_refused_at_once_and_the_rest_stays_fast(int load)
    {
        var store = new GatedStore();
        await store.RunAsync(5000, () =>
        {
            store.Send("flood", load * WritesPerStep);
            store.Send("careful", 1);
        });

        var steady = store.Ended.FindAll(write => write.SentMs is >= 2500 and < 4500);
        Assert.InRange(steady.Count(write => write.IsApplied), 190 * WritesPerStep, 210 * WritesPerStep);
        Assert.All(steady, write => Assert.InRange(write.LatencyMs, 0, write.IsApplied ? 150 : 0));
        Assert.All(
            store.Ended.Where(write => write.Client is "careful"),
            write => Assert.True(write is { IsApplied: true, LatencyMs: < 150 }));

        // The overload ends, and a burst is welcome again.
        await store.RunAsync(1500);
        store.Ended.Clear();
        store.Send("flood", 1000);
        await store.RunAsync(1000);
        Assert.Equal(1000, store.Ended.Count(write => write.IsApplied));
    }

    /// <summary>Each pause, like one of the garbage collector, shrinks the window, which then grows again.</summary>
    [Fact]
    public async Task Pauses_of_the_store_do_not_hide_an_overload()
    {
        var store = new GatedStore();
        await store.RunAsync(4000, () =>
        {
            store.Capacity = store.NowMs % 750 is >= 260 and < 420 ? 0 : WritesPerStep;
            store.Send("flood", WritesPerStep * 3 / 2);
        });

        var refused = store.Ended.First(write => !write.IsApplied);
        Assert.InRange(refused.SentMs + refused.LatencyMs, 1500, 3000);
    }

    [Fact]
    public async Task An_overload_that_returns_is_recognized_sooner()
    {
        var store = new GatedStore();
        await store.RunAsync(2500, Flood);
        await store.RunAsync(2000);
        store.Ended.Clear();

        await store.RunAsync(2000, Flood);

        Assert.All(store.Ended, write => Assert.InRange(write.LatencyMs, 0, 500));

        void Flood() => store.Send("flood", 2 * WritesPerStep);
    }

    [Fact]
    public async Task A_replica_that_is_behind_refuses_the_flood_until_it_has_caught_up()
    {
        var store = new GatedStore();
        await store.RunAsync(2500, Send);
        store.LagMs = 500;
        await store.RunAsync(2000, Send);
        store.LagMs = 0;
        await store.RunAsync(2000, Send);

        var flood = store.Ended.FindAll(write => write is { Client: "flood", IsApplied: true });
        Assert.DoesNotContain(flood, write => write.SentMs is >= 2600 and < 4500);
        var later = flood.FindAll(write => write.SentMs is >= 5000 and < 6000);
        Assert.InRange(later.Count, 90 * WritesPerStep, 110 * WritesPerStep);
        Assert.All(later, write => Assert.InRange(write.LatencyMs, 0, 150));
        Assert.DoesNotContain(store.Ended, write => write is { Client: "careful", IsApplied: false });

        void Send()
        {
            store.Send("flood", 2 * WritesPerStep);
            store.Send("careful", store.NowMs % 100 == 0 ? 1 : 0);
        }
    }

    [Fact]
    public async Task A_shrinking_window_is_no_overload()
    {
        var store = new GatedStore { Capacity = 100 };
        await store.RunAsync(1000, Send);
        while (store.Capacity > 12)
        {
            store.Capacity = store.Capacity * 4 / 5;
            await store.RunAsync(250, Send);
        }

        Assert.DoesNotContain(store.Ended, write => !write.IsApplied);

        void Send() => store.Send("a", 1800 - store.Open);
    }

    [Theory]
    [InlineData(1000, 10)]
    [InlineData(4000, 10)]
    [InlineData(1000, 300)]
    [InlineData(1000, 1000)]
    public async Task A_burst_is_not_refused(int writes, int syncMs)
    {
        var store = new GatedStore { SyncMs = syncMs };
        store.Send("a", writes);
        await store.RunAsync(8000);
        Assert.Equal(writes, store.Ended.Count(write => write.IsApplied));
    }

    [Fact]
    public async Task Few_large_writes_are_recognized_as_soon_as_many_small_ones()
    {
        var store = new GatedStore { SizeBytes = 20_000, Capacity = 1 };

        await store.RunAsync(4000, () => store.Send("flood", 2));

        Assert.All(store.Ended.Where(write => write.SentMs >= 2500), write => Assert.InRange(write.LatencyMs, 0, 150));
        Assert.All(store.Ended, write => Assert.InRange(write.LatencyMs, 0, 1500));
    }

    [Fact]
    public async Task A_write_is_applied_or_refused_before_its_client_gives_up()
    {
        var store = new GatedStore { TimeLimit = TimeSpan.FromSeconds(5.0 / 3) };
        store.Send("a", 4000);

        await store.RunAsync(3000);

        Assert.Equal(0, store.Open);
        Assert.InRange(store.Ended.Count(write => write.IsApplied), 1000, 3999);
        Assert.All(store.Ended, write => Assert.InRange(write.LatencyMs, 0, 1000));
    }

    [Fact]
    public async Task Many_callers_that_wait_for_their_answers_are_not_refused()
    {
        var store = new GatedStore();
        await store.RunAsync(5000, () => store.Send("a", 2000 - store.Open));
        Assert.DoesNotContain(store.Ended, write => !write.IsApplied);
    }

    /// <summary>An election is like a sync that takes longer than the fault.</summary>
    [Theory]
    [InlineData(300, 10_000)]
    [InlineData(int.MaxValue, 3000)]
    public async Task A_slow_disk_or_an_election_is_no_overload(int syncMs, int faultMs)
    {
        var store = new GatedStore();
        await store.RunAsync(1000, Send);
        store.SyncMs = syncMs;
        await store.RunAsync(faultMs, Send);
        store.SyncMs = StepMs;
        await store.RunAsync(4000, Send);

        Assert.DoesNotContain(store.Ended, write => !write.IsApplied);
        Assert.InRange(store.Open, 0, WritesPerStep);

        void Send() => store.Send("a", WritesPerStep / 2);
    }

    [Fact]
    public async Task Waiting_writes_have_limited_memory_and_time()
    {
        var store = new GatedStore(waitingBytes: 8 << 20) { SyncMs = int.MaxValue };
        store.Send("flood", 3000);
        store.Send("careful", 1);
        await store.RunAsync(StepMs);
        Assert.InRange(store.Open, 1, 1024);
        Assert.DoesNotContain(store.Ended, write => write.Client is "careful");

        store = new GatedStore { SyncMs = int.MaxValue };
        store.Send("a", 3000);
        await store.RunAsync(7100);
        Assert.InRange(store.Ended.Count, 2000, 3000);
    }
}
