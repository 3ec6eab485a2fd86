using System.CommandLine;
using Sampan.Cli.Commands;
using Sampan.Cli.Connections;
using Sampan.Cli.KeyValues;
using Sampan.Cli.Members;
using Sampan.Placement;
using Sampan.Placement.Commands;
using Sampan.Placement.Queries;
using Sampan.Placement.State;

namespace Sampan.Cli.Regions;

/// <summary><c>sampan region</c>: shows and changes how the key-value store is divided.</summary>
internal static class RegionCommand
{
    private const int DecisionsMax = 1000;
    private const string NeverUsed =
        "There are no regions: the key-value store and the message queue were never used.";

    private static readonly TimeSpan _longestPause = TimeSpan.FromDays(30);

    /// <summary>Creates the command.</summary>
    public static Command Create()
    {
        var connection = ConnectionOptions.ForKeyValues();
        var command = new ExplainedCommand(
            "region",
            "Lists, splits, merges and moves regions (ranges of keys).",
            """
            A region is a range of keys that is replicated on some of the members. The
            cluster splits, merges and moves regions automatically; `history` shows why.
            `split`, `merge`, `move` and `lead` wait until the change is complete. Ctrl-C
            stops only the waiting, not the change. The regions q1, q2 ... store the
            messages of the queue; they move, but never split or merge.

            Examples:
              sampan region list
              sampan region split 1 --at order/
              sampan region pause --for 2h
            """)
        {
            List(connection),
            History(connection),
            Split(connection),
            Merge(connection),
            Move(connection),
            Lead(connection),
            Drain(connection),
            Pause(connection),
            Resume(connection),
            Rescue(connection),
        };
        connection.AddTo(command);
        return command;
    }

    private static Command List(ConnectionOptions connection)
    {
        var format = new Option<string>("--write-out", "-w")
        {
            Description = "The output format: table or json.",
            HelpName = "format",
            DefaultValueFactory = _ => "table",
        };
        format.AcceptOnlyFromAmong("table", "json");
        var command = new Command("list", "Lists the regions in key order.") { format };
        command.SetAction((parsed, cancellation) => connection.RunClientAsync(parsed, async client =>
        {
            var output = parsed.InvocationConfiguration.Output;
            var placement = await PlacementAccess.FindAsync(client, cancellation);
            if (parsed.GetValue(format) is "json")
            {
                await RegionJson.WriteAsync(placement, output, cancellation);
                return 0;
            }

            if (placement is null)
            {
                return await SayAsync(parsed, NeverUsed);
            }

            RegionRows.Write(placement, output);
            var draining = placement.Members.Where(member => member.IsDraining).Select(member => member.Name).ToArray();
            if (draining.Length > 0)
            {
                await Running.WriteLineAsync(output, $"Draining: {string.Join(' ', draining)}");
            }

            if (await placement.ReadAsync(new ReadPause(), cancellation) is { } end)
            {
                await Running.WriteLineAsync(output, $"Only repairs until {RegionRows.Time(end)} UTC.");
            }

            foreach (var warning in await placement.ReadAsync(new ListWarnings(), cancellation))
            {
                await Running.WriteLineAsync(output, $"Warning: {warning}.");
            }

            return 0;
        }));
        return command;
    }

    private static Command History(ConnectionOptions connection)
    {
        var region = Ids.Region("The region, such as 17 or q1. [default: all regions]");
        region.Arity = ArgumentArity.ZeroOrOne;
        var limit = Numbers.Option("--limit", "The maximum number of decisions to show.", 20, (1, DecisionsMax));
        var command = new Command("history", "Lists recent placement decisions and their reasons, newest first.")
        {
            region, limit,
        };
        command.SetAction((parsed, cancellation) => connection.RunClientAsync(parsed, async client =>
        {
            var placement = await PlacementAccess.FindAsync(client, cancellation);
            var decisions = placement is null
                ? []
                : await placement.ReadAsync(
                    new ListDecisions(parsed.GetValue(region), parsed.GetValue(limit)), cancellation);
            if (decisions.Length == 0)
            {
                return await SayAsync(parsed, "There were no decisions.");
            }

            RegionRows.Write(decisions, parsed.InvocationConfiguration.Output);
            return 0;
        }));
        return command;
    }

    private static Command Split(ConnectionOptions connection)
    {
        var at = KeyArguments.Key("--at", "The first key of the new region. [default: the key that halves the data]");
        var command = new Command("split", "Splits a region in two.") { at };
        return Change(connection, command, (parsed, placement, region) =>
        {
            var key = parsed.GetResult(at) is null ? null : parsed.GetValue(at).Memory.ToArray();
            return (Goal.OfSplit(placement.FindEmptyRegionFor(region), key), null);
        });
    }

