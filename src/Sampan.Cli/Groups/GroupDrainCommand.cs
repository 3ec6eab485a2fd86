using System.CommandLine;
using Sampan.Cli.Commands;
using Command = System.CommandLine.Command;

namespace Sampan.Cli.Groups;

/// <summary><c>sampan group drain</c>: moves all groups off an embedded store.</summary>
internal static class GroupDrainCommand
{
    /// <summary>Creates the command.</summary>
    public static Command Create(GroupTarget target)
    {
        var store = Ids.Argument("STORE", "The ID of the store to empty.");
        var to = new Option<ulong>("--to")
        {
            Description = "The store that gets the groups. [default: the stores with the fewest groups]",
            HelpName = "id",
            CustomParser = parsed =>
            {
                if (!Ids.TryParse(parsed.Tokens[^1].Value, out var id))
                {
                    parsed.AddError($"--to is '{parsed.Tokens[^1].Value}'; it must be a number above 0.");
                }

                return id;
            },
        };
        var command = new ExplainedCommand(
            "drain",
            "Moves all groups off a store.",
            """
            Each group replaces the store with another one. If no other store can take its
            place, the store leaves only groups that keep three voters. The store can be
            down, and you can repeat the command. When it succeeds, you can stop the store.

            Example:
              sampan group drain 3 --to 4 --endpoints 10.0.0.1:8080
            """)
        {
            store, to,
        };
        command.OptionalArgument = target.Group;
        command.Validators.Add(parsed => target.CheckAll(parsed, "replace"));
        command.SetAction((parsed, cancellation) =>
            RunAsync(target, parsed, parsed.GetValue(store), parsed.GetValue(to), cancellation));
        return command;
    }

    private static Task<int> RunAsync(
        GroupTarget target, ParseResult parsed, ulong store, ulong to, CancellationToken cancellation) =>
        StoreChange.RunAsync(target, parsed, async client =>
        {
            var groups = await client.Group(0).DrainAsync(store, to, cancellation);
            return groups == 0
                ? $"Store {store} has no groups."
                : $"Store {store} has left {StoreChange.Count(groups)}.";
        });
}
