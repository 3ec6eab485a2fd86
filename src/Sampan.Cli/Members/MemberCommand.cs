using System.CommandLine;
using Grpc.Core;
using Sampan.Cli.Commands;
using Sampan.Cli.Connections;
using Sampan.Cli.Output;
using Sampan.Cli.Regions;
using Sampan.Protocol.Etcd;

namespace Sampan.Cli.Members;

/// <summary><c>sampan member</c>: shows and changes the members of a running cluster.</summary>
internal static class MemberCommand
{
    /// <summary>Creates the command.</summary>
    public static Command Create()
    {
        var connection = ConnectionOptions.ForMembers();
        var command = new ExplainedCommand(
            "member",
            "Lists, adds, removes and replaces members.",
            """
            MEMBER is a name or an ID. Any member can be the endpoint. The commands work
            like `etcdctl member`, with any etcd v3 server. Use `replace` for a member whose
            data or machine is lost; the new member can have the same URL or another one.

            `add` and `replace` do not start the new member. They print the settings to
            start it with. The new member receives all data before it votes.

            Before you restart or replace a running member, run `safe-to-stop --wait`.
            `remove` first moves the regions of a running member to other members, so
            that no key or message loses a replica.

            Examples:
              sampan member list --endpoints 10.0.0.1:2379
              sampan member replace c --endpoints 10.0.0.1:2379
              sampan member add d --peer-urls http://10.0.0.4:2380 --endpoints 10.0.0.1:2379
            """)
        {
            List(connection),
            SafeToStopCommand.Create(connection, MemberArgument()),
            Add(connection),
            Drain(connection),
            Remove(connection),
            Promote(connection),
            Update(connection),
            Replace(connection),
        };
        connection.AddTo(command);
        return command;
    }

    private static Command List(ConnectionOptions connection)
    {
        var command = new Command("list", "Lists the members.");
        command.SetAction((parsed, cancellation) => connection.RunAsync(
            parsed,
            calls =>
            {
                var table = Printing.Table("id", "name", "role", "peer urls", "client urls");
                foreach (var member in calls.Members)
                {
                    table.AddTexts(
                        Printing.Id(member.ID),
                        member.Name,
                        (member.IsLearner ? "learner" : "voter") + (member.Name.Length > 0 ? "" : ", not started"),
                        string.Join(", ", member.PeerURLs),
                        string.Join(", ", member.ClientURLs));
                }

                Printing.Console(parsed.InvocationConfiguration.Output).Write(table);
                return Task.FromResult(0);
            },
            cancellation));
        return command;
    }

    private static Command Add(ConnectionOptions connection)
    {
        var name = new Argument<string>("NAME") { Description = "The name of the new member." };
        var urls = PeerUrls("The URL at which the other members reach the new member.");
        urls.Required = true;
        var isLearner = new Option<bool>("--learner")
        {
            Description = "Adds a learner, which does not vote until you run `promote`.",
        };
        var command = new Command(
            "add", "Adds a member, and prints the settings to start it with.") { name, urls, isLearner };
        command.SetAction((parsed, cancellation) => connection.RunAsync(
            parsed,
            calls =>
            {
                var (added, console) = (parsed.GetValue(name) ?? string.Empty, parsed.InvocationConfiguration);
                var given = parsed.GetValue(urls) ?? [];

                // The cluster has its own refusal for a URL that is in use.
                if (calls.Members.FirstOrDefault(one => string.Equals(one.Name, added, StringComparison.Ordinal))
                    is { Name.Length: > 0 } other && !other.PeerURLs.Intersect(given, StringComparer.Ordinal).Any())
                {
                    return Running.FailAsync(
                        console,
                        $"NAME is '{added}', which is the name of {Text(other)}; it must be a new name. To replace "
                        + $"that member, run `sampan member replace {added}`.");
                }

                return AddAsync(calls, added, given, parsed.GetValue(isLearner), console);
            },
            cancellation));
        return command;
    }

