using System.CommandLine;
using System.CommandLine.Parsing;
using Sampan.Cli.Commands;
using Sampan.Cli.Connections;
using Sampan.Placement;

namespace Sampan.Cli.Groups;

/// <summary>The group that a command of <c>sampan group</c> names, and how to reach it.</summary>
internal sealed class GroupTarget
{
    /// <summary>The group.</summary>
    public Argument<ulong> Group { get; } = new("GROUP")
    {
        Description = "The group number, or `placement` for the group that manages the key-value store.",
        CustomParser = ParseGroup,
    };

    /// <summary>The options for connecting.</summary>
    public ConnectionOptions Connection { get; } = ConnectionOptions.ForGroups();

    /// <summary>
    /// Checks the shared arguments for one of the commands. The library does not check arguments that stand before it.
    /// </summary>
    public void Check(CommandResult command)
    {
        if (command.GetResult(Group) is not { Tokens: [var group, ..] })
        {
            command.AddError($"the group is missing, as in `sampan group 1 {command.Command.Name}`.");
        }
        else if (!Ids.TryParseGroup(group.Value, out var id))
        {
            command.AddError(ComplaintOf(group));
        }
        else if (id != RegionNumber.Placement.Value && !Connection.HasEndpoints(command))
        {
            command.AddError("--endpoints is missing; name a store, as in --endpoints 10.0.0.1:8080.");
        }
    }

    /// <summary>The same for a command that covers all groups, and so takes none.</summary>
    /// <param name="command">The command.</param>
    /// <param name="single">The command that does the same for one group.</param>
    public void CheckAll(CommandResult command, string single)
    {
        if (command.GetResult(Group) is { Tokens: [var group, ..] })
        {
            command.AddError(
                $"GROUP is '{group.Value}', but {command.Command.Name} covers all groups. Omit it, or use {single}.");
        }
        else
        {
            CheckOneOrAll(command);
        }
    }

    /// <summary>The same for a command that covers all groups unless it names one.</summary>
    public void CheckOneOrAll(CommandResult command)
    {
        if (command.GetResult(Group) is { Tokens.Count: > 0 })
        {
            Check(command);
        }
        else if (!Connection.HasEndpoints(command))
        {
            command.AddError("--endpoints is missing; name a store, as in --endpoints 10.0.0.1:8080.");
        }
    }

    private static string ComplaintOf(Token group) =>
        $"GROUP is '{group.Value}'; it must be a number above 0, or placement.";

    private static ulong ParseGroup(ArgumentResult parsed)
    {
        var id = 0UL;
        if (parsed.Tokens is [.., var group] && !Ids.TryParseGroup(group.Value, out id))
        {
            parsed.AddError(ComplaintOf(group));
        }

        return id;
    }
}
