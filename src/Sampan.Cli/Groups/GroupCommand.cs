using System.CommandLine;
using System.Globalization;
using Sampan.Cli.Commands;
using Sampan.Cli.KeyValues;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Command = System.CommandLine.Command;

namespace Sampan.Cli.Groups;

/// <summary><c>sampan group</c>: shows and changes the members of a group in programs that embed stores.</summary>
internal static class GroupCommand
{
    /// <summary>The exit code after Ctrl+C.</summary>
    public const int InterruptedCode = 130;

    /// <summary>Creates the command.</summary>
    public static Command Create()
    {
        var target = new GroupTarget();
        var command = new ExplainedCommand(
            "group",
            "Manages, backs up and restores a Raft group of embedded stores.",
            """
            Use this command with applications that embed a store and call MapSampan. Any
            store of the group can be the endpoint. Name several endpoints so that the
            command also works while one store is down.

            Start a new store before you add it. Either the new store must know the
            addresses of the other stores, or you pass its address with --address. `add`
            returns when the new store has caught up and is a voter.

            Examples:
              sampan group 1 status --endpoints 10.0.0.1:8080
              sampan group 1 add 4 --address 10.0.0.4:7001 --endpoints 10.0.0.1:8080
              sampan group 1 transfer 3 --endpoints 10.0.0.1:8080
              sampan group 1 save counter.backup --endpoints 10.0.0.1:8080
              sampan group drain 3 --endpoints 10.0.0.1:8080
            """)
        {
            target.Group,
            Status(target),
            Add(
                target,
                "add",
                "Adds a store as a voter, or promotes it if it is a learner.",
                store => (MembershipChange.AddVoter(store), $"Store {store} is a voter")),
            Add(
                target,
                "add-learner",
                "Adds a store as a learner, which receives the data but does not vote.",
                store => (MembershipChange.AddLearner(store), $"Store {store} is a learner")),
            Change(
                target,
                "promote",
                "Promotes a learner to a voter.",
                store => (MembershipChange.Promote(store), $"Store {store} is a voter")),
            Change(
                target,
                "remove",
                "Removes a store from the group.",
                store => (MembershipChange.Remove(store), $"Store {store} is no longer a member")),
            Replace(target),
            Transfer(target),
            KeepState(target),
            Priority(target),
            Snapshot(target),
        };
        target.Connection.AddTo(command);
        foreach (var one in command.Subcommands)
        {
            one.Validators.Add(target.Check);
        }

        command.Add(new GroupSaveCommand(target).Create());
        command.Add(GroupDrainCommand.Create(target));
        command.Add(GroupReadmitCommand.Create(target));
        command.Add(new GroupRestoreCommand().Create(target.Group));
        return command;
    }

    private static Command Status(GroupTarget target)
    {
        var command = new Command("status", "Shows the members and the leader. Exits with 1 if there is no leader.");
        command.SetAction((parsed, cancellation) => RunAsync(
            target,
            parsed,
            async group =>
            {
                var status = await group.InspectAsync(cancellation);
                return await GroupView.ShowAsync(status, parsed.InvocationConfiguration);
            }));
        return command;
    }

    private static Command Change(
        GroupTarget target,
        string name,
        string description,
        Func<StoreId, (MembershipChange Change, string Result)> changeOf)
    {
        var store = Ids.Argument("STORE", "The store ID.");
        var command = new Command(name, description) { store };
        command.SetAction((parsed, cancellation) => ChangeAsync(
            target, parsed, changeOf(new StoreId(parsed.GetValue(store))), address: null, cancellation));
        return command;
    }

    private static Command Add(
        GroupTarget target,
        string name,
        string description,
        Func<StoreId, (MembershipChange Change, string Result)> changeOf)
    {
        var store = Ids.Argument("STORE", "The store ID.");
        var address = Address();
        var command = new Command(name, description) { store, address };
        command.SetAction((parsed, cancellation) => ChangeAsync(
            target,
            parsed,
            changeOf(new StoreId(parsed.GetValue(store))),
            parsed.GetValue(address),
            cancellation));
        return command;
    }

    private static Command Replace(GroupTarget target)
    {
        var old = Ids.Argument("OLD", "The ID of the store to remove.");
        var next = Ids.Argument("NEW", "The ID of the store to add as a voter.");
        var address = Address();
        var command = new Command("replace", "Replaces one store with another, in a single change.")
        {
            old, next, address,
        };
        command.SetAction((parsed, cancellation) => ChangeAsync(
            target,
            parsed,
            (MembershipChange.Replace(new StoreId(parsed.GetValue(old)), new StoreId(parsed.GetValue(next))),
                $"Store {parsed.GetValue(next)} has replaced store {parsed.GetValue(old)}"),
            parsed.GetValue(address),
            cancellation));
        return command;
    }

    private static Command Transfer(GroupTarget target)
    {
        var leader = Ids.Argument("STORE", "The ID of the new leader. [default: the most suitable store]");
        leader.Arity = ArgumentArity.ZeroOrOne;
        var command = new Command("transfer", "Transfers leadership to another store.") { leader };
        command.SetAction((parsed, cancellation) => RunAsync(
            target,
            parsed,
            async group =>
            {
                var store = new StoreId(parsed.GetValue(leader));
                await group.TransferLeadershipAsync(store, cancellation);
                return store.Value == 0 ? "Another store is the leader" : $"Store {store} is the leader";
            }));
        return command;
    }

