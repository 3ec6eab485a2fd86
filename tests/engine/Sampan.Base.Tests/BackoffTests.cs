namespace Sampan.Base.Tests;

public sealed class BackoffTests
{
    private static readonly TimeSpan _first = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan _maximum = TimeSpan.FromSeconds(2);

    [Theory]
    [InlineData(int.MinValue, 50)]
    [InlineData(0, 50)]
    [InlineData(1, 100)]
    [InlineData(5, 1_600)]
    [InlineData(6, 2_000)]
    [InlineData(32, 2_000)]
    [InlineData(64, 2_000)]
    [InlineData(int.MaxValue, 2_000)]
    public void Delay_doubles_up_to_the_maximum(int attempt, int milliseconds) =>
        Assert.Equal(TimeSpan.FromMilliseconds(milliseconds), Backoff.Delay(_first, _maximum, attempt));

    [Fact]
    public void Extreme_arguments_do_not_overflow()
    {
        var tick = new TimeSpan(1);
        Assert.Equal(1L << 62, Backoff.Delay(tick, TimeSpan.MaxValue, attempt: 62).Ticks);
        Assert.Equal(TimeSpan.MaxValue, Backoff.Delay(tick, TimeSpan.MaxValue, attempt: 63));
        Assert.Equal(TimeSpan.MaxValue, Backoff.Delay(tick, TimeSpan.MaxValue, int.MaxValue, factor: int.MaxValue));
        Assert.Equal(TimeSpan.Zero, Backoff.Delay(TimeSpan.Zero, _maximum, int.MaxValue));
        Assert.Equal(_maximum, Backoff.Delay(TimeSpan.MaxValue, _maximum, attempt: 0));
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public void Next_returns_the_same_delays_without_a_count(int factor)
    {
        var delay = TimeSpan.Zero;
        for (var attempt = 0; attempt < 100; attempt++)
        {
            delay = Backoff.Next(delay, _first, _maximum, factor);
            Assert.Equal(Backoff.Delay(_first, _maximum, attempt, factor), delay);
            Assert.Equal(Math.Min(50 * Math.Pow(factor, attempt), 2_000), delay.TotalMilliseconds);
        }
    }

    [Theory]
    [InlineData(50, 0UL, 25)]
    [InlineData(50, 49UL, 74)]
    [InlineData(50, ulong.MaxValue, 40)]
    [InlineData(1, 7UL, 1)]
    [InlineData(0, 7UL, 0)]
    public void Jitter_varies_a_delay_by_half(int milliseconds, ulong random, int expected) =>
        Assert.Equal(expected, Backoff.Jitter(TimeSpan.FromMilliseconds(milliseconds), random).TotalMilliseconds);
}
