using System.Text;
using Sampan.Registry;

namespace Sampan.Discovery.Tests;

/// <summary>Purpose: requests avoid failed instances and other zones, but never overload the remaining ones.</summary>
public sealed class InstanceSelectionTests
{
    private static readonly TimeSpan _now = TimeSpan.FromHours(1);

    /// <summary>
    /// Each instance is its name, its zone and its state: + ready, - failed a minute ago, o failed 10 minutes ago, d
    /// draining, x disabled, e expired a minute ago.
    /// </summary>
    [Theory]
    // Rule 1.
    [InlineData("1 2", "1a+ 2a+ 3ad 4ax", null)]
    [InlineData("", "1ad 2ax", null)]
    // Rule 2: failed instances are used if they are the majority, for 10 minutes.
    [InlineData("1 2", "1a+ 2a+ 3a- 4a-", null)]
    [InlineData("1 2 3 4", "1a+ 2a- 3a- 4a-", null)]
    [InlineData("1", "1a+ 2ao 3ao 4ao", null)]
    [InlineData("1", "1a-", null)]
    [InlineData("", "1ao", null)]
    // Expired instances are used only if no other one is registered.
    [InlineData("1", "1a+ 2ae 3ae", null)]
    [InlineData("1", "1a- 2ae 3ae", null)]
    [InlineData("2 3", "1ad 2ae 3ae", null)]
    // Draining and disabled instances do not count.
    [InlineData("1", "1a+ 2a- 3ad 4ax", null)]
    // Rule 3.
    [InlineData("1 2", "1a+ 2a+ 3b+ 4b+", "a")]
    [InlineData("1 2 3 4", "1a+ 2a+ 3b+ 4b+", null)]
    [InlineData("1 2 3 4", "1a+ 2a+ 3b+ 4b+", "c")]
    // One of two instances in the zone remains, and then one of three.
    [InlineData("1", "1a+ 2ad 3b+", "a")]
    [InlineData("1 4", "1a+ 2ad 3ax 4b+", "a")]
    // Rule 2 has removed most instances of the zone.
    [InlineData("1 4 5 6", "1a+ 2a- 3a- 4b+ 5b+ 6b+", "a")]
    public void The_rules_apply_in_their_order(string expected, string known, string? zone) =>
        Assert.Equal(
            expected,
            string.Join(' ', InstanceSelection.Select([.. known.Split(' ').Select(Of)], zone, _now)
                .Select(instance => instance.Name)));

    [Theory]
    [InlineData("1 2", "1a+ 2a+ 3b+")]
    [InlineData("1", "1A+ 2b+")]
    [InlineData("1", "1a+ 2a- 3b+")]
    [InlineData("1 4 5", "1a+ 2a- 3a- 4b+ 5b+")]
    [InlineData("2 3", "1ad 2b+ 3c+")]
    [InlineData("1 2", "1b+ 2c+")]
    // Rule 2 keeps the failed majority, but it does not get all requests.
    [InlineData("1 2 3", "1a- 2a- 3b+")]
    public void A_named_zone_is_used_while_half_of_its_instances_work(string expected, string instances)
    {
        List<KnownInstance> known = [.. instances.Split(' ').Select(Of)];
        var selected = InstanceSelection.SelectInZone(known, InstanceSelection.Select(known, zone: null, _now), "a");
        Assert.Equal(expected, string.Join(' ', selected.Select(instance => instance.Name)));
    }

    [Fact]
    public void A_deleted_record_counts_as_failed_unless_the_instance_was_draining()
    {
        var table = new InstanceTable();
        table.Update("1", new InstanceRecord(), _now);
        table.Update("2", new InstanceRecord(), _now);
        Assert.Null(table.NextChange(_now));
        table.Update("1", new InstanceRecord { State = InstanceState.Draining }, _now);
        table.Update("1", null, _now);
        Assert.Equal(["2"], NamesIn(table, _now));

        table.Update("2", null, _now);
        Assert.Equal(["2"], NamesIn(table, _now));
        Assert.Equal(InstanceSelection.KeptFor, table.NextChange(_now));
        Assert.Empty(NamesIn(table, _now + InstanceSelection.KeptFor));
        Assert.Null(table.NextChange(_now));
    }

    [Fact]
    public void The_time_of_an_unready_instance_begins_with_the_first_failure()
    {
        var table = new InstanceTable();
        var unready = new InstanceRecord { State = InstanceState.Unready };
        table.Update("1", unready, _now);
        var later = _now + TimeSpan.FromMinutes(9);
        table.Update("1", unready, later);
        table.Update("1", null, later);
        Assert.Equal(TimeSpan.FromMinutes(1), table.NextChange(later));
        table.Update("1", unready with { State = InstanceState.Ready }, later);
        Assert.Null(table.NextChange(later));

        var overrides = new InstanceOverrides();
        overrides.Update("1", "{}"u8.ToArray());
        table.Override(overrides);
        Assert.Empty(NamesIn(table, later));
        table.Override(new InstanceOverrides());
        Assert.Equal(["1"], NamesIn(table, later));
    }

    [Theory]
    [InlineData("", "", 30)]
    [InlineData("", """{"weight":5}""", 5)]
    [InlineData("""{"weight":200,"author":"ann","time":"2027-01-04T07:00:00+00:00"}""", """{"weight":5}""", 200)]
    [InlineData("""{"weight":0}""", "", null)]
    [InlineData("{}", """{"weight":10001}""", 30)]
    public void The_weight_of_an_instance_overrides_that_of_its_version(string own, string ofVersion, int? expected)
    {
        var overrides = new InstanceOverrides();
        overrides.Update("weight/instance/1", Encoding.UTF8.GetBytes(own));
        overrides.Update("weight/version/1.5.0", Encoding.UTF8.GetBytes(ofVersion));
        var table = new InstanceTable();
        table.Update("1", new InstanceRecord { Version = "1.5.0", Weight = 30 }, _now);
        table.Override(overrides);
        Assert.Equal(expected, table.Select(zone: null, _now).SingleOrDefault()?.Weight);
    }

    [Fact]
    public void Only_instances_that_start_later_are_new()
    {
        var table = new InstanceTable();
        table.Update("1", new InstanceRecord(), _now);
        Assert.Equal([null], StartsIn(table));
        table.Update("2", new InstanceRecord(), _now);
        Assert.Equal([null, _now], StartsIn(table));

        // The first one was restarted.
        table.Update("1", null, _now);
        table.Update("1", new InstanceRecord(), _now);
        Assert.Equal([_now, _now], StartsIn(table));
    }

    private static IEnumerable<TimeSpan?> StartsIn(InstanceTable table) =>
        table.Select(zone: null, _now).Select(instance => instance.Run.StartedAt);

    private static IEnumerable<string> NamesIn(InstanceTable table, TimeSpan now) =>
        table.Select(zone: null, now).Select(instance => instance.Name);

    private static KnownInstance Of(string text) => new(
        text[..1],
        new InstanceRecord
        {
            Zone = text[1..2],
            State = text[2] == 'd' ? InstanceState.Draining : InstanceState.Ready,
        },
        new InstanceRun(startedAt: null))
    {
        IsDisabled = text[2] == 'x',
        IsRegistered = text[2] != 'e',
        FailedSince = text[2] switch
        {
            '-' or 'e' => _now - TimeSpan.FromMinutes(1),
            'o' => _now - TimeSpan.FromMinutes(10),
            _ => null,
        },
    };
}
