using Sampan.TestClusters;
using Sampan.TestSupport;
using Sampan.TestSupport.Processes;
using Xunit.Abstractions;

namespace Sampan.Robustness.Tests.Sites;

/// <summary>
/// Purpose: the commands of docs/operate/second-site.md work, with a round trip of 30 ms between the sites.
/// </summary>
[Collection(MemberCluster.TestsName)]
[Trait("Level", "Nightly"), Trait("Part", "kills")]
public sealed class SecondSiteTests : IAsyncLifetime, IDisposable
{
    // The last three members are those of the first site again, with empty data directories.
    private const string Names = "abcdefabc";

    private readonly string _page = File.ReadAllText(Path.Combine(RepositoryRoot.Path, "docs/operate/second-site.md"));
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-sites").FullName;
    private readonly PeerNetwork _network = new()
    {
        Distance = (one, other) => TimeSpan.FromMilliseconds(ZoneOf(one) == ZoneOf(other) ? 0 : 15),
    };

    private readonly ITestOutputHelper _output;
    private readonly MemberCluster _cluster;

    // The member that gets the administrator's commands.
    private int _endpoint;

    public SecondSiteTests(ITestOutputHelper output)
    {
        _output = output;
        string[] paths = [.. Names.Select((_, member) => Path.Combine(_folder, $"{member}"))];
        _cluster = new MemberCluster(paths, [TestedProgram.Path, "server"], flags: null, _network);
    }

