using Sampan.Cli.Regions;
using Sampan.Placement.State;
using Sampan.TestSupport;

namespace Sampan.Cli.Tests.KeyValues;

/// <summary>Purpose: administrators see and change regions, rules and draining members.</summary>
public sealed class RegionCommandTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-regions-").FullName;
    private string _endpoint = string.Empty;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    [Trait("Level", "Slow")]
    public async Task Regions_are_split_and_merged()
    {
        await using var store = await RunningStore.StartAsync(_folder, ("zone", "north"));
        _endpoint = store.Endpoint;
        Assert.Contains("never used", await RunAsync("region", "list"), StringComparison.Ordinal);
        Assert.Contains("no decisions", await RunAsync("region", "history"), StringComparison.Ordinal);
        await RunAsync("kv", "put", "a", "b");
        Assert.Contains("(first) .. (last)", await RunAsync("region", "list"), StringComparison.Ordinal);
        var status = await CommandRun.OfAsync("group", "placement", "status", "--endpoint", $"http://{store.Endpoint}");
        Assert.Equal((0, string.Empty), (status.Code, status.Error));

        // The page of the cluster reads the same without gRPC.
        using var http = new HttpClient();
        var query = Convert.ToBase64String([1, 12, .. "list-regions{}"u8]);
        using var answer = await http.PostAsync(
            new Uri($"http://{store.Endpoint}/v3/groups/read"),
            new StringContent($$"""{"group":"4294967296","query":"{{query}}"}"""));
        Assert.StartsWith("{\"answer\":", await answer.Content.ReadAsStringAsync(), StringComparison.Ordinal);

        Assert.Contains("split it at m into region 2", await RunAsync("region", "split", "1", "--at", "m"));
        await UntilListedAsync("(first) .. m ");
        await UntilListedAsync("m .. (last)");
        Assert.Contains("merge it into region 1", await RunAsync("region", "merge", "2"), StringComparison.Ordinal);
        await UntilListedAsync("(first) .. (last)");
        Assert.Contains("an administrator requested it", await RunAsync("region", "history", "2"));
        await UntilListedAsync("(none)");
        Assert.Contains("split it at n into region 2", await RunAsync("region", "split", "1", "--at", "n"));
        await UntilListedAsync("(first) .. n ");
        await UntilListedAsync("n .. (last)");
        await RunAsync("region", "merge", "2");
        await UntilListedAsync("(first) .. (last)");

        Assert.Contains("No region was lost", await RunAsync("region", "rescue"));
        Assert.Contains("Only repairs until", await RunAsync("region", "pause", "--for", "2h"));
        Assert.Contains("Only repairs until", await RunAsync("region", "list"), StringComparison.Ordinal);

        // Without the pause, the rule would split the region.
        Assert.Contains("It cannot be met yet", await RunAsync("rule", "set", "order/"), StringComparison.Ordinal);
        Assert.Equal("Changed the rule of order/.\n", await RunAsync(
            "rule", "set", "order/", "--voters", "1", "--leader-zone", "north", "--keep-together", "2"));
        Assert.Contains("in north", await RunAsync("rule", "list"), StringComparison.Ordinal);
        Assert.Contains(
            "the zones are north",
            await FailAsync(
            "rule", "set", "a", "--leader-zone", "south"));
        Assert.Contains("is c, but learners is 0", await FailAsync("rule", "set", "a", "--learner-zone", "c"));
        await RunAsync("rule", "set", "order/1/", "--leader-zone", "*", "--voter-zones", "*");
        Assert.Matches(@"order/1/\W+1\W+0\W+first 2 parts\W+voters learners", await RunAsync("rule", "list"));
        await RunAsync("rule", "remove", "order/1/");
        await RunAsync("rule", "remove", "order/");
        Assert.Contains("There is no rule of order/", await FailAsync("rule", "remove", "order/"));
        await RunAsync("region", "resume");
        Assert.DoesNotContain("Only repairs", await RunAsync("region", "list"), StringComparison.Ordinal);

        Assert.Contains("There is no region 9.", await FailAsync("region", "merge", "9"), StringComparison.Ordinal);
        Assert.Contains("has no neighbor", await FailAsync("region", "merge", "1"), StringComparison.Ordinal);
        Assert.Contains("--to is 'x'; it must be one of single", await FailAsync("region", "lead", "1", "--to", "x"));
        Assert.Contains("must keep its regions", await FailAsync("member", "drain", "single"));
        Assert.Contains("must keep its regions", await FailAsync("member", "remove", "single"));
        Assert.Contains("must keep its regions", await FailAsync("region", "drain", "--from", "single"));
        Assert.Contains("was not draining", await RunAsync("member", "drain", "single", "--end"));

        // Members report their regions soon after a change.
        Task UntilListedAsync(string keys) => Poll.UntilContainsAsync(keys, () => RunAsync("region", "list"));
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task Commands_directly_after_the_first_put_find_the_first_region()
    {
        await using var store = await RunningStore.StartAsync(_folder);
        _endpoint = store.Endpoint;
        await RunAsync("kv", "put", "a", "b");
        Assert.Contains("Done after", await RunAsync("region", "split", "1", "--at", "m"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_copy_that_is_moving_does_not_count_twice_for_a_drain()
    {
        var report = new ReportedRegion
        {
            Region = 1,
            Term = 1,
            Version = 1,
            Leader = 1,
            Voters = [1, 2, 3],
            Learners = [4],
        };
        var region = new KnownRegion { Region = 1, Report = report };
        Assert.Equal((4, 0), (MemberRegions.CountCopies(region, 1), MemberRegions.CountCopies(region, 5)));
        region.Goal = Goal.OfMembers([1, 2, 4], []);
        Assert.Equal(3, MemberRegions.CountCopies(region, 1));
    }

    [Theory]
    [InlineData("--for is 'soon'; it must be a time such as 30m", "region", "pause", "--for", "soon")]
    [InlineData("--for is '99d'; it must be a time", "region", "pause", "--for", "99d")]
    [InlineData("REGION is 'x'; it must be a number above 0, or a name such as q1.", "region", "merge", "x")]
    [InlineData("--voters is 2; it must be 1, 3, 5 or 7", "rule", "set", "a", "--voters", "2")]
    [InlineData("but learners is 0", "rule", "set", "a", "--learner-zone", "c", "--learners", "0")]
    public async Task Wrong_argument_is_named(string expected, params string[] command)
    {
        var run = await CommandRun.OfAsync(command);
        Assert.Equal(1, run.Code);
        Assert.Contains(expected, run.Error, StringComparison.Ordinal);
    }

    private async Task<string> RunAsync(params string[] command)
    {
        var run = await CommandRun.OfAsync([.. command, "--endpoints", _endpoint]);
        Assert.Equal((0, string.Empty), (run.Code, run.Error));
        return run.Output;
    }

    private async Task<string> FailAsync(params string[] command)
    {
        var run = await CommandRun.OfAsync([.. command, "--endpoints", _endpoint]);
        Assert.Equal(1, run.Code);
        return run.Error;
    }
}