    private static Command Drain(ConnectionOptions connection)
    {
        var member = MemberArgument();
        var isEnd = new Option<bool>("--end")
        {
            Description = "Stops draining, so that the member can hold regions again.",
        };
        var command = new Command("drain", "Moves all regions off a member, and waits until they have moved.")
        {
            member, isEnd,
        };
        command.SetAction((parsed, cancellation) => RunAsync(
            connection,
            parsed,
            member,
            (_, found) => connection.RunClientAsync(parsed, client => parsed.GetValue(isEnd)
                ? MemberRegions.EndDrainingAsync(client, found, parsed.InvocationConfiguration, cancellation)
                : MemberRegions.DrainAsync(
                    client, found, $"member remove {found.Name}", parsed.InvocationConfiguration, cancellation)),
            cancellation));
        return command;
    }

    private static Command Remove(ConnectionOptions connection)
    {
        var member = MemberArgument();
        var isForced = new Option<bool>("--force")
        {
            Description = "Removes a running member without moving its regions first.",
        };
        var command = new Command(
            "remove", "Removes a member. The member then stops, and you can delete its data directory.")
        {
            member, isForced,
        };
        command.SetAction((parsed, cancellation) => RunAsync(
            connection,
            parsed,
            member,
            async (calls, found) =>
            {
                var (console, hasPlacement) = (parsed.InvocationConfiguration, false);
                var isChecked = !parsed.GetValue(isForced)
                    && await connection.IsRunningAsync(parsed, found, cancellation);
                var code = await connection.RunClientAsync(parsed, async client =>
                {
                    hasPlacement = await MemberRegions.HasPlacementAsync(client, cancellation);
                    return isChecked && hasPlacement && await MemberRegions.CountAsync(client, found, cancellation) > 0
                        && await MemberRegions.TryDrainAsync(client, found, console.Output, cancellation) is { } why
                        ? await Running.FailAsync(
                            console, $"{why} --force removes the member now, and leaves the regions fewer replicas.")
                        : 0;
                });
                if (code != 0 && isChecked)
                {
                    return code;
                }

                await calls.CallAsync<MemberRemoveRequest, MemberRemoveResponse>(
                    new MemberRemoveRequest { ID = found.ID });
                return await connection.RunClientAsync(parsed, async client => await SayAsync(
                    parsed.InvocationConfiguration,
                    !hasPlacement
                    || await MemberRegions.WaitForRemovalAsync(client, found, cancellation)
                        ? $"{Text(found)} was removed. Delete its data directory."
                        : $"{Text(found)} was removed, but the key-value store may need its vote. Keep its data "
                            + "directory until `sampan group placement status` no longer lists it."));
            },
            cancellation));
        return command;
    }

    private static Command Promote(ConnectionOptions connection) => Change(
        connection,
        "promote",
        "Promotes a learner to a voter.",
        async (calls, member) =>
        {
            await calls.CallAsync<MemberPromoteRequest, MemberPromoteResponse>(
                new MemberPromoteRequest { ID = member.ID });
            return $"{Text(member)} is a voter.";
        });

    private static Command Update(ConnectionOptions connection)
    {
        var member = MemberArgument();
        var urls = PeerUrls("The new URL of the member.");
        urls.Required = true;
        var command = new Command("update", "Changes the peer URL of a member.") { member, urls };
        command.SetAction((parsed, cancellation) => RunAsync(
            connection,
            parsed,
            member,
            async (calls, found) =>
            {
                await calls.CallAsync<MemberUpdateRequest, MemberUpdateResponse>(
                    new MemberUpdateRequest { ID = found.ID, PeerURLs = { parsed.GetValue(urls) ?? [] } });
                return await SayAsync(parsed.InvocationConfiguration, $"{Text(found)} has a new URL.");
            },
            cancellation));
        return command;
    }

