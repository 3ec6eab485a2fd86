using System.CommandLine;
using Sampan.Cli.Commands;
using Sampan.Cli.Output;
using Sampan.Composition;
using Sampan.Etcd.Machine;
using Sampan.Members;
using Sampan.Model;
using Sampan.Placement;
using Sampan.Queue.Hosting;
using Sampan.Regions.Recovery;
using Sampan.Server.Members;
using Sampan.Storage.Recovery;
using Spectre.Console;

namespace Sampan.Cli.Inspect;

/// <summary>
/// <c>sampan recover</c>: removes the lost members from a stopped store's groups after the majority was lost, so that
/// the store can continue alone, or with the other survivors.
/// </summary>
internal static class RecoverCommand
{
    private const string Confirmation = "--give-up-others";
    private const string DiscardQueue = "--discard-queue";
    private const string Describe = "--describe";

    private const string Explanation = $"""
        Makes the stopped members that still have their data the only members of their
        cluster. Each group continues from its newest replica on any of these survivors.
        Acknowledged writes that only other members have are lost. Afterward, the
        survivors reject the other members, even if their data directories are empty.
        Revisions and fencing tokens continue at the current time, the setting
        kafka-skip-offsets decides the offsets, and open sagas wait for an operator. A
        single survivor can be a learner at a second site. If clients write across
        regions, its keys then return to its recovery point, at which these are whole.

        Without {Confirmation}, the command only shows what it would do. Before you add
        that flag:
          1. Make sure that no member is running, and that no lost member will be started
             again with its old data.
          2. Copy each DIR to a safe place. Only these copies can undo the recovery.
          3. If several members are left, run the command with {Describe} on each, and copy
             the files to all of them. Then run it on each, with {SurvivorFiles.Name} for each file.

        Run the command as the user that runs the member. The exit code is 1 if the
        recovery was refused, in which case nothing was changed, or if the disk failed,
        in which case you can run the same command again.

        Examples:
          sampan recover /var/lib/sampan {Confirmation}
          sampan recover /var/lib/sampan {Describe} > a.txt
          sampan recover /var/lib/sampan --survivor a.txt --survivor b.txt {Confirmation}
        """;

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
        var describes = new Option<bool>(Describe)
        {
            Description = "Prints the description of this member that the other survivors need.",
        };
        var survivors = new Option<Survivor[]>(SurvivorFiles.Name)
        {
            Description = "The description of a survivor. Repeat it for each one, including this member.",
            HelpName = "file",
            CustomParser = SurvivorFiles.Parse,
        };
        var command = new ExplainedCommand("recover", "Recovers a cluster after the majority is lost.", Explanation)
        {
            path, describes, survivors, groups, isConfirmed, discardsQueue,
        };
        command.SetAction((parsed, _) =>
        {
            var request = new RecoveryRequest(parsed.GetValue(path) ?? string.Empty)
            {
                Survivors = parsed.GetValue(survivors) ?? [],
                Groups = parsed.GetValue(groups) ?? [],
                IsConfirmed = parsed.GetValue(isConfirmed),
                DiscardsQueue = parsed.GetValue(discardsQueue),
            };
            return parsed.GetValue(describes)
                ? DescribeAsync(new StoreEnvironment(), request, parsed.InvocationConfiguration)
                : RunAsync(new StoreEnvironment(), request, parsed.InvocationConfiguration);
        });
        return command;
    }

    /// <summary>Prints the description of a survivor, and returns the exit code.</summary>
    public static async Task<int> DescribeAsync(
        StoreEnvironment machine, RecoveryRequest request, InvocationConfiguration console)
    {
        if (request is not { Survivors: [], Groups: [], IsConfirmed: false, DiscardsQueue: false })
        {
            return await Running.FailAsync(console, $"{Describe} takes no other option.");
        }

        var etcd = new EtcdRecovery(machine.Files, machine.Time, request.Path);
        var failure = DirectoryFailures.Of(request.Path, () => console.Output.WriteLine(
            SurvivorText.Encode(Recovery(machine, request, etcd, null, discardsQueue: false).Describe())));
        return failure is null ? 0 : await Running.FailAsync(console, failure);
    }

    /// <summary>Shows or runs the recovery, and returns the exit code.</summary>
    public static async Task<int> RunAsync(
        StoreEnvironment machine, RecoveryRequest request, InvocationConfiguration console)
    {
        if (request is { Survivors: not [] } and not { Groups: [], DiscardsQueue: false })
        {
            return await Running.FailAsync(
                console, $"{SurvivorFiles.Name} recovers all groups, so it excludes --group and {DiscardQueue}.");
        }

        var (path, isConfirmed) = (request.Path, request.IsConfirmed);
        RecoveryPlan? plan = null;
        var etcd = new EtcdRecovery(machine.Files, machine.Time, path);
        var output = Printing.Console(console.Output);
        var failure = DirectoryFailures.Of(path, () =>
        {
            // A region that cannot continue here is left out. The server then copies what its replica has.
            var wanted = request.Groups is [] ? null : request.Groups.Select(id => new GroupId(id)).ToHashSet();
            var all = Recovery(machine, request, etcd, null, discardsQueue: false).Look().Groups;
            wanted ??= all.Any(IsLeftOut)
                ? all.Where(group => !IsLeftOut(group)).Select(group => group.Found.Group).ToHashSet()
                : null;
            var discards = request.DiscardsQueue && LacksCatalog(all) && wanted?.Contains(CatalogAccess.Id) != false;
            var recovery = Recovery(machine, request, etcd, wanted, discards);
            var planned = recovery.Look();
            etcd.Members = [planned.Identity.Store, .. planned.Survivors];
            RecoveryView.Show(planned, isConfirmed, output);
            RecoveryView.ShowPoint(planned, PointFile.Read(machine.Files, path)?.Time, machine.Time, output);
            if (DescribeDamage(all, discards) is { } damage)
            {
                output.WriteLine(damage);
            }

            if (isConfirmed && planned is { IsNeeded: true, Survivors.Count: > 1 })
            {
                // This survivor may have been started too early, and have met one that was already recovered.
                Exclusion.Delete(machine.Files, path);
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

    // In an embedded store, the ID of etcd's group belongs to the application.
    private static SurvivorGroups SurvivorsOf(StoreEnvironment machine, RecoveryRequest request)
    {
        var isServer = machine.Files.FileExists(KnownMembers.PathIn(request.Path));
        return new SurvivorGroups(
            request.Survivors,
            IsOnAll: group => group == RegionNumber.Placement || (isServer && group == EtcdGroup.Id),
            IsRescued: group => RegionNumber.Of(group) > 0);
    }

    // Regions have their state in RocksDB or in files of their own, not in snapshots.
    private static MajorityRecovery Recovery(
        StoreEnvironment machine,
        RecoveryRequest request,
        EtcdRecovery etcd,
        IReadOnlySet<GroupId>? groups,
        bool discardsQueue) =>
        new(machine.Files, request.Path)
        {
            Groups = groups,
            Survivors = request.Survivors is [] ? null : SurvivorsOf(machine, request),
            AppliedIndex = group => RegionNumber.Of(group) > 0 ? ulong.MaxValue : 0,
            TermTimeTicks = group => IsOfApplication(group) ? machine.Time.GetUtcNow().UtcTicks : null,
            Rewrite = group => group == EtcdGroup.Id ? etcd.Rewrite : null,
            Replace = group => discardsQueue && group == CatalogAccess.Id ? CatalogAccess.BeginEmptySnapshot : null,
        };
}
