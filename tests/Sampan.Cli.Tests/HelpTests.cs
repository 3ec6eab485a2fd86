using Sampan.Cli.Commands;
using Sampan.Cli.Output;
using Sampan.Server.Options;

namespace Sampan.Cli.Tests;

/// <summary>Purpose: the help explains the program, and an error about arguments is one line.</summary>
public sealed class HelpTests
{
    /// <summary>Scripts read the commands from "Commands:" to the next empty line.</summary>
    [Theory]
    [InlineData]
    [InlineData("help")]
    [InlineData("--help")]
    public async Task The_help_lists_every_command_under_a_heading(params string[] arguments)
    {
        var run = await CommandRun.OfAsync(arguments);
        Assert.Equal((0, string.Empty), (run.Code, run.Error));
        var list = run.Output.ReplaceLineEndings("\n").Split("Commands:\n")[1].Split("\n\n")[0].Split('\n');
        Assert.Equal(" Run and manage a cluster", list[0]);
        Assert.Equal(
            SampanCommand.Create().Subcommands.Where(command => !command.Hidden).Select(command => command.Name),
            list.Where(line => line.StartsWith("  ", StringComparison.Ordinal)).Select(line => line.Split(' ')[2]));
    }

    [Fact]
    public async Task Only_a_restore_shows_its_group_as_optional()
    {
        var restore = await CommandRun.OfAsync("group", "restore", "--help");
        Assert.Contains("group [<GROUP>] restore", restore.Output, StringComparison.Ordinal);
        var status = await CommandRun.OfAsync("group", "status", "--help");
        Assert.Contains("group <GROUP> status", status.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("dev --members 5")]
    [InlineData("dev --nodes 5")]
    [InlineData("group 1 status --endpoint https://shop --endpoint http://b:1/")]
    [InlineData("group placement status")]
    public void Earlier_and_current_options_are_accepted(string line) =>
        Assert.Empty(SampanCommand.Parse(line.Split(' ')).Errors);

    [Theory]
    [InlineData("status")]
    [InlineData("member list")]
    [InlineData("snapshot save file")]
    [InlineData("alarms")]
    [InlineData("kv get key")]
    [InlineData("region list")]
    [InlineData("rule list")]
    [InlineData("topics")]
    [InlineData("consumers lag")]
    [InlineData("config list")]
    [InlineData("services")]
    [InlineData("discovery")]
    [InlineData("jobs")]
    [InlineData("sagas")]
    [InlineData("shards list")]
    [InlineData("group 1 status")]
    [InlineData("bench put")]
    public void Every_command_connects_with_the_same_options(string line) => Assert.Empty(SampanCommand.Parse(
        [.. line.Split(' '), "--endpoints", "a:1,b:2", "--user", "ann:x", "--insecure-skip-tls-verify"]).Errors);

    [Fact]
    public async Task A_command_that_only_holds_others_shows_them()
    {
        var run = await CommandRun.OfAsync("inspect");
        Assert.Equal((0, string.Empty), (run.Code, run.Error));
        Assert.Equal(run, await CommandRun.OfAsync("help", "inspect"));
        Assert.Contains("snapshot <DIR>", run.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("dev")]
    [InlineData("server")]
    [InlineData("status")]
    [InlineData("member")]
    [InlineData("group")]
    [InlineData("inspect")]
    [InlineData("recover")]
    [InlineData("kv")]
    [InlineData("region")]
    [InlineData("rule")]
    [InlineData("topics")]
    [InlineData("consumers")]
    [InlineData("dead")]
    [InlineData("snapshot")]
    [InlineData("config")]
    [InlineData("services")]
    [InlineData("jobs")]
    [InlineData("sagas")]
    [InlineData("discovery")]
    [InlineData("bench")]
    public async Task Every_command_has_an_example(string command)
    {
        var run = await CommandRun.OfAsync(command, "--help");
        Assert.Equal(0, run.Code);
        Assert.Contains("Example", run.Output, StringComparison.Ordinal);
        Assert.Contains($"sampan {command}", run.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Every_setting_of_a_server_is_a_flag_with_its_default()
    {
        var run = await CommandRun.OfAsync("server", "--help");
        Assert.All(Settings.All, setting =>
        {
            Assert.Contains($"--{setting.Name} ", run.Output, StringComparison.Ordinal);
            Assert.Contains(setting.Help, run.Output, StringComparison.Ordinal);
        });
        Assert.DoesNotContain("--log-level", run.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task What_is_unknown_is_told_without_a_guess()
    {
        var run = await CommandRun.OfAsync("server", "--bogus", "1");
        Assert.Equal(1, run.Code);
        Assert.DoesNotContain("Did you mean", run.Output + run.Error, StringComparison.OrdinalIgnoreCase);
    }

    [Theory]
    [InlineData("/p/bin/sampan", "/p", "bin/sampan")]
    [InlineData("/p/bin/sampan", "/p/bin", "./sampan")]
    [InlineData("/p/bin/sampan", "/other", "/p/bin/sampan")]
    [InlineData("/my p/sampan", "/other", "'/my p/sampan'")]
    [InlineData("/r&d/it's/sampan", "/other", @"'/r&d/it'\''s/sampan'")]
    [InlineData("/usr/bin/dotnet", "/p", "dotnet bin/sampan.dll")]
    public void The_program_can_be_called_as_it_is_told(string process, string current, string expected) =>
        Assert.Equal(expected, ProgramText.Of(process, "/p/bin/", current));

    [Fact]
    public async Task The_version_is_told()
    {
        var run = await CommandRun.OfAsync("--version");
        Assert.Equal(0, run.Code);
        Assert.Matches(@"^\d+\.\d+\.\d+", run.Output);
    }

    [Fact]
    public void PowerShell_gets_its_own_words()
    {
        Assert.Equal("& 'C:\\Program Files\\sampan.exe'", Shell.Power.Run(@"C:\Program Files\sampan.exe"));
        Assert.Equal(@".\sampan.exe", Shell.Power.Run(@".\sampan.exe"));
        Assert.Equal("'it''s'", Shell.Power.Quote("it's"));
        Assert.Equal("$env:A = \"1\"", Shell.Power.Export("A", "1"));
        Assert.Equal("$env:A", Shell.Power.ValueOf("A"));
    }

    [Theory]
    [InlineData(
        "sampan: there is no option '--nmae'; did you mean --name? See `sampan server --help`.",
        "server", "--nmae", "x")]
    [InlineData("sampan: there is no command 'serve'; did you mean server? See `sampan --help`.", "serve")]
    [InlineData("sampan: there is no command 'get'. See `sampan --help`.", "get", "key")]
    [InlineData("sampan: there is no command 'stor'; did you mean store?", "inspect", "stor", "/nowhere")]
    [InlineData("sampan: --name is empty; give it a value", "server", "--name", "")]
    [InlineData("sampan: --election-timeout is '499'; it must be at least 5", "server", "--election-timeout", "499")]
    [InlineData("sampan: The settings file cannot be read", "server", "--config-file", "/nowhere/at.json")]
    [InlineData("sampan: --config-file is empty; give it a value", "server", "--config-file", "")]
    [InlineData("sampan: --port is '0'; it must be a number from 1 to 65526.", "dev", "--port", "0")]
    [InlineData("sampan: --port is '65527'; it must be a number from 1 to 65526.", "dev", "--port", "65527")]
    [InlineData("sampan: --data-dir is empty; give it a value", "dev", "--data-dir", "")]
    [InlineData("sampan: --port is 'x'; it must be a number from 1 to 65526.", "dev", "--port", "x")]
    [InlineData("--endpoints contains 'a:b:c'; use host:port", "status", "--endpoints", "a:b:c")]
    [InlineData("--endpoints contains '127.0.0.1'; use host:port", "status", "--endpoints", "127.0.0.1")]
    [InlineData("use host:port or https://host:port", "status", "--endpoints", "ftp://127.0.0.1:1")]
    [InlineData("--endpoints contains 'http://a:1/b'; use", "bench", "put", "--endpoints", "http://a:1/b")]
    [InlineData("--endpoints is empty; use host:port", "status", "--endpoints", ",")]
    [InlineData("Argument 'x' not recognized.", "bench", "get", "--consistency", "x")]
    [InlineData("sampan: --clients is 0; it must be from 1 to 100000.", "bench", "put", "--clients", "0")]
    [InlineData("sampan: --clients is 'x'; it must be a number.", "bench", "put", "--clients", "x")]
    [InlineData("no option '--consistency'", "bench", "put", "--consistency", "s")]
    [InlineData("sampan: --connections is 0; it must be from 1", "bench", "put", "--connections", "0")]
    [InlineData("sampan: --total is -1; it must be 0 or more.", "bench", "put", "--total", "-1")]
    [InlineData("sampan: --seconds is 0; it must be above 0 and at most", "bench", "put", "--seconds", "0")]
    [InlineData("at most 2592000.", "bench", "put", "--seconds", "2592001")]
    [InlineData("sampan: --keys is 0; it must be 1 or more.", "bench", "put", "--keys", "0")]
    [InlineData("sampan: --key-size is 7; it must be from 8 to 1024.", "bench", "put", "--key-size", "7")]
    [InlineData(
        "sampan: --key-size is 8; it must be large enough for 10000001 different keys.",
        "bench", "put", "--key-size", "8", "--keys", "10000001")]
    [InlineData("sampan: --value-size is -1; it must be from 0", "bench", "put", "--value-size", "-1")]
    [InlineData("sampan: there is no directory /nowhere.", "inspect", "store", "/nowhere")]
    [InlineData("--entries is '-1'; it must be a number from 0 to", "inspect", "log", "/nowhere", "--entries", "-1")]
    [InlineData("Required argument 'DIR' missing", "inspect", "log")]
    [InlineData("sampan: there is no directory /nowhere.", "recover", "/nowhere", "--give-up-others")]
    [InlineData("sampan: DIR is empty", "recover", "")]
    [InlineData("sampan: --survivor is '/none', but there is no such file.", "recover", "/x", "--survivor", "/none")]
    [InlineData("sampan: --describe takes no other option.", "recover", "/nowhere", "--describe", "--give-up-others")]
    [InlineData("sampan: KEY is empty", "kv", "put", "", "value")]
    [InlineData("sampan: --group is 'x'; it must be the ID of a group, or", "recover", "/nowhere", "--group", "x")]
    [InlineData("Required argument 'DIR' missing", "recover")]
    [InlineData("sampan: there is no file /nowhere.", "snapshot", "status", "/nowhere")]
    [InlineData("sampan: there is no file /nowhere.", "snapshot", "restore", "/nowhere", "--data-dir", "/nowhere")]
    [InlineData("Required argument 'FILE' missing", "snapshot", "restore")]
    [InlineData("sampan: --name is 'a b'; it must be a name without", "snapshot", "restore", "x", "--name", "a b")]
    [InlineData(
        "sampan: --initial-cluster is 'b=http://1.1.1.1:1'; it must be a list that contains this member, 'a', once.",
        "snapshot", "restore", "x", "--name", "a", "--initial-cluster", "b=http://1.1.1.1:1")]
    [InlineData(
        "sampan: --bump-revision is '-1'; it must be a number from 0 to 1000000000000000.",
        "snapshot", "restore", "x", "--bump-revision", "-1")]
    [InlineData("sampan: --user must be a name, a colon and a password.", "snapshot", "save", "x", "--user", "root")]
    [InlineData("sampan: No endpoint answers. 127.0.0.1:1: ", "snapshot", "save", "x", "--endpoints", "127.0.0.1:1")]
    [InlineData("The snapshot goes to a file named -.", "snapshot", "save", "-", "--endpoints", "127.0.0.1:1")]
    [InlineData(
        "sampan: --listen-dns-address is '8600'; it must be an IP address of this machine or localhost, and a port",
        "discovery", "--listen-dns-address", "8600")]
    [InlineData("sampan: --listen-http-address is 'a:1'; it must be", "discovery", "--listen-http-address", "a:1")]
    [InlineData("sampan: --listen-consul-address is '1'; it must be", "discovery", "--listen-consul-address", "1")]
    [InlineData("sampan: Required argument 'GROUP' missing for command: 'group'.", "group")]
    [InlineData("sampan: the group is missing, as in `sampan group 1 status`.", "group", "status")]
    [InlineData("sampan: GROUP is 'x'; it must be a number above 0, or placement.", "group", "x", "status")]
    [InlineData(
        "sampan: STORE is '0'; it must be a number above 0.", "group", "1", "add", "0", "--endpoint", "http://a:1")]
    [InlineData("sampan: --endpoints is missing; name a store, as in", "group", "1", "status")]
    [InlineData("--endpoints contains 'a'; use host:port", "group", "1", "status", "--endpoint", "a")]
    [InlineData(
        "sampan: --address is 'a'; it must be host:port.",
        "group", "1", "add", "4", "--address", "a", "--endpoint", "http://a:1")]
    [InlineData(
        "sampan: --header must be a name, a colon and a value",
        "group", "1", "status", "--header", "a", "--endpoint", "http://a:1")]
    [InlineData(
        "sampan: Cannot connect to http://127.0.0.1:1: ", "group", "1", "status", "--endpoint", "http://127.0.0.1:1")]
    public async Task What_is_wrong_is_told_in_a_line_without_a_trace(string sentence, params string[] arguments)
    {
        var run = await CommandRun.OfAsync(arguments);
        Assert.Equal(1, run.Code);
        Assert.Contains(sentence, run.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("   at ", run.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("Usage:", run.Output, StringComparison.Ordinal);
    }
}
