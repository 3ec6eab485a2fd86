using System.CommandLine;
using Sampan.Cli.Commands;
using Command = System.CommandLine.Command;

namespace Sampan.Cli.Groups;

/// <summary><c>sampan group readmit</c>: gives an embedded store that has lost its disk all its groups again.</summary>
internal static class GroupReadmitCommand
{
    /// <summary>Creates the command.</summary>
    public static Command Create(GroupTarget target)
    {
        var store = Ids.Argument("STORE", "The ID of the store that has lost its disk.");
        var command = new ExplainedCommand(
            "readmit",
            "Readmits a store that has lost its disk to all its groups.",
            """
            Start the store with its ID and an empty data directory first, and name another
            store as the endpoint. Groups that have readmitted it are left alone, so you can
            repeat the command.

            Example:
              sampan group readmit 3 --endpoints 10.0.0.1:8080
            """)
        {
            store,
        };
        command.OptionalArgument = target.Group;
        command.Validators.Add(parsed => target.CheckAll(parsed, "replace"));
        command.SetAction((parsed, cancellation) => RunAsync(target, parsed, parsed.GetValue(store), cancellation));
        return command;
    }

    private static Task<int> RunAsync(
        GroupTarget target, ParseResult parsed, ulong store, CancellationToken cancellation) =>
        StoreChange.RunAsync(target, parsed, async client =>
        {
            var groups = await client.Group(0).ReadmitAsync(store, cancellation);
            return groups == 0
                ? $"Store {store} already has all its groups."
                : $"Store {store} is readmitted to {StoreChange.Count(groups)}.";
        });
}