    private static Command Replace(ConnectionOptions connection)
    {
        var member = MemberArgument();
        var urls = PeerUrls("The peer URL of the new member. [default: the URL of the lost member]");
        var command = new Command(
            "replace", "Replaces a lost member with a new member that has an empty data directory.") { member, urls };
        command.SetAction((parsed, cancellation) => RunAsync(
            connection,
            parsed,
            member,
            async (calls, lost) =>
            {
                var console = parsed.InvocationConfiguration;
                var name = lost.Name.Length > 0 ? lost.Name : "NAME";
                var next = parsed.GetValue(urls) is { Length: > 0 } given ? given : [.. lost.PeerURLs];
                var obstacle = await ReplacementCheck.FindObstacleAsync(
                    calls.Members, lost, next, other => connection.IsRunningAsync(parsed, other, cancellation));
                if (obstacle is not null)
                {
                    return await Running.FailAsync(console, $"{Text(lost)} was not replaced. {obstacle}");
                }

                await calls.CallAsync<MemberRemoveRequest, MemberRemoveResponse>(
                    new MemberRemoveRequest { ID = lost.ID });
                await SayAsync(console, $"{Text(lost)} was removed.");
                try
                {
                    return await AddAsync(calls, name, next, lost.IsLearner, console);
                }
                catch (RpcException exception)
                {
                    // The cluster can change after the check.
                    return await Running.FailAsync(
                        console,
                        $"{MemberRuns.Explain(exception).TrimEnd('.')}. To complete the replacement, run "
                        + $"`sampan member add {name} --peer-urls {string.Join(',', next)}"
                        + $"{(lost.IsLearner ? " --learner" : "")}`.");
                }
            },
            cancellation,
            leaving: parsed.GetValue(member)));
        return command;
    }

    private static Command Change(
        ConnectionOptions connection, string name, string description, Func<MemberCalls, Member, Task<string>> change)
    {
        var member = MemberArgument();
        var command = new Command(name, description) { member };
        command.SetAction((parsed, cancellation) => RunAsync(
            connection,
            parsed,
            member,
            async (calls, found) => await SayAsync(
                parsed.InvocationConfiguration, await change(calls, found)),
            cancellation));
        return command;
    }

    private static Task<int> RunAsync(
        ConnectionOptions connection,
        ParseResult parsed,
        Argument<string> argument,
        Func<MemberCalls, Member, Task<int>> run,
        CancellationToken cancellation,
        string? leaving = null) => connection.RunAsync(
            parsed,
            async calls =>
            {
                var text = parsed.GetValue(argument) ?? string.Empty;
                return calls.Find(text) is { } member
                    ? await run(calls, member)
                    : await Running.FailAsync(
                        parsed.InvocationConfiguration,
                        $"MEMBER is '{text}'; it must be the name or the ID of one member: "
                        + $"{string.Join(", ", calls.Members.Select(Text))}.");
            },
            cancellation,
            leaving);

    private static async Task<int> AddAsync(
        MemberCalls calls, string name, string[] urls, bool isLearner, InvocationConfiguration console)
    {
        var added = await calls.CallAsync<MemberAddRequest, MemberAddResponse>(
            new MemberAddRequest { PeerURLs = { urls }, IsLearner = isLearner });
        var id = Printing.Id(added.Member.ID);
        var cluster = added.Members.SelectMany(member => member.PeerURLs.Select(url => $"{NameOf(member)}={url}"));
        return await SayAsync(
            console,
            $"""
            {name} ({id}) was added. Start it with an empty data directory, its own listen URLs, and these settings:
              name: {name}
              initial-advertise-peer-urls: {string.Join(',', urls)}
              initial-cluster: {string.Join(',', cluster)}
              initial-cluster-state: existing
            """);

        // A member has no name until it has started.
        string NameOf(Member member) =>
            member.ID == added.Member.ID ? name : member.Name.Length > 0 ? member.Name : Printing.Id(member.ID);
    }

    private static async Task<int> SayAsync(InvocationConfiguration console, string text)
    {
        await Running.WriteLineAsync(console.Output, text);
        return 0;
    }

    private static string Text(Member member) =>
        member.Name.Length > 0 ? $"{member.Name} ({Printing.Id(member.ID)})" : Printing.Id(member.ID);

    private static Argument<string> MemberArgument() =>
        new("MEMBER") { Description = "The name or the ID of the member." };

    private static Option<string[]> PeerUrls(string description) => new("--peer-urls")
    {
        Description = description,
        HelpName = "http://host:2380",
        CustomParser = parsed =>
        {
            var urls = string.Join(',', parsed.Tokens.Select(token => token.Value)).Split(',');
            foreach (var url in urls.Where(url => !Uri.TryCreate(url, UriKind.Absolute, out var read)
                || read.Scheme is not ("http" or "https") || read.PathAndQuery is not "/"))
            {
                parsed.AddError($"--peer-urls is '{url}'; it must be a URL like http://10.0.0.4:2380.");
            }

            return urls;
        },
    };
}
