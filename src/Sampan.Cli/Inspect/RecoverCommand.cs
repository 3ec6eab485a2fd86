using System.CommandLine;
using Sampan.Cli.Commands;
using Sampan.Cli.Output;
using Sampan.Composition;
using Sampan.Etcd.Machine;
using Sampan.Model;
using Sampan.Placement;
using Sampan.Queue.Hosting;
using Sampan.Regions.Recovery;
using Sampan.Storage.Recovery;
using Spectre.Console;

namespace Sampan.Cli.Inspect;

/// <summary>
/// <c>sampan recover</c>: removes the other members from a stopped store's groups after the majority was lost, so that
/// the store can continue alone.
/// </summary>
internal static class RecoverCommand
{
    private const string Confirmation = "--give-up-others";
    private const string DiscardQueue = "--discard-queue";

    /// <summary>Creates the command.</summary>
    public static Command Create()
    {
        var path = new Argument<string>("DIR") { Description = "The data directory of the stopped member." };
        var groups = new Option<ulong[]>("--group")
        {
            Description = "Recovers only this group; can be repeated. [default: all groups with a replica in DIR]",
            HelpName = "id",
            CustomParser = Numbers.ParseGroups,
        };
        var isConfirmed = new Option<bool>(Confirmation)
        {
            Description = "Runs the recovery. Without this flag, nothing is changed.",
        };
        var discardsQueue = new Option<bool>(DiscardQueue)
        {
            Description = "If the catalog of the queue is damaged, gives up all topics, messages and consumer groups.",
        };
        var command = new ExplainedCommand(
            "recover",
            "Recovers a cluster from one member after the majority is lost.",
            $"""
            Turns a stopped member into the only member of its cluster. The member keeps all
            its data. Acknowledged writes that only other members have are lost. Afterward,
            the member rejects the other members, even if their data directories are empty.
            Revisions and fencing tokens continue at the current time, the setting
            kafka-skip-offsets decides the offsets, and open sagas wait for an operator. The
            member can be a learner at a second site. If clients write across regions, its
            keys then return to its recovery point, at which all these writes are whole.

            Without {Confirmation}, the command only shows what it would do. Before you add
            that flag:
              1. Make sure that no other member is running, and that none will be started
                 again with its old data.
              2. If several members are left, run the command without the flag on each.
                 Recover the member whose last entry has the highest term; among equal
                 terms, choose the highest index. That member has every acknowledged write
                 that the others have in this group. In the key-value store, another member
                 can be ahead in some regions, or hold other regions. Those writes are lost.
              3. Copy DIR to a safe place. Only that copy can undo the recovery.

            Run the command as the user that runs the member. The exit code is 1 if the
            recovery was refused, in which case nothing was changed, or if the disk failed,
            in which case you can run the same command again.

            Examples:
              sampan recover /var/lib/sampan
              sampan recover /var/lib/sampan {Confirmation}
            """)
        {
            path, groups, isConfirmed, discardsQueue,
        };
        command.SetAction((parsed, _) => RunAsync(
            new StoreEnvironment(),
            parsed.GetValue(path) ?? string.Empty,
            parsed.GetValue(groups) ?? [],
            parsed.GetValue(isConfirmed),
            parsed.GetValue(discardsQueue),
            parsed.InvocationConfiguration));
        return command;
    }