    [Fact]
    public async Task The_second_site_continues_after_a_loss_and_a_planned_switch_back_loses_nothing()
    {
        await SetUpAsync();
        await LoseFirstSiteAsync();
        await RecoverAsync();
        await SwitchBackAsync();
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _network.DisposeAsync();

    public void Dispose()
    {
        _cluster.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private static string ZoneOf(int member) => member / 3 == 1 ? "west" : "east";

    private async Task SetUpAsync()
    {
        int[] founders = [0, 1, 2];
        var initial = string.Join(',', founders.Select(one => $"{Names[one]}={_cluster.Members[one].PeerUrl}"));
        Array.ForEach(founders, one => Start(one, ["--name", $"{Names[one]}", "--initial-cluster", initial]));
        await _cluster.ReadyAsync(founders);
        await _network.IdentifyAsync(_cluster, founders);
        await RunAsync("rule set account/ --keep-together 2");
        await RunAsync($"topics create {SiteClients.Topic} --partitions 1", done: "exists");
        using var clients = new SiteClients(_cluster, 0);
        await clients.WriteAsync("account/1/early");
        await AddAsync(3, " --learner");
        await clients.WriteAsync("copied");
        await _cluster.UntilAsync("the rule has split the keys", async () =>
            (await RunAsync("region list")).Contains("account0 .. (last)", StringComparison.Ordinal));
        await CatchUpAsync(3);
    }

    // No byte passes between the sites, and one voter is down. A write that waited for the second site would never end.
    private async Task LoseFirstSiteAsync()
    {
        await RunAsync("member safe-to-stop c --wait");
        await _network.SeparateAsync(_cluster, 3, 0, 1, 2);
        _cluster.Members[2].Kill();
        using var clients = new SiteClients(_cluster, 0);
        await clients.WriteAsync("account/1/lost");
        await clients.WriteAsync("lost");
        await RunAsync("topics create lost", done: "exists");
    }

    private async Task RecoverAsync()
    {
        await _cluster.StopAsync(_endpoint = 3);
        var (code, said) = await MemberProcess.RunAsync("recover", _cluster.Members[3].DataPath, "--give-up-others");
        _output.WriteLine(said);
        Assert.Equal(0, code);
        Assert.Matches(@"is a learner in (\d+) of \1 groups", said);
        _cluster.Members[3].Start();
        await _cluster.ReadyAsync(3);
        using var clients = new SiteClients(_cluster, 3);
        await clients.WriteAsync("recovered");
        await clients.AssertHasAsync(["account/1/early", "copied", "recovered"]);
        Assert.DoesNotContain("lost", await RunAsync("topics"), StringComparison.Ordinal);

        // The first site still has a majority.
        _network.Heal();
        _cluster.Members[2].Start();
        foreach (var old in _cluster.Members[..3])
        {
            await _cluster.UntilAsync($"{old.Name} is fenced", () => Task.FromResult(
                old.ExitCode == 3 && old.Said.Any(line => line.Contains("`recover`", StringComparison.Ordinal))));
        }

        await AddAsync(4);
        await AddAsync(5);
    }

    private async Task SwitchBackAsync()
    {
        await AddAsync(6, " --learner");
        await CatchUpAsync(_endpoint = 6);
        using var clients = new SiteClients(_cluster, 6);
        List<string> written = ["account/1/early", "copied", "recovered"];
        var switching = SwitchAsync();
        while (!switching.IsCompleted)
        {
            written.Add($"{(written.Count % 2 == 0 ? "account" : "user")}/{written.Count}");
            await clients.WriteAsync(written[^1]);
        }

        await switching;
        await clients.AssertHasAsync(written);
        _output.WriteLine($"Each part has all {written.Count} writes.");
    }

    private async Task SwitchAsync()
    {
        await FollowAsync("member promote a", done: "can only promote a learner member");
        await AddAsync(7);
        await AddAsync(8);
        foreach (var old in (int[])[3, 4, 5])
        {
            await FollowAsync($"member remove {Names[old]}", done: "MEMBER is");
            await _cluster.UntilAsync($"m{old} exits", () => Task.FromResult(_cluster.Members[old].ExitCode == 3));
        }
    }

    private async Task AddAsync(int member, string options = "")
    {
        var (command, url) = ($"member add {Names[member]}{options} --peer-urls", _cluster.Members[member].PeerUrl);
        Assert.Contains($"sampan {command} ", _page, StringComparison.Ordinal);
        await RunAsync($"{command} {url}", done: "already exists");
        var initial = $"{Names[member]}={url},{Names[_endpoint]}={_cluster.Members[_endpoint].PeerUrl}";
        Start(
            member,
            ["--name", $"{Names[member]}", "--initial-cluster", initial, "--initial-cluster-state", "existing"]);
        await _cluster.ReadyAsync(member);
        await _network.IdentifyAsync(_cluster, member);
    }

    private void Start(int member, string[] flags)
    {
        var process = _cluster.Members[member];
        process.MoreFlags =
        [
            .. flags, "--zone", ZoneOf(member), "--listen-kafka-address", process.KafkaAddress,
            "--heartbeat-interval", "100", "--election-timeout", "2000",
        ];
        process.Start();
    }

    private async Task CatchUpAsync(int learner)
    {
        using var http = new HttpClient { BaseAddress = _cluster.Members[learner].Endpoint };
        await _cluster.UntilAsync("the learner has all data", async () =>
        {
            using var answer = await http.GetAsync(new Uri("/readyz/learner_caught_up", UriKind.Relative));
            return answer.IsSuccessStatusCode;
        });
    }

    private Task<string> FollowAsync(string command, string? done = null)
    {
        Assert.Contains($"sampan {command} --endpoints", _page, StringComparison.Ordinal);
        return RunAsync(command, done);
    }

    // A command can be too early. It can also take effect after its time limit; the next attempt then says `done`.
    private async Task<string> RunAsync(string command, string? done = null)
    {
        var (code, said) = (0, string.Empty);
        await _cluster.UntilAsync(command, async () =>
        {
            (code, said) = await MemberProcess
                .RunAsync([.. command.Split(' '), "--endpoints", _cluster.Members[_endpoint].Endpoint.Authority])
                .WaitAsync(TimeSpan.FromMinutes(10), MemberCluster.Time);
            _output.WriteLine($"{MemberCluster.Time.GetUtcNow():T} sampan {command}\n{said}");
            return code == 0 || (done is not null && said.Contains(done, StringComparison.Ordinal));
        });
        return said;
    }
}
