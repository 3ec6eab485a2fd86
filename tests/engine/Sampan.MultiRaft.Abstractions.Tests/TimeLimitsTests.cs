using Sampan.Testing;

namespace Sampan.MultiRaft.Abstractions.Tests;

/// <summary>Purpose: each request has the whole time and not much more, although all share a timer.</summary>
public sealed class TimeLimitsTests
{
    private static readonly TimeSpan _limit = TimeSpan.FromSeconds(16);
    private static readonly TimeSpan _second = TimeSpan.FromSeconds(1);

    private readonly ManualTime _time = new();

    [Fact]
    public void Each_limit_ends_after_its_own_time()
    {
        var limits = new TimeLimits(_limit, _time);
        var begun = new List<(TimeLimit Limit, int At)>();
        for (var now = 0; now < 64; now++)
        {
            if (now < 40)
            {
                begun.Add((limits.Begin(), now));
            }

            foreach (var (limit, at) in begun)
            {
                Assert.True(limit.IsCancellationRequested ? now >= at + 16 : now < at + 18);
            }

            _time.Advance(_second);
        }
    }

    [Fact]
    public void An_ended_limit_is_reused_with_the_whole_time()
    {
        var limits = new TimeLimits(_limit, _time);
        var first = limits.Begin();
        var second = limits.Begin();
        _time.Advance(_limit - _second);
        limits.End(first);
        var third = limits.Begin();
        Assert.Same(first, third);

        _time.Advance(_second);
        Assert.True(second.IsCancellationRequested);
        Assert.False(third.IsCancellationRequested);
        _time.Advance(_limit);
        Assert.True(third.IsCancellationRequested);
        limits.End(third);
        Assert.NotSame(third, limits.Begin());
    }

    /// <summary>The caller of a request may cancel the limit; then it is not reused.</summary>
    [Fact]
    public void A_canceled_limit_is_not_reused()
    {
        var limits = new TimeLimits(_limit, _time);
        var limit = limits.Begin();
        limit.Cancel();
        limits.End(limit);
        Assert.False(limits.Begin().IsCancellationRequested);
    }

    [Fact]
    public void A_caller_that_blocks_after_its_time_is_up_does_not_stop_the_time_of_others()
    {
        var limits = new TimeLimits(_limit, _time);
        var (first, isEnded) = (limits.Begin(), false);
        _time.Advance(_second);
        var second = limits.Begin();
        using var blocking = first.Token.Register(() =>
        {
            _time.Advance(_limit);
            isEnded = second.IsCancellationRequested;
        });

        _time.Advance(_limit);

        Assert.True(isEnded);
    }

    [Fact]
    public void A_reused_limit_allocates_nothing()
    {
        var limits = new TimeLimits(_limit, TimeProvider.System);
        limits.End(limits.Begin());
        var before = GC.GetAllocatedBytesForCurrentThread();
        for (var i = 0; i < 1000; i++)
        {
            limits.End(limits.Begin());
        }

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 1000);
    }
}