    private static Command Merge(ConnectionOptions connection) => Change(
        connection,
        new Command("merge", "Merges a region into its smaller neighbor."),
        (_, placement, region) => region.Keys is not { } keys
            ? (null, $"Region {RegionNumber.NameOf(region.Region)} has no keys.")
            : placement.Regions.Select(other => other.Report)
                .OfType<ReportedRegion>()
                .Where(other => other.Keys is { } next && (keys.IsFollowedBy(next) || next.IsFollowedBy(keys)))
                .MinBy(other => other.Bytes) is { } target
                    ? (Goal.OfMerge(target.Region), null)
                    : (null, $"Region {region.Region} has all keys, so it has no neighbor."));

    private static Command Move(ConnectionOptions connection)
    {
        var from = MemberOption("--from", "The member that has the replica now.");
        var to = MemberOption("--to", "The member that receives the replica.");
        var command = new Command("move", "Moves a replica of a region to another member.") { from, to };
        return Change(connection, command, (parsed, placement, region) =>
        {
            var (source, target) = (Find(parsed, from, placement), Find(parsed, to, placement));
            return source.Problem is null && target.Problem is null
                ? (Goal.OfMembers(Replace(region.Voters), Replace(region.Learners)), null)
                : (null, source.Problem ?? target.Problem);

            IEnumerable<ulong> Replace(ulong[] members) =>
                members.Select(member => member == source.Member ? target.Member : member);
        });
    }

    private static Command Lead(ConnectionOptions connection)
    {
        var to = MemberOption("--to", "The new leader, which must be a voter of the region.");
        var command = new Command("lead", "Transfers the leadership of a region.") { to };
        return Change(connection, command, (parsed, placement, _) =>
            Find(parsed, to, placement) is { Problem: { } problem } ? (null, problem)
            : (Goal.OfLeader(Find(parsed, to, placement).Member), null));
    }

    // Programs with their own stores have no members of etcd's API, which `sampan member drain` needs.
    private static Command Drain(ConnectionOptions connection)
    {
        var from = MemberOption("--from", "The member to drain.");
        var isEnd = new Option<bool>("--end")
        {
            Description = "Stops draining, so that the member can hold regions again.",
        };
        var command = new Command("drain", "Moves all regions off a member or an embedded store.")
        {
            from, isEnd,
        };
        command.SetAction((parsed, cancellation) => connection.RunClientAsync(parsed, async client =>
        {
            var console = parsed.InvocationConfiguration;
            var placement = await PlacementAccess.OpenAsync(client, cancellation);
            var (id, problem) = Find(parsed, from, placement);
            var member = new Protocol.Etcd.Member { ID = id, Name = placement.NameOf(id) };
            return await (problem is not null ? Running.FailAsync(console, problem)
                : parsed.GetValue(isEnd) ? MemberRegions.EndDrainingAsync(client, member, console, cancellation)
                : MemberRegions.DrainAsync(
                    client, member, await FindRemovalAsync(), console, cancellation));

            async Task<string> FindRemovalAsync() =>
                await connection.FindMemberAsync(parsed, id, cancellation) is { } found
                    ? $"member remove {found.Name}"
                    : $"group placement remove {id}";
        }));
        return command;
    }

    private static Command Pause(ConnectionOptions connection)
    {
        var time = new Option<TimeSpan?>("--for")
        {
            Description = "The duration, such as 30m or 2h; at most 30d. [default: 1h]",
            HelpName = "time",
            CustomParser = parsed =>
            {
                var text = parsed.Tokens[^1].Value;
                if (Durations.TryParse(text) is { } duration && duration > TimeSpan.Zero && duration <= _longestPause)
                {
                    return duration;
                }

                parsed.AddError($"--for is '{text}'; it must be a time such as 30m, 2h or 1d, up to 30d.");
                return default;
            },
        };
        var command = new Command("pause", "Pauses automatic splits, merges and moves. Repairs continue.") { time };
        command.SetAction((parsed, cancellation) => connection.RunClientAsync(parsed, async client =>
        {
            var end = Durations.Now + (parsed.GetValue(time) ?? TimeSpan.FromHours(1));
            var placement = await PlacementAccess.OpenAsync(client, cancellation);
            await placement.ProposeAsync(new PauseDecisions(end), cancellation);
            return await SayAsync(
                parsed, $"Only repairs until {RegionRows.Time(end)} UTC. `sampan region resume` ends this.");
        }));
        return command;
    }

