using System.Net;
using System.Security.Claims;
using System.Text;
using Microsoft.AspNetCore.Http;
using Sampan.Limits.Counts;
using Sampan.Quotas;

namespace Sampan.RateLimiting.Tests;

/// <summary>Tests the arithmetic of windows, the stored form of counts, and the names of partitions.</summary>
public sealed class PermitRecordTests
{
    [Theory]
    [InlineData(10_000, 3600, 100)]
    [InlineData(5, 10, 50)]
    [InlineData(1000, 86_400, 7000)]
    public void No_window_has_too_many_permits_and_few_are_wasted(int permits, int seconds, int stepMilliseconds)
    {
        const int Windows = 10;
        var rule = CountRule.Of(new QuotaOptions { Permits = permits, Window = TimeSpan.FromSeconds(seconds) });
        var (record, given) = (PermitRecord.Empty, new List<long>());
        for (long now = 1; now < Windows * 1000L * seconds; now += stepMilliseconds)
        {
            if (record.CountAt(now) < permits)
            {
                record = record.Add(1, rule.EndOf(now), now);
                given.Add(now);
                Assert.InRange(record.Permits.Length, 1, PermitRecord.Steps + 2);
            }
        }

        // The answer for the earlier permit can have taken a second.
        Assert.All(
            given.Zip(given.Skip(permits)), pair => Assert.True(pair.Second - pair.First >= 1000L * (seconds + 1)));
        Assert.InRange(given.Count, (Windows - 1) * permits, Windows * permits);
    }

    [Fact]
    public void Changing_windows_neither_enlarge_a_record_nor_lose_a_permit()
    {
        var record = PermitRecord.Empty;
        for (var end = 500; end > 0; end--)
        {
            record = record.Add(1, 1000 * end, now: 0);
        }

        Assert.Equal(80, record.Permits.Length);
        Assert.All(
            Enumerable.Range(0, 500), second => Assert.InRange(record.CountAt(1000 * second), 500 - second, 500));
    }

    [Fact]
    public void The_stored_form_is_stable()
    {
        const string Stored = """
            {"format":1,"partition":"alice","place":4711,"write":"9f","permits":[[1000,3],[2000,1],[999999999999,7]]}
            """;
        var (record, _) = RecordReader.Parse(Encoding.UTF8.GetBytes(Stored), QuotaJson.Default.PermitRecord);

        Assert.Equal(Stored, record?.ToJson());
        Assert.Equal((4, 1, 2000), (record?.CountAt(999), record?.CountAt(1000), record?.FindEndOf(4, now: 0)));
        Assert.Equal("/r/quotas/a/partitions/2bd806c97f0e00af1a1fc3328fa763a9", new QuotaKeys("/r", "a").Of("alice"));
    }

    [Theory]
    [InlineData(false, false, false, nameof(PermitHome.EtcdKeys))]
    [InlineData(false, false, true, nameof(PermitHome.EtcdKeys))]
    [InlineData(false, true, false, nameof(PermitHome.Instance))]
    [InlineData(false, true, true, nameof(PermitHome.Instance))]
    [InlineData(true, false, false, nameof(PermitHome.KeyValues))]
    [InlineData(true, false, true, nameof(PermitHome.Instance))]
    [InlineData(true, true, false, nameof(PermitHome.KeyValues))]
    [InlineData(true, true, true, nameof(PermitHome.Instance))]
    public void A_partition_has_one_home(bool hasMarker, bool isFull, bool isDenied, string home)
    {
        Assert.Equal(home, $"{new PartitionFacts(HasEtcdKey: false, hasMarker, isFull, isDenied).Home}");
        Assert.Equal(PermitHome.EtcdKeys, new PartitionFacts(HasEtcdKey: true, hasMarker, isFull, isDenied).Home);
    }

    [Fact]
    public void A_flood_displaces_only_the_records_that_are_not_used()
    {
        var recent = new RecentRecords();
        var entry = new RecentRecords.Entry(Revision: 7, PermitRecord.Empty, ConfirmedAt: 1);
        recent.Set("busy", entry);
        for (var user = 0; user < 3 * RecentRecords.KeptMin; user++)
        {
            recent.Set($"{user}", entry);
            Assert.Equal(7, recent.Find("busy").Revision);
        }

        Assert.Equal(0, recent.Find("0").Revision);
    }

    [Theory]
    [InlineData("10.0.0.7", "10.0.0.7")]
    [InlineData("::ffff:10.0.0.7", "10.0.0.7")]
    [InlineData("2001:db8:1:2:3:4:5:6", "2001:db8:1:2::/64")]
    public void A_client_has_one_address(string address, string partition) => Assert.Equal(
        partition,
        QuotaPartitions.Address(
            new DefaultHttpContext { Connection = { RemoteIpAddress = IPAddress.Parse(address) } }));

    [Theory]
    [InlineData(ClaimTypes.NameIdentifier, "7")]
    [InlineData("sub", "7")]
    [InlineData(ClaimTypes.Role, "Ann")]
    public void The_ID_of_a_user_precedes_the_name(string claim, string partition)
    {
        var user = new ClaimsPrincipal(new ClaimsIdentity([new(ClaimTypes.Name, "Ann"), new(claim, "7")], "test"));

        Assert.Equal(partition, QuotaPartitions.User(new DefaultHttpContext { User = user }));
    }
}