    /// <summary>Runs the command, and returns its exit code.</summary>
    public static async Task<int> RunAsync(
        StoreEnvironment machine,
        string path,
        ulong[] groups,
        bool isConfirmed,
        bool discardsQueue,
        InvocationConfiguration console)
    {
        RecoveryPlan? plan = null;
        var etcd = new EtcdRecovery(machine.Files, machine.Time, path);
        var output = Printing.Console(console.Output);
        var failure = DirectoryFailures.Of(path, () =>
        {
            // A region that cannot continue here is left out. The server then copies what its replica has.
            var wanted = groups.Length > 0 ? groups.Select(group => new GroupId(group)).ToHashSet() : null;
            var all = Recovery(machine, path, etcd, null, discardsQueue: false).Look().Groups;
            wanted ??= all.Any(IsLeftOut)
                ? all.Where(group => !IsLeftOut(group)).Select(group => group.Found.Group).ToHashSet()
                : null;
            var discards = discardsQueue && LacksCatalog(all) && wanted?.Contains(CatalogAccess.Id) != false;
            var recovery = Recovery(machine, path, etcd, wanted, discards);
            var planned = recovery.Look();
            etcd.Member = planned.Identity.Store.Value;
            RecoveryView.Show(planned, isConfirmed, output);
            RecoveryView.ShowPoint(planned, PointFile.Read(machine.Files, path)?.Time, machine.Time, output);
            if (DescribeDamage(all, discards) is { } damage)
            {
                output.WriteLine(damage);
            }

            plan = isConfirmed ? recovery.Run() : planned;
        });
        if (plan is null)
        {
            return await Running.FailAsync(console, failure ?? string.Empty);
        }

        if (plan.IsNeeded && isConfirmed)
        {
            RecoveryView.ShowDone(plan, etcd.SavedPath, output);
        }

        foreach (var refusal in plan.Refusals)
        {
            await Running.FailAsync(console, $"{refusal}.");
        }

        if (plan.IsNeeded && !isConfirmed)
        {
            await console.Output.WriteLineAsync(
                $"Nothing was changed. To recover, run the command again with {Confirmation}.");
        }

        return plan.Refusals.Count == 0 ? 0 : Running.Failed;
    }

    // The key-value store and the queue serve no client until the placement group and the catalog both run.
    private static string? DescribeDamage(IReadOnlyList<RecoveryOfGroup> all, bool discardsQueue) =>
        IsRefused(all, RegionNumber.Placement)
            ? "Without the placement group, this member can serve neither the key-value store nor the queue. Recover "
                + "another member, or restore a backup. To get only the other data, select its groups with --group."
        : discardsQueue ? "Lost: all topics, messages and consumer groups, because the catalog is discarded."
        : LacksCatalog(all)
            ? "Without group 2, the catalog of the queue, this member can serve neither the key-value store nor the "
                + "queue. Recover another member, or restore a backup. To keep the keys and give up all topics, "
                + $"messages and consumer groups, use {DiscardQueue} without --group."
        : null;

    // In an embedded store, which has no queue regions, the ID of the catalog belongs to the application.
    private static bool LacksCatalog(IReadOnlyList<RecoveryOfGroup> all) => IsRefused(all, CatalogAccess.Id)
        && all.Any(group => RegionNumber.IsQueue(RegionNumber.Of(group.Found.Group)));

    private static bool IsRefused(IReadOnlyList<RecoveryOfGroup> all, GroupId id) =>
        all.Any(group => group.Found.Group == id && group.Outcome == RecoveryOutcome.Refused);

    private static bool IsLeftOut(RecoveryOfGroup group) =>
        group.Outcome == RecoveryOutcome.Refused && RegionNumber.Of(group.Found.Group) > 0;

    private static bool IsOfApplication(GroupId group) =>
        group.CompareTo(RegionNumber.Placement) < 0 && group != CatalogAccess.Id;

    // Regions have their state in RocksDB or in files of their own, not in snapshots.
    private static MajorityRecovery Recovery(
        StoreEnvironment machine, string path, EtcdRecovery etcd, IReadOnlySet<GroupId>? groups, bool discardsQueue) =>
        new(machine.Files, path)
        {
            Groups = groups,
            AppliedIndex = group => RegionNumber.Of(group) > 0 ? ulong.MaxValue : 0,
            TermTimeTicks = group => IsOfApplication(group) ? machine.Time.GetUtcNow().UtcTicks : null,
            Rewrite = group => group == EtcdGroup.Id ? etcd.Rewrite : null,
            Replace = group => discardsQueue && group == CatalogAccess.Id ? CatalogAccess.BeginEmptySnapshot : null,
        };
}
