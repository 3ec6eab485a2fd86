using System.Globalization;
using Sampan.Cli.Output;
using Sampan.Model;
using Sampan.Placement;
using Sampan.Queue.Hosting;
using Sampan.Server.Options;
using Sampan.Storage.Recovery;
using Spectre.Console;

namespace Sampan.Cli.Inspect;

/// <summary>
/// Shows what a recovery does or did: the groups, the data that is kept, and the data that may be lost.
/// </summary>
internal static class RecoveryView
{
    /// <summary>Writes the plan, before anything is changed.</summary>
    public static void Show(RecoveryPlan plan, bool isConfirmed, IAnsiConsole console)
    {
        var store = $"member {plan.Identity.Store}";
        ShowGroups(plan, console);
        if (plan.Refusals.Count > 0)
        {
            console.WriteLine($"Nothing was changed: {store} cannot be recovered.");
            return;
        }

        if (!plan.IsNeeded)
        {
            var company = IsShared(plan) ? "with these survivors" : "alone";
            console.WriteLine(
                $"Nothing was changed: {store} already continues {company}, with recovery generation "
                + $"{plan.Generation}.");
            return;
        }

        console.WriteLine(
            $"It {(isConfirmed ? "will" : "would")} make {NameStores(plan)} the only {Noun(plan)} of these groups, "
            + $"with recovery generation {plan.Generation}.");
        ShowLoss(plan, console);
    }

    /// <summary>Writes what the plan means for writes across regions, with the time of the recovery point.</summary>
    public static void ShowPoint(RecoveryPlan plan, DateTimeOffset? point, TimeProvider time, IAnsiConsole console)
    {
        var regions = plan.Groups.Select(group => RegionNumber.Of(group.Found.Group))
            .Count(region => region > 0 && !RegionNumber.IsQueue(region));
        if (plan.IsNeeded && !IsShared(plan) && point is { } known)
        {
            var age = Number((ulong)Math.Max(0, (time.GetUtcNow() - known).TotalSeconds));
            console.WriteLine(
                "If clients write across regions, the key-value store continues from its recovery point of "
                + $"{Printing.Time(known.UtcTicks)}, {age} s ago, or from a later one in its log. All writes up to "
                + "the point are whole, and later ones are discarded. After the start, `sampan region history` names "
                + "the point.");
        }
        else if (plan.IsNeeded && IsShared(plan) && regions > 0)
        {
            console.WriteLine(
                "Warning: regions can be at different points in time, and several survivors use no recovery point. If "
                + "clients write across regions, some writes can be incomplete, and totals can be wrong.");
        }
        else if (plan.IsNeeded && regions > 1)
        {
            console.WriteLine(
                "Warning: this member has no recovery point, so its regions can be at different points in time. If "
                + "clients write across regions, some writes can be incomplete, and totals can be wrong.");
        }
    }

    /// <summary>Writes that the plan was executed.</summary>
    public static void ShowDone(RecoveryPlan plan, string? savedPath, IAnsiConsole console)
    {
        if (savedPath is not null)
        {
            console.WriteLine($"The history of the etcd keys was moved to the snapshot {savedPath}.");
        }

        if (IsShared(plan))
        {
            console.WriteLine(
                $"Done: member {plan.Identity.Store} is recovered, with recovery generation {plan.Generation}.");
            console.WriteLine(
                "Run the command with the same descriptions on each other survivor, and then start all of them with "
                + "their previous settings. Do not start the lost members on their old data directories.");
            return;
        }

        console.WriteLine(
            $"Done: member {plan.Identity.Store} is the only member of these groups, with recovery generation "
            + $"{plan.Generation}.");
        console.WriteLine(
            "Start it with its previous settings. It rejects the other members from now on; do not start them on "
            + "their old data directories.");
    }

    private static void ShowGroups(RecoveryPlan plan, IAnsiConsole console)
    {
        var table = Printing.Table(
            "group", "replica here", "voters", "last entry", "written", "maybe not committed", "becomes");
        foreach (var group in plan.Groups)
        {
            var configuration = group.Configuration.Configuration;
            var outgoing = configuration.IsJoint
                ? $"; outgoing {Printing.Ids(configuration.VotersOutgoing)}"
                : string.Empty;
            table.AddTexts(
                NameOf(group.Found.Group),
                Printing.Id(group.Found.Replica.Value),
                (RegionNumber.Of(group.Found.Group) > 0 ? StoresOf(configuration) : Printing.Ids(configuration.Voters))
                    + outgoing,
                $"term {Number(group.Last.Term)}, index {Number(group.Last.Index)}",
                Printing.Time(group.Found.TimeTicks),
                Number(group.UncommittedEntries),
                IsShared(plan) ? SharedTextOf(group) : TextOf(group.Outcome));
        }

        if (plan.Groups.Count > 0)
        {
            console.Write(table);
        }
    }

