using System.Text.Json.Nodes;
using Sampan.Cli.Members;

namespace Sampan.Cli.Tests;

/// <summary>Purpose: <c>sampan status</c> calls a member unhealthy only for problems that affect its clients.</summary>
public sealed class StatusProblemTests
{
    [Theory]
    [InlineData("disk_full", "critical", "own", true)]
    [InlineData("unavailable", "critical", "keys", true)]
    [InlineData("disk_full", "critical", "other", false)]
    [InlineData("disk_low", "warning", "own", false)]
    [InlineData("outbox_blocked", "critical", "orders", false)]
    [InlineData("outbox_blocked", "critical", "own", false)]
    public void A_problem_of_a_topic_or_of_another_member_leaves_a_member_healthy(
        string code, string severity, string subject, bool isUnhealthy)
    {
        var json = new JsonObject { ["code"] = code, ["severity"] = severity, ["subject"] = subject };

        Assert.Equal(isUnhealthy, new StatusProblem(json).AffectsMember(["other"]));
    }
}
