using Sampan.TestClusters;

namespace Sampan.Robustness.Tests.Power;

/// <summary>Controls clusters of <see cref="SmallMember"/>s.</summary>
internal static class SmallClusters
{
    /// <summary>Stops the stores in these members, and waits for their end.</summary>
    public static Task EndAsync(this MemberCluster cluster, params int[] members) =>
        Task.WhenAll(members.Select(index =>
        {
            var member = cluster.Members[index];
            var count = CountEnds(member);
            member.Press();
            return cluster.UntilAsync($"m{index} has ended", () => Task.FromResult(CountEnds(member) > count));
        }));

    /// <summary>Checks that each failure had a message for operators.</summary>
    public static void AssertNoUntoldFailure(this MemberCluster cluster)
    {
        var untold = string.Join('\n', cluster.Members.SelectMany(member => member.Said
            .SkipWhile(line => !line.Contains(SmallMember.Untold, StringComparison.Ordinal)).Take(20)));
        Assert.True(untold is "", untold);
    }

    private static int CountEnds(MemberProcess member) =>
        member.Said.Count(line => line.EndsWith($": {SmallMember.Ended}", StringComparison.Ordinal));
}