    private static void ShowLoss(RecoveryPlan plan, IAnsiConsole console)
    {
        console.WriteLine("Kept: all entries of the newest replica of each group, even if they may not be committed.");
        console.WriteLine(
            "Lost: acknowledged writes that only other members have. This member cannot know how many.");
        if (!IsShared(plan))
        {
            console.WriteLine($"If another member still has its data, include it with {SurvivorFiles.Name}.");
            ShowLearners(plan, console);
        }

        if (plan.Groups.Any(group => group.Found.Group == RegionNumber.Placement))
        {
            console.WriteLine(
                "If no survivor has a replica of a region, the key-value store and the queue stay unavailable until "
                + "`sampan region rescue` gives up its data. After the start, `sampan region list` names that data.");
        }

        if (plan.Groups.Any(group => group.Found.Group == CatalogAccess.Id))
        {
            console.WriteLine(QueueSettings.SkipAdvice);
        }

        if (plan.Groups.Any(one => one.Outcome == RecoveryOutcome.LeftOut && RegionNumber.Of(one.Found.Group) == 0))
        {
            console.WriteLine(
                "Left out: the groups that were not selected. Other members reject this one, so these groups have no "
                + "leader until they are recovered too.");
        }
    }

    private static void ShowLearners(RecoveryPlan plan, IAnsiConsole console)
    {
        var learners = plan.Groups.Where(group => group.Outcome == RecoveryOutcome.Recovered
            && group.Configuration.Configuration.IsLearner(group.Found.Replica)).ToArray();
        if (learners.Length > 0)
        {
            console.WriteLine(
                $"Warning: this member is a learner in {learners.Length} of {plan.Groups.Count} groups, so their "
                + "voters never waited for it. Each of these groups lacks any write after its time in the column "
                + $"\"written\". The latest time is {Printing.Time(learners.Max(group => group.Found.TimeTicks))}.");
            console.WriteLine(
                "Warning: the voters can continue without this member. They stop when they reach it; until then, keep "
                + "all clients away from them.");
        }
    }

    // The replicas of regions have other IDs than their stores.
    private static string StoresOf(Configuration region) => "on " + string.Join(
        ", ",
        region.Members.ToArray().Where(member => region.IsIncomingVoter(member.Replica))
            .Select(member => Printing.Id(member.Store.Value)));

    private static string NameOf(GroupId group) => group == RegionNumber.Placement ? "placement"
        : RegionNumber.Of(group) is > 0 and var region ? $"region {RegionNumber.NameOf(region)}"
        : $"{group}";

    private static string TextOf(RecoveryOutcome outcome) => outcome switch
    {
        RecoveryOutcome.Recovered => "alone",
        RecoveryOutcome.Alone => "alone already",
        RecoveryOutcome.LeftOut => "left out",
        RecoveryOutcome.Refused => "refused, see below",
        _ => $"{outcome}",
    };

    private static string SharedTextOf(RecoveryOfGroup group) => group.Outcome switch
    {
        RecoveryOutcome.Recovered => "the source",
        RecoveryOutcome.Follows => $"a copy of {group.Succession?.Source.Self.Store}",
        RecoveryOutcome.Deleted => $"deleted; {group.Succession?.Source.Self.Store} continues",
        RecoveryOutcome.Done => "done already",
        _ => TextOf(group.Outcome),
    };

    private static bool IsShared(RecoveryPlan plan) => plan.Survivors.Count > 1;

    private static string Noun(RecoveryPlan plan) => IsShared(plan) ? "members" : "member";

    private static string NameStores(RecoveryPlan plan) =>
        IsShared(plan) ? string.Join(", ", plan.Survivors) : $"member {plan.Identity.Store}";

    private static string Number(ulong number) => number.ToString(CultureInfo.InvariantCulture);
}
