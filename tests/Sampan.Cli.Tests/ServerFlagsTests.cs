using Sampan.Server.Options;
using Sampan.TestClusters;

namespace Sampan.Cli.Tests;

/// <summary>
/// Purpose: `sampan server` accepts flags in etcd's forms. Each command line ends with an error that shows the parsed
/// value.
/// </summary>
[Trait("Level", "Slow")]
public sealed class ServerFlagsTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-flags-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("--name is 'a b'; it must be a name", "-name", "a b")]
    [InlineData("--name is 'a b'; it must be a name", "-name=a b")]
    [InlineData("--name is 'a b'; it must be a name", "--name=a b")]
    [InlineData("--name is 'a b'; it must be a name", "--name", "c", "-name", "a b")]
    [InlineData("--name is 'a b'; it must be a name", "--enable-pprof", "--name", "a b")]
    [InlineData("--name is 'a b'; it must be a name", "-auto-tls=false", "-log-outputs", "stderr", "--name=a b")]
    [InlineData("--quota-backend-bytes is '-2'; it must be", "--quota-backend-bytes", "-2")]
    [InlineData("--initial-cluster is 'a=http://h:1'; it must be", "-initial-cluster=a=http://h:1")]
    [InlineData("--auto-tls is 'true'; it must be used with a URL in", "--auto-tls")]
    [InlineData("--auto-tls is 'true'; it must be used with a URL in", "-auto-tls=false", "-auto-tls")]
    [InlineData("--discovery-srv is 'a.example', but this version has no", "--discovery-srv", "a.example")]
    [InlineData("--config-file is empty;", "-config-file", "")]
    [InlineData("The settings file cannot be read", "--config-file", "", "-config-file", "/nowhere/at.yml")]
    [InlineData("Unrecognized command or argument '-nmae'.", "-nmae", "a")]
    [InlineData("--name is 'a b'; it must be a name", "--auto-tls", "false", "--name=a b")]
    [InlineData("Unrecognized command or argument 'off'.", "--auto-tls", "off")]
    [InlineData("Unrecognized command or argument 'b'.", "--name", "a", "b")]
    [InlineData("Required argument missing for option: '--name'.", "-name")]
    public async Task Flags_are_read_as_etcd_reads_them(string sentence, params string[] flags)
    {
        var run = await CommandRun.OfAsync(["server", .. flags]);
        Assert.Equal((1, string.Empty), (run.Code, run.Output));
        Assert.StartsWith($"sampan: {sentence}", run.Error, StringComparison.Ordinal);
        Assert.Equal(1, run.Error.Count(letter => letter == '\n'));
    }

    [Fact]
    public async Task A_refusal_names_the_member_to_which_the_directory_belongs()
    {
        var options = TestStore.OptionsOf(2, _folder);
        await using (var cluster = await TestCluster.StartAsync(options))
        {
            await Troubleshooting.ServerRuns.UntilMembersAreRecordedAsync(options);
        }

        Assert.Contains(
            $"belongs to the member {options[0].Self}, but this node has the URL {Url(options[1])}",
            await RefusalOfAsync(options[1], ("data-dir", options[0].DataPath)),
            StringComparison.Ordinal);
    }

    private static async Task<string> RefusalOfAsync(ServerOptions options, (string Name, string Value) changed)
    {
        var run = await CommandRun.OfAsync(
            "server", "--name", options.Name, "--data-dir", options.DataPath,
            "--listen-client-urls", $"http://{options.ClientEndpoints[0]}", "--listen-peer-urls", Url(options),
            "--initial-advertise-peer-urls", Url(options), "--initial-cluster", string.Join(',', options.Members),
            $"--{changed.Name}", changed.Value);
        Assert.Equal(1, run.Code);
        return run.Error.TrimEnd();
    }

    private static string Url(ServerOptions options) => $"http://{options.PeerEndpoint}";
}
