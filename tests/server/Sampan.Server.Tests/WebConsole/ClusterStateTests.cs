using Sampan.Server.WebConsole;

namespace Sampan.Server.Tests.WebConsole;

/// <summary>Purpose: the console claims only what the member has confirmed, and its figures survive restarts.</summary>
public sealed class ClusterStateTests
{
    [Theory]
    [InlineData(false, false, "NoMajority NoMajority NoMajority")]
    [InlineData(false, true, "NoLeader NoLeader NoLeader")]
    [InlineData(true, false, "Unknown Unknown Unknown")]
    [InlineData(true, true, "Working WritesLimited WritesFail")]
    public void Writes_are_promised_only_after_a_confirmed_read(bool isConfirmed, bool hasMajority, string expected)
    {
        string[][] parts = [["accepted"], ["accepted", "limited"], ["accepted", "limited", "refused"]];

        Assert.Equal(
            expected, string.Join(' ', parts.Select(writes => ClusterReading.Judge(isConfirmed, hasMajority, writes))));
    }

    [Fact]
    public void A_rate_omits_a_member_that_has_restarted_and_begins_again_after_a_pause()
    {
        var history = FigureHistory.Empty
            .Add(TimeSpan.FromSeconds(0), Members(new() { Writes = 100 }, new() { Writes = 900 }))
            .Add(TimeSpan.FromSeconds(4), Members(new() { Writes = 140 }, new() { Writes = 5, StartedAt = 3 }));

        Assert.Equal([10], history.RatesOf(one => one.Writes));
        Assert.Empty(history.Add(TimeSpan.FromSeconds(60), Members()).RatesOf(one => one.Writes));
    }

    [Fact]
    public void The_slowest_time_counts_only_the_events_between_two_readings()
    {
        Assert.Equal(0.1, MemberFigures.FindSlowest([(Buckets(0, 0, 50), Buckets(90, 99, 149))]));
        Assert.Equal(double.MaxValue, MemberFigures.FindSlowest([(Buckets(0, 0, 0), Buckets(90, 98, 100))]));
        Assert.Null(MemberFigures.FindSlowest([(Buckets(1, 1, 1), Buckets(1, 1, 1))]));

        static Dictionary<string, double> Buckets(double fast, double slow, double all) =>
            new(StringComparer.Ordinal) { ["+Inf"] = all, ["0.1"] = slow, ["0.01"] = fast };
    }

    [Fact]
    public void The_figures_of_a_member_have_a_stable_form() => Assert.Equal(
        """{"StartedAt":1,"UptimeSeconds":0,"MemoryBytes":0,"Writes":2,"Reads":0,"Failures":0,"Messages":0,"Lag":0,"""
            + "\"Watchers\":0,\"Syncs\":{},\"Answers\":{}}",
        System.Text.Encoding.UTF8.GetString(new MemberFigures { StartedAt = 1, Writes = 2 }.Encode()));

    private static Dictionary<ulong, MemberFigures> Members(params MemberFigures[] all) =>
        all.Index().ToDictionary(one => (ulong)one.Index, one => one.Item);
}