    private static Command Priority(GroupTarget target)
    {
        var store = Ids.Argument("STORE", "The store ID.");
        var priority = new Argument<int>("PRIORITY")
        {
            Description = "Higher numbers are elected first. With 0, the store leads only while no other store can.",
            CustomParser = parsed =>
            {
                var text = parsed.Tokens[^1].Value;
                if (!int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number))
                {
                    parsed.AddError($"PRIORITY is '{text}'; it must be a number from 0 on.");
                }

                return number;
            },
        };
        var command = new Command("priority", "Sets the priority of a store in elections.") { store, priority };
        command.SetAction((parsed, cancellation) => RunAsync(
            target,
            parsed,
            group => SetPriorityAsync(
                group, new StoreId(parsed.GetValue(store)), parsed.GetValue(priority), cancellation)));
        return command;
    }

    private static async Task<string> SetPriorityAsync(
        RemoteGroup group, StoreId store, int priority, CancellationToken cancellation)
    {
        try
        {
            await group.ChangeMembershipAsync(MembershipChange.SetPriority(store, priority), cancellation);
        }
        catch (RaftException refusal) when (refusal.Code == RaftErrorCode.InvalidChange)
        {
            // The group also refuses a change that changes nothing.
            var status = await group.ReadStatusAsync(cancellation);
            var members = Array.FindAll(status.Configuration.Members.ToArray(), member => member.Store == store);
            if (!Array.Exists(members, member => member.Priority == priority))
            {
                var reason = members.Length == 0 ? $"Store {store} is not a member of the group."
                    : priority == 0 ? "One voter must keep a priority above 0."
                    : refusal.Message;
                throw new RaftException(refusal.Code, refusal.Outcome, reason, refusal);
            }
        }

        return $"Store {store} has priority {priority} in the elections";
    }

    private static ExplainedCommand KeepState(GroupTarget target)
    {
        var store = Ids.Argument("STORE", "The store whose state counts. It must be the endpoint.");
        var command = new ExplainedCommand(
            "keep-state",
            "Chooses one state for a group whose stores differ without a majority.",
            """
            The other stores replace their states with this one, and lose what only they have.

            Example:
              sampan group 1 keep-state 2 --endpoints 10.0.0.2:8080
            """)
        {
            store,
        };
        command.SetAction((parsed, cancellation) => RunAsync(
            target,
            parsed,
            async group =>
            {
                await group.KeepStateAsync(parsed.GetValue(store), cancellation);
                return $"The state of store {parsed.GetValue(store)} is kept";
            }));
        return command;
    }

    private static Command Snapshot(GroupTarget target)
    {
        var command = new Command("snapshot", "Lets the first endpoint that answers take a snapshot of the group.");
        command.SetAction((parsed, cancellation) => RunAsync(
            target,
            parsed,
            async group => $"Store {await group.TakeSnapshotAsync(cancellation)} has taken a snapshot"));
        return command;
    }

    private static Option<string?> Address() => new("--address")
    {
        Description = "The address at which the other stores reach the new store.",
        HelpName = "host:port",
        CustomParser = parsed =>
        {
            var text = parsed.Tokens[^1].Value;
            if (!StoreAddress.TryParse(text, out _))
            {
                parsed.AddError($"--address is '{text}'; it must be host:port.");
            }

            return text;
        },
    };

    private static Task<int> ChangeAsync(
        GroupTarget target,
        ParseResult parsed,
        (MembershipChange Change, string Result) requested,
        string? address,
        CancellationToken cancellation) => RunAsync(
            target,
            parsed,
            async group =>
            {
                var steps = requested.Change.Steps.Select(step => step.Kind == MemberChangeKind.Remove
                    ? step
                    : step with { Member = step.Member with { Address = address } });
                await group.ChangeMembershipAsync(new MembershipChange(steps), cancellation);
                return requested.Result;
            });

    // Runs a change, which returns its result as the start of a sentence.
    private static Task<int> RunAsync(
        GroupTarget target, ParseResult parsed, Func<RemoteGroup, Task<string>> run) => RunAsync(
            target,
            parsed,
            async group =>
            {
                var result = await run(group);
                var name = Ids.NameOfGroup(parsed.GetValue(target.Group));
                await Running.WriteLineAsync(parsed.InvocationConfiguration.Output, $"{result} of group {name}.");
                return 0;
            });

    private static async Task<int> RunAsync(
        GroupTarget target, ParseResult parsed, Func<RemoteGroup, Task<int>> run)
    {
        var number = parsed.GetValue(target.Group);
        using var client = new SampanClient(target.Connection.ClientOptionsOf(parsed));
        try
        {
            return await run(client.Group(number));
        }
        catch (RaftException exception)
        {
            var advice = exception.Outcome == RequestOutcome.Unknown
                ? $"; `sampan group {Ids.NameOfGroup(number)} status` shows whether the change took effect"
                : string.Empty;
            return await Running.FailAsync(
                parsed.InvocationConfiguration, $"{exception.Message.TrimEnd('.')}{advice}.");
        }
        catch (OperationCanceledException)
        {
            return InterruptedCode;
        }
    }
}
