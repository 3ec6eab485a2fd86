using System.CommandLine;
using System.Globalization;
using Sampan.Cli.Commands;
using Sampan.Cli.Connections;
using Sampan.Cli.KeyValues;
using Sampan.Cli.Output;
using Sampan.Placement;
using Sampan.Placement.Commands;
using Sampan.Placement.Queries;
using Sampan.Placement.Rules;

namespace Sampan.Cli.Regions;

/// <summary><c>sampan rule</c>: says how many copies keys have, and where.</summary>
internal static class RuleCommand
{
    private const string AnyZone = "*";

    /// <summary>Creates the command.</summary>
    public static Command Create()
    {
        var connection = ConnectionOptions.ForKeyValues();
        var command = new ExplainedCommand(
            "rule",
            "Manages placement rules: how many replicas keys have, and where.",
            """
            A placement rule sets how many replicas the keys with a prefix have, and in
            which zones. If several rules match a key, the longest prefix wins. The setting
            `zone` of a member names its zone.

            Examples:
              sampan rule set order/ --voters 5
              sampan rule set account/ --keep-together 2
              sampan rule set report/ --learners 1 --learner-zone c --leader-zone a
            """)
        {
            Set(connection),
            List(connection),
            Remove(connection),
        };
        connection.AddTo(command);
        return command;
    }

    /// <summary>Returns how messages name the keys of a rule.</summary>
    public static string TextOf(byte[] prefix) => prefix.Length == 0 ? "all keys" : KeyText.Of(prefix);

