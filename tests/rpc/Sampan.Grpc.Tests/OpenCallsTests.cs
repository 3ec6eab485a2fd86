using Sampan.Grpc.Serving;

namespace Sampan.Grpc.Tests;

/// <summary>Purpose: connections with many calls cannot use up the calls of a server.</summary>
public sealed class OpenCallsTests
{
    [Theory]
    [InlineData(750, 750, true)]
    [InlineData(751, 65, false)]
    [InlineData(751, 64, true)]
    [InlineData(1000, 1, true)]
    [InlineData(1001, 1, false)]
    public void The_last_quarter_is_for_connections_with_few_calls(int all, int ofConnection, bool isAdmitted) =>
        Assert.Equal(isAdmitted, OpenCalls.Admits(most: 1000, all, ofConnection, isStalled: false));
}
