using System.CommandLine;
using System.CommandLine.Invocation;
using System.CommandLine.Parsing;

namespace Sampan.Cli.Commands;

/// <summary>The commands that ask in a terminal before they begin, because they cannot be undone.</summary>
internal static class DestructiveCommands
{
    // A question gets the arguments in place of the asterisk. A command with an option asks only if that is given.
    private static readonly (string Path, string? Option, string Question)[] _all =
    [
        ("topics delete", null, "Delete the topic * with all its messages?"),
        ("consumers delete", null, "Delete the offsets of *?"),
        ("consumers reset", null, "Replace the offsets of *? Its consumers will skip or repeat messages."),
        ("kv delete", "--prefix", "Delete all keys that begin with '*'?"),
        ("config delete", null, "Delete * with all its releases?"),
        ("member remove", null, "Remove * for good? It cannot return with its data."),
        ("member replace", null, "Give up the data of *?"),
        ("upgrade finish", null, "Allow new formats? A rollback can then become impossible."),
    ];

    /// <summary>Makes these commands ask.</summary>
    public static void Guard(Command root)
    {
        foreach (var (path, option, question) in _all)
        {
            var command = path.Split(' ').Aggregate(root, (parent, name) => parent.Subcommands.Single(
                one => string.Equals(one.Name, name, StringComparison.Ordinal)));
            var action = command.Action as AsynchronousCommandLineAction ?? throw new InvalidOperationException(path);
            command.SetAction(async (parsed, stop) =>
            {
                var console = parsed.InvocationConfiguration;
                var names = parsed.CommandResult.Children.OfType<ArgumentResult>().SelectMany(one => one.Tokens);
                var text = PlainText.Line(string.Join(" in ", names.Select(token => token.Value)));
                return (option is not null && !parsed.GetValue<bool>(option))
                    || await Confirmation.AskAsync(
                        question.Replace("*", text, StringComparison.Ordinal), console.Error, stop)
                    ? await action.InvokeAsync(parsed, stop)
                    : await Running.FailAsync(console, Confirmation.Declined);
            });
        }
    }
}
