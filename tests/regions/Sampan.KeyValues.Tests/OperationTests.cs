using Sampan.KeyValues.Tests.Fixture;
using static Sampan.KeyWrite;

namespace Sampan.KeyValues.Tests;

public sealed class OperationTests
{
    private static readonly TimeSpan _minute = TimeSpan.FromMinutes(1);

    [Theory]
    [InlineData(-1, "a=0")]
    [InlineData(1, "a=140")]
    public async Task Hundred_changes_of_a_limited_number_are_hundred_writes(int change, string expected)
    {
        var three = new ThreeRegions();
        await three.Store.PutAsync("a", "70");
        var write = change < 0 ? Add("a", change).IfAtLeast(1) : Add("a", change).IfAtMost(139);
        three.Regions.Requests = 0;

        var results = await Task.WhenAll(Enumerable.Range(0, 100).Select(_ => three.Store.WriteAsync(write).AsTask()));

        Assert.Equal((100, 70), (three.Regions.Requests, results.Count(result => result.Succeeded)));
        Assert.Equal(expected, await three.ListAsync());
    }

    [Fact]
    public async Task Absent_key_counts_as_zero_and_text_is_refused()
    {
        var store = new ThreeRegions().Store;
        Assert.Equal(2, (await store.WriteAsync(
            Check("a").IfAtLeast(-5), Check("a").IfAtMost(0), Check("a").IfAtLeast(1))).FailedCondition);
        await store.PutAsync("a", "1.50");
        await Assert.ThrowsAsync<CommandException>(async () => await store.WriteAsync(Delete("a").IfAtMost(0)));
    }

    [Theory]
    [InlineData("b")]
    [InlineData("z")]
    public async Task Key_keeps_the_expiry_time_of_its_first_write(string key)
    {
        var three = new ThreeRegions();
        var begun = three.Regions.TimeTicks;

        Assert.Equal(("1", 60), await WriteAtAsync(0, Add(key, 1).ExpireIfNew(_minute)));
        Assert.Equal(("2", 60), await WriteAtAsync(30, Add(key, 1).ExpireIfNew(_minute)));
        Assert.Equal(("7", 60), await WriteAtAsync(40, Put(key, "7").KeepExpiry()));
        Assert.Equal(("1", 120), await WriteAtAsync(60, Add(key, 1).ExpireIfNew(_minute)));
        Assert.Equal(("8", null), await WriteAtAsync(120, Put(key, "8").KeepExpiry()));

        async Task<(string, long?)> WriteAtAsync(int seconds, KeyWrite write)
        {
            three.Regions.TimeTicks = begun + (seconds * TimeSpan.TicksPerSecond);
            await three.Store.WriteAsync(Put("a", "home"), write);
            var found = (await three.Store.GetAsync(key))!;
            return (found.Value.ToString(), (found.ExpiresAt?.UtcTicks - begun) / TimeSpan.TicksPerSecond);
        }
    }

    [Fact]
    public void Contradicting_options_for_expiry_are_refused()
    {
        Assert.Throws<InvalidOperationException>(() => Put("a", "1").KeepExpiry().ExpireAfter(_minute));
        Assert.Throws<InvalidOperationException>(() => Put("a", "1").ExpireAfter(_minute).ExpireIfNew(_minute));
        Assert.Throws<InvalidOperationException>(() => Check("a").ExpireAfter(_minute));
    }
}
