using Sampan.Queue.Hosting;

namespace Sampan.Queue.Tests.Hosting;

/// <summary>A sender creates only a topic that was never deleted, and whose creation has not failed.</summary>
public sealed class FirstUseTests
{
    [Theory]
    [InlineData("orders", false, false, false, true)]
    [InlineData("orders", false, false, true, true)]
    [InlineData("orders", false, true, false, false)]
    [InlineData("orders", false, true, true, true)]
    [InlineData("orders", true, false, false, false)]
    [InlineData("orders", true, false, true, false)]
    [InlineData("orders", true, true, false, false)]
    [InlineData("orders", true, true, true, false)]
    [InlineData("orders.packing.retry", false, true, false, true)]
    [InlineData("orders.packing.dead", false, true, false, true)]
    [InlineData("sampan.delayed", false, true, false, true)]
    public void The_use_of_a_missing_topic(string name, bool wasRefused, bool wasDeleted, bool isHandler, bool creates)
    {
        var objection = FirstUse.FindObjection(name, wasRefused, wasDeleted, isHandler);

        Assert.Equal(creates, objection is null);
        Assert.True(creates || objection?.Contains("`sampan topics create", StringComparison.Ordinal) == true);
    }
}
