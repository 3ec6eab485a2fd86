using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;
using System.CommandLine.Parsing;
using Sampan.Cli.Alarms;
using Sampan.Cli.Bench;
using Sampan.Cli.Config;
using Sampan.Cli.Dev;
using Sampan.Cli.Groups;
using Sampan.Cli.Inspect;
using Sampan.Cli.Jobs;
using Sampan.Cli.KeyValues;
using Sampan.Cli.Kubernetes;
using Sampan.Cli.Members;
using Sampan.Cli.Queue;
using Sampan.Cli.Regions;
using Sampan.Cli.Sagas;
using Sampan.Cli.Services;
using Sampan.Cli.Serving;
using Sampan.Cli.Shards;
using Sampan.Cli.Snapshots;

namespace Sampan.Cli.Commands;

/// <summary>The command line of the program.</summary>
internal static class SampanCommand
{
    private const string Name = "sampan";

    /// <summary>Creates the root command with all commands.</summary>
    public static RootCommand Create()
    {
        CommandGroup[] groups =
        [
            new(
                "Run and manage a cluster",
                [
                    DevCommand.Create(), ServerCommand.Create(), StatusCommand.Create(), MemberCommand.Create(),
                    BackupCommand.Create(), SnapshotCommand.Create(), UpgradeCommand.Create(), AlarmsCommand.Create(),
                    UsersCommand.Create(),
                ]),
            new("Use the key-value store", [KvCommand.Create(), RegionCommand.Create(), RuleCommand.Create()]),
            new("Use the message queue", [TopicsCommand.Create(), ConsumersCommand.Create(), DeadCommand.Create()]),
            new(
                "Manage .NET services",
                [
                    ConfigCommand.Create(), ServicesCommand.Create(), DiscoveryCommand.Create(), JobsCommand.Create(),
                    LocksCommand.Create(), QuotasCommand.Create(), SagasCommand.Create(), ShardsCommand.Create(),
                    GrantCommand.Create(),
                ]),
            new("Work with Kubernetes", [KmsCommand.Create(), PodsCommand.Create()]),
            new("Manage applications that embed Sampan", [GroupCommand.Create()]),
            new("Troubleshoot and measure", [InspectCommand.Create(), RecoverCommand.Create(), BenchCommand.Create()]),
        ];
        var root = new RootCommand { DevStoreCommand.Create() };
        foreach (var command in groups.SelectMany(group => group.Commands))
        {
            root.Add(command);
        }

        DestructiveCommands.Guard(root);
        var help = root.Options.OfType<HelpOption>().Single();
        help.Action = new ExplainedHelp(groups);

        // A command that only contains other commands shows its help.
        var all = root.Subcommands.SelectMany(command => command.Subcommands.Prepend(command)).Append(root);
        foreach (var command in all.Where(command => command.Subcommands.Count > 0))
        {
            command.Action ??= help.Action;
        }

        return root;
    }

    /// <summary>Runs a command line. Reports wrong arguments in one line, which also says where to find help.</summary>
    public static async Task<int> RunAsync(
        IReadOnlyList<string> arguments, InvocationConfiguration configuration, CancellationToken cancellation)
    {
        var parsed = Parse(arguments);
        var complaint = FindMistake(parsed, arguments);
        return complaint is not null
            ? await Running.FailAsync(configuration, complaint)
            : await parsed.InvokeAsync(configuration, cancellation);
    }

    /// <summary>Parses a command line. Each value is taken as it is.</summary>
    public static ParseResult Parse(IReadOnlyList<string> arguments) => Parse(Create(), arguments);

    /// <summary>Parses a command line with an existing tree of commands.</summary>
    internal static ParseResult Parse(Command root, IReadOnlyList<string> arguments)
    {
        return root.Parse(
            OptionValues.Join(root, arguments is ["help", ..] ? [.. arguments.Skip(1), "--help"] : arguments),
            // Otherwise, a value that begins with @ names a file of arguments.
            new ParserConfiguration { ResponseFileTokenReplacer = null });
    }

    /// <summary>Returns why a parsed command line must not run, or null.</summary>
    public static string? FindMistake(ParseResult parsed, IReadOnlyList<string> arguments)
    {
        var unknown = parsed.Action is ExplainedHelp
            ? null
            : OptionValues.FindUnknown(parsed.RootCommandResult.Command, arguments);
        return unknown is not null || parsed.Action is ParseErrorAction
            ? ComplaintOf(parsed, unknown)
            : EmptyValueOf(parsed);
    }

    // An unset variable of a script must not name a file or select everything.
    private static string? EmptyValueOf(ParseResult parsed) => parsed.CommandResult.Children
        .Where(given => given.Tokens is [.., { Value: "" }] && given is not ArgumentResult { Argument: MayBeEmpty })
        .Select(given => given is OptionResult option ? option.Option.Name : (given as ArgumentResult)?.Argument.Name)
        .Select(name => $"{name} is empty; give it a value, or leave it out.").FirstOrDefault();

    private static string ComplaintOf(ParseResult parsed, string? unknownOption)
    {
        var command = parsed.CommandResult.Command;
        var path = command is RootCommand ? Name : $"{Name} {string.Join(' ', PathOf(command))}";
        var pointer = $"See `{path} --help`.";
        if (parsed.UnmatchedTokens is [var word, ..] && command is { Subcommands.Count: > 0, Arguments.Count: 0 }
            && !word.StartsWith('-'))
        {
            var meant = command.Subcommands.Where(known => !known.Hidden).Select(known => known.Name)
                .FirstOrDefault(known => Spelling.IsNear(known, word)) ?? CommandToShow(command, path, word);
            return $"there is no command '{word}'" + (meant is null ? ". " : $"; did you mean {meant}? ") + pointer;
        }

        return $"{unknownOption ?? parsed.Errors[0].Message} {pointer}";
    }

    // The word can be the name of a service or a document. Then this is the command that shows it.
    private static string? CommandToShow(Command command, string path, string word) => command.Subcommands
        .Where(known => known is { Name: "list" or "get", Arguments.Count: > 0 })
        .Select(known => $"`{path} {known.Name} {word}`").FirstOrDefault();

    private static IEnumerable<string> PathOf(Command command) => command.Parents.OfType<Command>()
        .Where(parent => parent is not RootCommand).SelectMany(PathOf).Append(command.Name);
}
