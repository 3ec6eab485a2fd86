using Sampan.Plan;
using Sampan.Receivers;

namespace Sampan.Alarms.Tests;

/// <summary>Tests the addresses in the console to which alarms link.</summary>
public sealed class AlarmLinksTests
{
    private static readonly AlarmOrigin _origin = new("shop", string.Empty, "http://m1/ui/");

    [Theory]
    [InlineData("sagas.transfer.withdraw.undo", "a?b&c#d", "/sagas/transfer/a%3Fb%26c%23d")]
    [InlineData("sagas.transfer", "instances", "/sagas?name=transfer&state=open")]
    [InlineData("sagas.transfer.outbox", "row", "/alarms/sagas.transfer.outbox")]
    [InlineData("jobs.reports", "DEFAULT.daily", "/jobs?q=DEFAULT.daily")]
    [InlineData("config.rejected", "orders", "/configuration/orders")]
    [InlineData("services.orders", "instances", "/services?q=orders")]
    [InlineData("messages.orders.mail", "orders.mail.dead", "/messages/topics/orders.mail.dead")]
    [InlineData("cluster.members", "m2", "/cluster")]
    [InlineData("backup", "default", "/alarms/backup")]
    public void An_alarm_with_one_cause_links_to_its_thing(string name, string item, string expected) =>
        Assert.Equal($"http://m1/ui/#{expected}", _origin.LinkTo([ReportOf(name, item)]));

    [Fact]
    public void Other_messages_link_to_their_alarms_or_to_nothing()
    {
        var one = ReportOf("jobs.reports", "daily");
        var several = one with { Alarm = one.Alarm with { Count = 2 } };

        Assert.Equal("http://m1/ui/#/alarms/jobs.reports", _origin.LinkTo([several]));
        Assert.Equal("http://m1/ui/#/alarms/jobs.a", _origin.LinkTo([ReportOf("jobs.a", new string('ü', 100))]));
        Assert.Equal("http://m1/ui/#/alarms", _origin.LinkTo([one, several]));
        Assert.Equal("http://m1/ui/#/jobs?q=daily&root=%2Ftest", (_origin with { Root = "/test" }).LinkTo([one]));
        Assert.Empty(_origin.LinkTo([one with { Kind = ReportKind.Over }]));
        Assert.Empty((_origin with { Page = string.Empty }).LinkTo([one]));
    }

    private static AlarmReport ReportOf(string name, string item) =>
        new(ReportKind.New, new Alarm { Name = name, Count = 1, Items = [new(item, "text")] }, default);
}
