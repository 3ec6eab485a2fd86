using System.CommandLine;
using System.CommandLine.Parsing;
using Sampan.Cli.Commands;
using Sampan.Cli.Serving;

namespace Sampan.Cli.Tests;

/// <summary>Purpose: no value of an option or argument is taken for something else.</summary>
public sealed class ValuesTests
{
    private static readonly Command _root = SampanCommand.Create();

    public static TheoryData<string> Values =>
    [
        "@data", "@", "--", "-", "-h", "--help", "--name", "--name=b", "-w=json", "a=b", "=", "a:b", "[suggest]", "",
        " ",
    ];

    [Theory]
    [MemberData(nameof(Values))]
    [Trait("Level", "Slow")]
    public void Each_option_of_each_command_gets_its_value_as_it_is(string value)
    {
        var count = 0;
        foreach (var (path, command) in Commands(_root, []))
        {
            foreach (var option in command.Options.Where(option => option.Arity.MinimumNumberOfValues > 0))
            {
                foreach (var name in option.Aliases.Append(option.Name))
                {
                    AssertGets(value, [.. path, $"{name}={value}"], option.Name);
                    // The value of etcd's boolean flags must follow an equals sign.
                    if (path is not [ServerCommand.Name] || ServerCommand.Normalize(name) == name)
                    {
                        AssertGets(value, [.. path, name, value], option.Name);
                    }

                    count++;
                }
            }
        }

        Assert.InRange(count, 100, int.MaxValue);
    }

    [Theory]
    [MemberData(nameof(Values))]
    public void Each_argument_gets_its_value_as_it_is(string value)
    {
        var count = 0;
        foreach (var (path, command) in Commands(_root, []))
        {
            var values = Enumerable.Repeat(value, command.Arguments.Count).ToArray();
            Assert.Equal(values, ArgumentsOf([.. path, "--", .. values]));
            if (!value.StartsWith('-'))
            {
                Assert.Equal(values, ArgumentsOf([.. path, .. values]));
            }

            count += values.Length;
        }

        Assert.InRange(count, 20, int.MaxValue);
    }

    /// <summary>An option of a command can also follow the names of its subcommands.</summary>
    [Fact]
    public void An_option_of_an_outer_command_gets_its_value_as_it_is() =>
        AssertGets("--endpoints=b", ["member", "list", "--endpoints", "--endpoints=b"], "--endpoints");

    /// <summary>An empty value does not make the next flag the value.</summary>
    [Fact]
    public void An_empty_value_ends_before_the_next_flag()
    {
        AssertGets(string.Empty, ["server", "--name=", "--data-dir", "d"], "--name");
        AssertGets("d", ["server", "--name=", "--data-dir", "d"], "--data-dir");
    }

    [Theory]
    [InlineData("DIR is empty;", "inspect", "store", "")]
    [InlineData("FILE is empty;", "snapshot", "status", "")]
    [InlineData("FILE is empty;", "config", "import", "shop", "")]
    [InlineData("--scheduler is empty;", "jobs", "pause", "a", "--scheduler=")]
    [InlineData("TLS is not possible: --cacert is empty.", "member", "list", "--cacert", "")]
    public async Task An_empty_value_is_refused_by_the_name_of_its_field(string sentence, params string[] arguments)
    {
        var run = await CommandRun.OfAsync(arguments);
        Assert.Equal((1, string.Empty), (run.Code, run.Output));
        Assert.StartsWith($"sampan: {sentence}", run.Error, StringComparison.Ordinal);
        Assert.Equal(1, run.Error.Count(letter => letter == '\n'));
    }

    [Theory]
    [InlineData("--unknown")]
    [InlineData("--unknown=secret")]
    [InlineData("-z")]
    public void Each_command_refuses_an_unknown_option(string word)
    {
        foreach (var (path, _) in Commands(_root, []))
        {
            var mistake = MistakeOf([.. path, word]);
            Assert.StartsWith($"there is no option '{word.Split('=')[0]}'", mistake, StringComparison.Ordinal);
            Assert.DoesNotContain("secret", mistake, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void Each_command_knows_its_options()
    {
        var root = SampanCommand.Create();
        foreach (var (path, command) in Commands(root, []))
        {
            var names = command.Options.SelectMany(option => option.Aliases.Append(option.Name));
            Assert.Null(OptionValues.FindUnknown(root, [.. path, .. names.Select(name => $"{name}=1")]));
        }
    }

    [Theory]
    [InlineData("config set shop Limit=5 --percentage=10", "there is no option '--percentage'; did you mean --percent")]
    [InlineData("config set shop Limit=5 -percent=10", "there is no option '-percent'; did you mean --percent?")]
    [InlineData("kv put --tll 5m a b", "there is no option '--tll'; did you mean --ttl?")]
    [InlineData("backup save --force", "there is no option '--force'. If it is an argument, put it after `--`.")]
    [InlineData("kv pt a b --ttl 5m", "there is no command 'pt'")]
    [InlineData("kv put a -- --tll", null)]
    [InlineData("kv add a -5", null)]
    [InlineData("kv put -Xq3 -----BEGIN", null)]
    [InlineData("kv get a --user --b:c", null)]
    [InlineData("kv put --tll --help", null)]
    [InlineData("server -name a -auto-tls", null)]
    public void Only_unknown_options_are_refused(string line, string? mistake) =>
        Assert.StartsWith(mistake ?? "none", MistakeOf(line.Split(' ')) ?? "none", StringComparison.Ordinal);

    [Theory]
    [InlineData("http://root:secret@a:2379")]
    [InlineData("a:2379,root:secret,@secret@b:2379")]
    public void The_error_for_an_endpoint_omits_its_password(string endpoints) => Assert.Contains(
        "--endpoints contains '@'", MistakeOf(["kv", "get", "a", "--endpoints", endpoints]), StringComparison.Ordinal);

    private static string? MistakeOf(string[] arguments) =>
        SampanCommand.FindMistake(SampanCommand.Parse(_root, arguments), arguments);

    private static void AssertGets(string value, string[] arguments, string option)
    {
        var parsed = SampanCommand.Parse(_root, arguments);
        var given = Assert.IsType<OptionResult>(parsed.GetResult(option)).Tokens.Select(token => token.Value);
        Assert.Equal(
            (string.Join(' ', arguments), value, string.Empty),
            (string.Join(' ', arguments), string.Join(" and ", given), string.Join(' ', parsed.UnmatchedTokens)));
    }

    private static string[] ArgumentsOf(string[] arguments) =>
        [.. SampanCommand.Parse(_root, arguments).CommandResult.Tokens.Select(token => token.Value)];

    private static IEnumerable<(string[] Path, Command Command)> Commands(Command command, string[] path) =>
        command.Subcommands.SelectMany(inner => Commands(inner, [.. path, inner.Name])).Append((path, command));
}
