using System.Text;
using Microsoft.Extensions.Configuration;
using Sampan.Hosts;

namespace Sampan.Hosting.Tests;

/// <summary>Purpose: settings work as people write them, and a mistake is named instead of ignored.</summary>
public sealed class SettingsTests
{
    [Fact]
    public void All_settings_are_read()
    {
        var options = Read(
            """
            {
              "cluster": "bank", "Store": 2, "Stores": { "1": "a:1", "2": "b:1" }, "Founders": [1],
              "DataPath": "x", "ElectionTimeout": "500ms", "RequestTimeout": "00:00:10", "LeaseReads": true,
              "Certificates": { "certificate": "c.pem", "Key": "k.pem", "Authority": "a.pem" }
            }
            """);
        Assert.Equal(("bank", 2UL, "x", true), (options.Cluster, options.Store, options.DataPath, options.LeaseReads));
        Assert.Equal(("a:1", "b:1"), (options.Stores[1], options.Stores[2]));
        Assert.Equal([1UL], options.Founders);
        Assert.Equal(TimeSpan.FromMilliseconds(500), options.ElectionTimeout);
        Assert.Equal(TimeSpan.FromSeconds(10), options.RequestTimeout);
        Assert.Equal(
            new SampanCertificates { Certificate = "c.pem", Key = "k.pem", Authority = "a.pem" }, options.Certificates);
    }

    /// <summary>A new setting must also be possible in a file.</summary>
    [Fact]
    public void Every_option_is_a_setting()
    {
        var message = Assert.Throws<ArgumentException>(() => Read("""{ "none": 1 }""")).Message;
        Assert.All(
            typeof(SampanOptions).GetProperties(),
            option => Assert.Contains($" {option.Name}", message, StringComparison.Ordinal));
        Assert.Equal(5000, Read("""{ "GroupsMax": 5000 }""").GroupsMax);
    }

    [Fact]
    public void The_settings_for_many_groups_are_read_and_checked()
    {
        var options = Read(
            """{ "Priorities": { "1": 9 }, "SpreadLeaders": false, "SnapshotBytesPerSecond": "1MiB" }""");
        Assert.Equal((9, false), (options.Priorities[1], options.SpreadLeaders));
        Assert.Equal(1 << 20, options.SnapshotBytesPerSecond);
        Assert.Throws<ArgumentException>("Priorities:1", (options with { Store = 2 }).Validate);
        options.SnapshotBytesPerSecond = 20;
        Assert.Throws<ArgumentException>("SnapshotBytesPerSecond", options.Validate);
    }

    [Fact]
    public void The_distance_between_snapshots_is_read_and_checked()
    {
        var options = Read("""{ "SnapshotInterval": "1h", "SnapshotLogBytes": "1MiB" }""");
        Assert.Equal(TimeSpan.FromHours(1), options.SnapshotInterval);
        Assert.Equal(1 << 20, options.SnapshotLogBytes);
        Assert.Throws<ArgumentException>("SnapshotLogBytes", (options with { SnapshotLogBytes = 100 }).Validate);
        options.SnapshotInterval = TimeSpan.FromMilliseconds(5);
        Assert.Throws<ArgumentException>("SnapshotInterval", options.Validate);
    }

    [Fact]
    public void Null_and_empty_parts_are_defaults()
    {
        var options = Read("""{ "Cluster": null, "Stores": {}, "Founders": [], "Certificates": null }""");
        Assert.Equal(("sampan", 0, 0), (options.Cluster, options.Stores.Count, options.Founders.Count));
        Assert.Null(options.Certificates);
    }

    [Fact]
    public void Certificates_can_be_stated_to_be_none()
    {
        var options = Read("""{ "Certificates": "none" }""");
        Assert.Equal(SampanCertificates.None, options.Certificates);
        Assert.NotEqual(new SampanCertificates(), options.Certificates);
        options.Validate();
    }

    [Theory]
    [InlineData("1, 2")]
    [InlineData("1 2")]
    public void Founders_may_be_a_list_in_a_variable(string founders) =>
        Assert.Equal([1UL, 2], Read($$"""{ "Founders": "{{founders}}" }""").Founders);

    [Theory]
    [InlineData("""{ "ElectionTimout": "1s" }""", "Sampan:ElectionTimout is not a setting; the settings are Cluster,")]
    [InlineData("""{ "Defaults": "0.4" }""", "Sampan:Defaults is not a setting; the settings are Cluster,")]
    [InlineData("""{ "ElectionTimeout": 5 }""", "Sampan:ElectionTimeout is \"5\"; it must be a duration like 500ms")]
    [InlineData("""{ "GroupsMax": "many" }""", "Sampan:GroupsMax is \"many\"; it must be a number of groups.")]
    [InlineData("""{ "Store": "two" }""", "Sampan:Store is \"two\"; it must be the number of a store.")]
    [InlineData("""{ "Stores": ["a:1", "b:1", "x"], "LeaseReads": "maybe" }""", "Sampan:LeaseReads is \"maybe\"")]
    [InlineData("""{ "Cluster": { "Name": "x" } }""", "Sampan:Cluster is \"a group of settings\"; it must be one")]
    [InlineData("""{ "Certificates": { "Cert": "x" } }""", "Sampan:Certificates:Cert is not a setting;")]
    [InlineData("""{ "Certificates": "a.pem" }""", "Sampan:Certificates is \"a.pem\"; it must be None, or the")]
    [InlineData("""{ "Priorities": 5 }""", "Sampan:Priorities is \"5\"; it must be a priority for each store")]
    [InlineData("""{ "Priorities": { "1": -1 } }""", "Sampan:Priorities:1 is \"-1\"; it must be a number from 0")]
    public void A_mistake_is_named(string json, string message) =>
        Assert.StartsWith(message, Assert.Throws<ArgumentException>(() => Read(json)).Message);

    private static SampanOptions Read(string json)
    {
        using var file = new MemoryStream(Encoding.UTF8.GetBytes($$"""{ "Sampan": {{json}} }"""));
        return SettingsReader.Read(new ConfigurationBuilder().AddJsonStream(file).Build().GetSection("Sampan"));
    }
}
