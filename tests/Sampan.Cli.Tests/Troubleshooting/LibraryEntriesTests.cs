using Sampan.Server.Options;
using Sampan.TestClusters;
using Sampan.TestSupport;
using Sampan.TestSupport.Processes;

namespace Sampan.Cli.Tests.Troubleshooting;

/// <summary>
/// Purpose: a member whose program was installed without RocksDB's library refuses the requests that need it, says so,
/// and serves all others.
/// </summary>
[Trait("Level", "Slow")]
public sealed class LibraryEntriesTests : IDisposable
{
    private const string Missing = "the key-value store needs RocksDB's library, which cannot be loaded: copy ";

    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-library-").FullName;

    public LibraryEntriesTests()
    {
        Directory.CreateDirectory(Programs);
        foreach (var file in Directory.GetFiles(Path.GetFullPath("..", TestedProgram.Path))
            .Where(file => Path.GetFileName(file) is not "librocksdb.so"))
        {
            File.Copy(file, Path.Combine(Programs, Path.GetFileName(file)));
        }
    }

    private string Programs => Path.Combine(_folder, "bin");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_member_refuses_the_first_write_and_the_cluster_creates_no_regions()
    {
        var options = TestStore.OptionsOf(1, _folder)[0];
        using var member = Start(options);
        TroubleshootingPage.Explains("needs RocksDB's library", "copy the file", await member.LineAsync("[8095]"));

        var put = await member.WhileRunningAsync(RunAsync("kv put user/1 ada", options));
        Assert.Equal(1, put.Code);
        Assert.StartsWith($"sampan: {Missing}", put.Error, StringComparison.Ordinal);
        Assert.EndsWith($" to {Programs}, and restart.\n", put.Error, StringComparison.Ordinal);

        // A cluster that does not use the key-value store lacks nothing.
        await AssertServesAsync(member, options);
        Assert.Equal(string.Empty, (await RunAsync("status", options)).Error);
    }

    [Fact]
    public async Task A_member_starts_with_its_regions_and_serves_them_again_when_it_has_the_library()
    {
        var options = TestStore.OptionsOf(1, _folder)[0];
        await using (var complete = await ServerRuns.StartAsync(options))
        {
            await PutAsync(options);
        }

        using (var member = Start(options))
        {
            await AssertServesAsync(member, options);
            Assert.Contains(Missing, (await RunAsync("kv get user/1", options)).Error, StringComparison.Ordinal);
            await AssertSeenAsync(member, options);
        }

        await using var again = await ServerRuns.StartAsync(options);
        await again.GetAsync("healthy");
        Assert.Equal("ada\n", (await RunAsync("kv get user/1", options)).Output);
    }

    [Fact]
    public async Task The_other_members_take_the_first_write()
    {
        var options = TestStore.OptionsOf(3, _folder);
        using var member = Start(options[0]);
        await using var others = await TestCluster.StartAsync(options[1..]);
        await AssertServesAsync(member, options[0]);

        await member.WhileRunningAsync(PutAsync(options));
        Assert.Equal("ada\n", (await RunAsync("kv get user/1", options)).Output);
        await AssertSeenAsync(member, options[0]);
        await AssertServesAsync(member, options[0]);
    }

    [Fact]
    public async Task The_only_member_with_the_library_names_the_others()
    {
        var options = TestStore.OptionsOf(3, _folder);
        using var first = Start(options[0]);
        using var second = Start(options[1]);
        await using var third = await ServerRuns.StartAsync(options[2]);
        string error;
        do
        {
            // The first write can reach the region before the members have reported.
            var put = RunAsync("kv put user/1 ada", options[2]);
            error = (await first.WhileRunningAsync(second.WhileRunningAsync(put))).Error;
            Assert.NotEmpty(error);
        }
        while (!error.Contains("region 1 has no majority: ", StringComparison.Ordinal));

        Assert.Contains($"on member store0, {Missing}", error, StringComparison.Ordinal);
        Assert.Contains($"on member store1, {Missing}", error, StringComparison.Ordinal);
        await AssertServesAsync(first, options[0]);
    }

    private static Task<CommandRun> RunAsync(string command, params ServerOptions[] members) => CommandRun.OfAsync(
        [.. command.Split(' '), "--endpoints", string.Join(',', members.Select(member => member.ClientUrls[0]))]);

    // On a slow machine, the creation of the groups can take longer than the command waits.
    private static async Task PutAsync(params ServerOptions[] members)
    {
        string error;
        do
        {
            error = (await RunAsync("kv put user/1 ada", members)).Error;
        }
        while (error.Contains(" within ", StringComparison.Ordinal));

        Assert.Equal(string.Empty, error);
    }

    private static async Task AssertServesAsync(ChildProcess member, ServerOptions options)
    {
        // Only its client is used.
        await using var client = new TestStore(options);
        if (!member.Output.Contains("ready to serve", StringComparison.Ordinal))
        {
            await member.LineAsync("ready to serve");
        }

        await member.WhileRunningAsync(client.PutAsync("healthy", "yes"));
        Assert.Equal("yes", await member.WhileRunningAsync(client.GetAsync("healthy")));
    }

    private static async Task AssertSeenAsync(ChildProcess member, ServerOptions options)
    {
        var warning = $"Warning: on member {options.Name}, {Missing}";
        await Poll.UntilContainsAsync(
            warning, async () => (await member.WhileRunningAsync(RunAsync("region list", options))).Output);

        var status = await RunAsync("status", options);
        Assert.Equal(1, status.Code);
        Assert.Contains(Missing, status.Error, StringComparison.Ordinal);
    }

    private ChildProcess Start(ServerOptions options) => new(
        Path.Combine(Programs, "sampan"),
        "server", "--name", options.Name, "--data-dir", options.DataPath, "--listen-client-urls", options.ClientUrls[0],
        "--listen-peer-urls", $"http://{options.PeerEndpoint}",
        "--initial-advertise-peer-urls", $"http://{options.PeerEndpoint}",
        "--initial-cluster",
        string.Join(',', options.Members.Select(one => $"{one.Name}=http://{one.PeerUrl.Authority}")));
}
