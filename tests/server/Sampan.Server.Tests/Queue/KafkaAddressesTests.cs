using Sampan.Queue.Catalog;
using Sampan.Server.Queue;

namespace Sampan.Server.Tests.Queue;

/// <summary>Purpose: an address that reaches only one of two members is a problem of both.</summary>
public sealed class KafkaAddressesTests
{
    [Theory]
    [InlineData("b", 9092, "b.example", null)]
    [InlineData("a", 9093, "b.example", null)]
    [InlineData("A", 9092, "b.example", "a:9092")]
    [InlineData("b", 9092, "a.example", "a.example:9092")]
    [InlineData("a.example", 9092, "b.example", "a.example:9092")]
    public void Any_two_listeners_of_different_members_are_compared(
        string host, int port, string outside, string? shared)
    {
        KafkaMember[] members =
        [
            new(1, 0, "a", 9092) { Listeners = [new("outside", "a.example", 9092)] },
            new(2, 1, host, port) { Listeners = [new("outside", outside, 9092)] },
        ];

        var problem = KafkaAddresses.FindShared(members, self: 1, store => $"m{store}").SingleOrDefault();

        Assert.Equal(shared is null, problem is null);
        Assert.True(shared is null || problem!.Text.Contains($"as m2: {shared}.", StringComparison.Ordinal));
        Assert.Equal(shared is null, !KafkaAddresses.FindShared(members, self: 2, store => $"m{store}").Any());
    }
}