    private static Command Resume(ConnectionOptions connection)
    {
        var command = new Command("resume", "Resumes automatic splits, merges and moves.");
        command.SetAction((parsed, cancellation) => connection.RunClientAsync(parsed, async client =>
        {
            var placement = await PlacementAccess.OpenAsync(client, cancellation);
            await placement.ProposeAsync(new PauseDecisions(null), cancellation);
            return await SayAsync(parsed, "The cluster splits, merges and moves regions again.");
        }));
        return command;
    }

    private static ExplainedCommand Rescue(ConnectionOptions connection)
    {
        var command = new ExplainedCommand(
            "rescue",
            "Recovers regions that have lost their majority.",
            """
            First remove the members that are permanently lost, with `sampan member remove`
            (for embedded stores, `sampan group placement remove`). All other members must
            be running. The keys are copied from the most recent remaining replica, so the
            last writes can be missing. Regions that have a majority keep their keys.

            A region of the message queue continues from its most recent remaining replica,
            so the last messages can be missing. The other messages keep their offsets, and
            the setting kafka-skip-offsets decides those of new ones. The files of its other
            replicas are moved to folders such as queue/q1-damaged-1.

            The command first prints what can be lost. In a terminal, it then asks you to
            confirm.
            """);
        var dryRun = new Option<bool>("--dry-run") { Description = "Prints what can be lost, and changes nothing." };
        command.Add(dryRun);
        command.SetAction((parsed, cancellation) => connection.RunClientAsync(parsed, async client =>
        {
            if (await PlacementAccess.FindAsync(client, cancellation) is not { } placement)
            {
                return await SayAsync(parsed, NeverUsed);
            }

            var losses = await RescuePreview.ReadAsync(client, placement, cancellation);
            foreach (var loss in losses)
            {
                await SayAsync(parsed, loss);
            }

            var summary = losses.Length == 0 ? "No region with data is known to be lost." : "Nothing was changed.";
            var console = parsed.InvocationConfiguration;
            return parsed.GetValue(dryRun) ? await SayAsync(parsed, summary)
                : await Confirmation.AskAsync("Rescue the regions?", console.Error, cancellation)
                    ? await placement.RescueAsync(console, cancellation)
                : await Running.FailAsync(console, Confirmation.Declined);
        }));
        return command;
    }

    // The function returns the goal of a region, or why it cannot have one.
    private static Command Change(
        ConnectionOptions connection,
        Command command,
        Func<ParseResult, PlacementAccess, ReportedRegion, (Goal? Goal, string? Problem)> find)
    {
        var number = Ids.Region("The region as `list` shows it, such as 17 or q1.");
        command.Add(number);
        command.SetAction((parsed, cancellation) => connection.RunClientAsync(parsed, async client =>
        {
            var placement = await PlacementAccess.FindAsync(client, cancellation);
            var region = placement?.Regions.FirstOrDefault(one => one.Region == parsed.GetValue(number))?.Report;
            if (placement is null || region is null)
            {
                return await Running.FailAsync(
                    parsed.InvocationConfiguration,
                    $"There is no region {RegionNumber.NameOf(parsed.GetValue(number))}. `sampan region list` shows "
                    + "all.");
            }

            var (goal, problem) = find(parsed, placement, region);
            return goal is null
                ? await Running.FailAsync(parsed.InvocationConfiguration, problem ?? string.Empty)
                : await placement.DecideAsync(region, goal, parsed.InvocationConfiguration, cancellation);
        }));
        return command;
    }

    private static Option<string> MemberOption(string name, string description) => new(name)
    {
        Description = description,
        HelpName = "member",
        Required = true,
    };

    private static (ulong Member, string? Problem) Find(
        ParseResult parsed, Option<string> option, PlacementAccess placement)
    {
        var name = parsed.GetValue(option);
        return placement.Members.FirstOrDefault(
            member => string.Equals(member.Name, name, StringComparison.Ordinal)) is { } found
            ? (found.Report.Store, null)
            : (0, $"{option.Name} is '{name}'; it must be one of "
                + $"{string.Join(", ", placement.Members.Select(member => member.Name))}.");
    }

    /// <summary>Writes a line, and returns the exit code.</summary>
    public static async Task<int> SayAsync(ParseResult parsed, string line)
    {
        await Running.WriteLineAsync(parsed.InvocationConfiguration.Output, line);
        return 0;
    }
}
