namespace Sampan.Grpc.Tests;

/// <summary>Tests that the bytes of requests are limited, in total and per connection.</summary>
public sealed class RequestBudgetTests
{
    private readonly RequestBudget _budget = new() { TotalMax = 100, ConnectionMax = 60 };

    [Fact]
    public void A_connection_cannot_take_all_of_the_store()
    {
        using var first = _budget.TryTake("a", 60);
        Assert.NotNull(first);
        Assert.Null(_budget.TryTake("a", 1));
        using var second = _budget.TryTake("b", 40);
        Assert.NotNull(second);
        Assert.Null(_budget.TryTake("c", 1));
    }

    [Fact]
    public void What_is_larger_than_the_bounds_passes_alone()
    {
        var huge = _budget.TryTake("a", 1000);
        Assert.NotNull(huge);
        Assert.Null(_budget.TryTake("b", 1));
        huge.Dispose();
        huge.Dispose();
        using var next = _budget.TryTake("b", 100);
        Assert.NotNull(next);
    }

    [Fact]
    public void What_grows_needs_room_as_well()
    {
        using var first = _budget.TryTake("a", 40);
        Assert.NotNull(first);
        Assert.False(first.TryGrow(21));
        Assert.True(first.TryGrow(20));
        Assert.Equal(60, first.Bytes);
        first.Dispose();
        Assert.False(first.TryGrow(1));
        using var all = _budget.TryTake("a", 60);
        Assert.NotNull(all);
    }
}