    private static ExplainedCommand Set(ConnectionOptions connection)
    {
        var prefix = Prefix();
        var values = PlacementRule.Default;
        var voters = Numbers.Option("--voters", "The number of voters: 1, 3, 5 or 7.", values.Voters);
        var voterZones = new Option<string[]>("--voter-zones")
        {
            Description = "The zones that can have voters, separated by commas. [default: all]",
            HelpName = "zone,...",
            CustomParser = parsed => string.Join(',', parsed.Tokens.Select(token => token.Value)).Split(
                ',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries),
        };
        var leaderZone = Zone("--leader-zone", "The zone of the leader. [default: any]");
        var learners = Numbers.Option(
            "--learners", "The number of non-voting replicas, for local reads.", values.Learners);
        var learnerZone = Zone("--learner-zone", "The zone of the learners. [default: any]");
        var together = Numbers.Option(
            "--keep-together",
            "Keeps keys that share this many leading parts in one region, so that one write can change them "
            + "faster. With 2, all keys that start with account/1/ stay together.",
            values.KeepTogether);
        var command = new ExplainedCommand(
            "set",
            "Creates or changes the placement rule for a prefix.",
            """
            An existing rule keeps each option that you omit. A new rule inherits these
            options from the rule with the next shorter prefix. The defaults apply if no
            rule states a value. The zone '*' means any.

            Example:
              sampan rule set account/ --voters 5 --keep-together 2
            """)
        {
            prefix, voters, voterZones, leaderZone, learners, learnerZone, together,
        };
        command.SetAction((parsed, cancellation) => connection.RunClientAsync(parsed, client =>
        {
            var rule = new PlacementRule
            {
                Prefix = parsed.GetValue(prefix).Memory.ToArray(),
                Voters = parsed.GetValue(voters),
                VoterZones = parsed.GetValue(voterZones) is { } zones and not [AnyZone] ? zones : [],
                LeaderZone = parsed.GetValue(leaderZone) ?? string.Empty,
                Learners = parsed.GetValue(learners),
                LearnerZone = parsed.GetValue(learnerZone) ?? string.Empty,
                KeepTogether = parsed.GetValue(together),
                Inherited = Unless(voters, RuleValues.Voters) | Unless(voterZones, RuleValues.VoterZones)
                    | Unless(leaderZone, RuleValues.LeaderZone) | Unless(learners, RuleValues.Learners)
                    | Unless(learnerZone, RuleValues.LearnerZone) | Unless(together, RuleValues.KeepTogether),
            };
            return SetAsync(connection, parsed, client, rule, cancellation);

            RuleValues Unless(Option option, RuleValues value) =>
                parsed.GetResult(option) is { Implicit: false } ? RuleValues.None : value;
        }));
        return command;
    }

    private static async Task<int> SetAsync(
        ConnectionOptions connection,
        ParseResult parsed,
        SampanClient client,
        PlacementRule stated,
        CancellationToken cancellation)
    {
        // Wrong values are refused before connecting. A learner zone may belong to learners that the rule has.
        var withLearner = new PlacementRule { Prefix = stated.Prefix, Learners = 1 };
        if (RuleChange.Apply(withLearner, stated).FindProblem() is { } problem)
        {
            return await Running.FailAsync(parsed.InvocationConfiguration, $"--{problem}.");
        }

        var placement = await PlacementAccess.OpenAsync(client, cancellation);
        return await RuleLock.RunAsync(
            connection, parsed, locked => ChangeAsync(parsed, placement, stated, locked), cancellation);
    }

    private static async Task<int> ChangeAsync(
        ParseResult parsed, PlacementAccess placement, PlacementRule stated, CancellationToken cancellation)
    {
        var rules = await placement.ReadAsync(new ListRules(), cancellation);
        var before = Array.Find(rules, other => other.Prefix.AsSpan().SequenceEqual(stated.Prefix));
        var rule = before is null ? stated : RuleChange.Apply(before, stated);
        if (rule.FindProblem() is { } conflict)
        {
            return await Running.FailAsync(parsed.InvocationConfiguration, $"--{conflict}.");
        }

        var isNew = await placement.SetRuleAsync(rule, cancellation);
        var lack = LackOf(rule.InheritFrom(rules), placement);
        return await RegionCommand.SayAsync(
            parsed, $"{(isNew ? "Set" : "Changed")} the rule of {TextOf(rule.Prefix)}.{lack}");
    }

    // Members can be added later, so such a rule is accepted.
    private static string LackOf(PlacementRule rule, PlacementAccess placement)
    {
        var zones = placement.Members.Select(member => member.Report.Zone).ToArray();
        var voters = placement.Members.Count(
            member => rule.AllowsVoterIn(member.Report.Zone) && !placement.Learners.Contains(member.Report.Store));
        var isMet = voters >= rule.Voters && zones.Count(rule.AllowsLearnerIn) >= rule.Learners
            && zones.Count(zone => rule.AllowsVoterIn(zone) || (rule.Learners > 0 && rule.AllowsLearnerIn(zone)))
                >= rule.Voters + rule.Learners;
        return isMet ? string.Empty : " It cannot be met yet: too few members can have these copies.";
    }

    private static Command List(ConnectionOptions connection)
    {
        var command = new Command("list", "Lists the placement rules.");
        command.SetAction((parsed, cancellation) => connection.RunClientAsync(parsed, async client =>
        {
            var placement = await PlacementAccess.FindAsync(client, cancellation);
            var rules = placement is null
                ? []
                : await placement.ReadAsync(new ListRules(), cancellation);
            var table = Printing.Table("prefix", "voters", "leader", "learners", "keep together", "inherits");
            foreach (var rule in rules is [{ Prefix: [] }, ..] ? rules : rules.Prepend(PlacementRule.Default))
            {
                table.AddTexts(
                    TextOf(rule.Prefix),
                    InZone(rule.Voters, string.Join(", ", rule.VoterZones)),
                    rule.LeaderZone.Length > 0 ? $"in {rule.LeaderZone}" : string.Empty,
                    InZone(rule.Learners, rule.LearnerZone),
                    rule.KeepTogether > 0 ? $"first {rule.KeepTogether} parts" : string.Empty,
                    string.Join(' ', RuleLine.NamesOf(rule.Inherited)));
            }

            Printing.Console(parsed.InvocationConfiguration.Output).Write(table);
            return 0;
        }));
        return command;
    }

    private static Command Remove(ConnectionOptions connection)
    {
        var prefix = Prefix();
        var command = new Command("remove", "Removes the placement rule for a prefix.") { prefix };
        command.SetAction((parsed, cancellation) => connection.RunClientAsync(parsed, async client =>
        {
            var bytes = parsed.GetValue(prefix).Memory.ToArray();
            var placement = await PlacementAccess.FindAsync(client, cancellation);
            return await RuleLock.RunAsync(connection, parsed, RemoveAsync, cancellation);

            async Task<int> RemoveAsync(CancellationToken locked) =>
                placement is not null && await placement.ProposeAsync(new RemoveRule { Prefix = bytes }, locked)
                    ? await RegionCommand.SayAsync(parsed, $"Removed the rule of {TextOf(bytes)}.")
                    : await Running.FailAsync(
                        parsed.InvocationConfiguration,
                        $"There is no rule of {TextOf(bytes)}. `sampan rule list` shows all.");
        }));
        return command;
    }

    private static Argument<Bytes> Prefix() => new("PREFIX")
    {
        Description = "The key prefix. [default: all keys]",
        Arity = ArgumentArity.ZeroOrOne,
        CustomParser = parsed => KeyArguments.Parse(parsed, "PREFIX"),
    };

    private static Option<string?> Zone(string name, string description) => new(name)
    {
        Description = description,
        HelpName = "zone",
        CustomParser = parsed => parsed.Tokens[^1].Value is not AnyZone and var zone ? zone : string.Empty,
    };

    private static string InZone(int members, string zones) => string.Create(
        CultureInfo.InvariantCulture, $"{members}{(zones.Length > 0 ? $" in {zones}" : string.Empty)}");
}
