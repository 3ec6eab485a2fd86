using Sampan.Cli.Members;

namespace Sampan.Cli.Tests;

/// <summary>Purpose: <c>sampan status</c> fails for two histories, and for nothing that resembles them.</summary>
public sealed class EndpointHistoryTests
{
    private static readonly EndpointHistory _first = new("a:1", Cluster: 7, Member: 1, Process: "p", Members: [1, 2]);

    [Theory]
    [InlineData(7, 2, "q", new ulong[] { 1, 2 }, null)]
    [InlineData(7, 1, "p", new ulong[] { 1, 2 }, null)]
    [InlineData(7, 1, null, new ulong[] { 1, 2 }, null)]
    [InlineData(7, 2, "q", new ulong[] { 1, 2, 3 }, null)]
    [InlineData(7, 3, "q", null, null)]
    [InlineData(8, 2, "q", new ulong[] { 1, 2 }, "their cluster IDs differ")]
    [InlineData(7, 1, "q", new ulong[] { 1, 2 }, "two processes run as the same member")]
    [InlineData(7, 2, "q", new ulong[] { 2 }, "both serve clients")]
    [InlineData(7, 3, null, new ulong[] { 1, 2, 3 }, "both serve clients")]
    public void Two_endpoints_are_compared(
        ulong cluster, ulong member, string? process, ulong[]? members, string? proof)
    {
        var split = EndpointHistory.FindSplit([_first, new("b:1", cluster, member, process, members)]);

        Assert.Contains(proof ?? "one history", split ?? "one history", StringComparison.Ordinal);
    }
}
