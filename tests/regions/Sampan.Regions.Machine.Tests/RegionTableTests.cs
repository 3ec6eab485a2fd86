using Sampan.Base;
using Sampan.Model;
using Sampan.Regions.Protocol;
using static Sampan.Regions.Machine.Tests.Fixture.TestRegion;

namespace Sampan.Regions.Machine.Tests;

public sealed class RegionTableTests
{
    private const int Keys = 12;
    private const int Regions = 5;

    /// <summary>
    /// Reports of random moves arrive in any order, some of them twice. In the end, a table has the owner of each key.
    /// </summary>
    [Fact]
    public void Reports_in_any_order_lead_to_the_same_owners()
    {
        for (var seed = 1UL; seed <= 300; seed++)
        {
            var prng = new Prng(seed);
            var reports = Simulate(prng, out var owners);
            var table = new RegionTable();
            for (var left = reports.Count * 2; left > 0; left--)
            {
                table.Add(reports[(int)prng.NextBelow((ulong)reports.Count)]);
            }

            reports.ForEach(report => table.Add(report));
            for (var key = 0; key < Keys; key++)
            {
                Assert.True(table.Find([(byte)key]) == owners[key], $"seed {seed}, key {key}");
            }

            Assert.InRange(table.Count, 1, Keys);
        }
    }

    [Fact]
    public void Key_without_a_report_has_no_region()
    {
        var table = new RegionTable();
        Assert.Null(table.Find([]));
        table.Add(new RegionRoute(new GroupId(7), Range("b", "d"), 3));
        Assert.Equal((null, new GroupId(7), null), (table.Find("a"u8), table.Find("c"u8), table.Find("d"u8)));
        table.Add(new RegionRoute(new GroupId(7), Range("b", "c"), 4));
        table.Add(new RegionRoute(new GroupId(7), Range("a", "z"), 3));
        Assert.Equal((null, new GroupId(7), null), (table.Find("a"u8), table.Find("b"u8), table.Find("c"u8)));
    }

    // Moves chunks between regions, whose ranges stay intervals. Returns all reports.
    private static List<RegionRoute> Simulate(Prng prng, out GroupId[] owners)
    {
        owners = new GroupId[Keys];
        Array.Fill(owners, new GroupId(1));
        var versions = new ulong[Regions + 1];
        Array.Fill(versions, 1UL);
        var reports = new List<RegionRoute> { Report(owners, versions, 1) };
        for (var moves = 0; moves < 20; moves++)
        {
            var (source, target) = (1 + (int)prng.NextBelow(Regions), 1 + (int)prng.NextBelow(Regions));
            var mine = Array.FindAll([.. Enumerable.Range(0, Keys)], Owned(owners, source));
            var theirs = Array.FindAll([.. Enumerable.Range(0, Keys)], Owned(owners, target));
            var length = mine.Length == 0 ? 0 : 1 + (int)prng.NextBelow((ulong)mine.Length);
            var chunk = prng.NextBelow(2) == 0 ? mine[..length] : mine[^length..];
            if (source == target || length == 0
                || (theirs.Length > 0 && theirs[^1] + 1 != chunk[0] && chunk[^1] + 1 != theirs[0]))
            {
                continue;
            }

            foreach (var key in chunk)
            {
                owners[key] = new GroupId((ulong)target);
            }

            versions[target] = Math.Max(versions[source], versions[target]) + 1;
            versions[source] = Math.Max(versions[source], versions[target]);
            reports.Add(Report(owners, versions, target));
            reports.Add(Report(owners, versions, source));
        }

        return reports;
    }

    private static Predicate<int> Owned(GroupId[] owners, int region) => key => owners[key].Value == (ulong)region;

    private static RegionRoute Report(GroupId[] owners, ulong[] versions, int region)
    {
        var first = Array.FindIndex(owners, owner => owner.Value == (ulong)region);
        var last = Array.FindLastIndex(owners, owner => owner.Value == (ulong)region);
        KeyRange? range = first < 0 ? null
            : last == Keys - 1 ? KeyRange.From(Start(first))
            : KeyRange.Between(Start(first), Start(last + 1));
        return new RegionRoute(new GroupId((ulong)region), range, versions[region]);
    }

    private static byte[] Start(int key) => key == 0 ? [] : [(byte)key];
}
