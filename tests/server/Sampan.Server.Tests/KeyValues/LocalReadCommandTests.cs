using Sampan.GroupAccess;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.TestClusters;
using static Sampan.Server.Tests.Queue.QueueMembers;
using CommandRun = Sampan.Cli.Tests.CommandRun;

namespace Sampan.Server.Tests.KeyValues;

/// <summary>Purpose: an operator can read the keys of a member that has lost its majority.</summary>
[Trait("Level", "Slow")]
public sealed class LocalReadCommandTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-local-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Local_reads_need_no_majority()
    {
        var options = OptionsOf(2, _folder);
        await using var survivor = new TestStore(options[0]);
        await using (var other = new TestStore(options[1]))
        {
            await Task.WhenAll(survivor.StartAsync(), other.StartAsync());
            await RunAsync("put user/1 ada");
            await UntilAsync(() => survivor.Server.Queue.Regions.Replicas.State.Regions.Values
                .Any(region => region.Report?.Voters.Length == 2));
            var committed = Math.Max(StatusOf(survivor).AppliedIndex, StatusOf(other).AppliedIndex);
            await UntilAsync(() => StatusOf(survivor).AppliedIndex >= committed);
        }

        Assert.Equal("ada\n", await RunAsync("get user/1 --local"));
        Assert.Equal("user/1\tada\n", await RunAsync("scan --local"));
        Assert.Equal("user/1\n", await RunAsync("scan --keys-only --local"));
        Assert.Equal("1\n", await RunAsync("count --local"));

        static GroupStatus StatusOf(TestStore member) =>
            new LocalChannel(RegionNumber.ToGroup(RegionNumber.First), member.Server.Host).Group.Status;

        async Task<string> RunAsync(string command)
        {
            var run = await CommandRun.OfAsync(["kv", .. command.Split(' '), "--endpoints", options[0].ClientUrls[0]]);
            Assert.True(run.Code == 0, $"{command}: {run.Error}");
            return run.Output;
        }
    }
}
