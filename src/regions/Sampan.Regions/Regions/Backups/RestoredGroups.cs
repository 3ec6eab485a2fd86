using Sampan.Composition;
using Sampan.Machine;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Placement.Rules;
using Sampan.Placement.Schedulers;
using Sampan.Regions.Machine.Backups;
using Sampan.Regions.Protocol;
using Sampan.Storage.Recovery;

namespace Sampan.Regions.Backups;

/// <summary>
/// Distributes the regions of a backup over the stores of a new cluster. All stores compute the same groups. Zones are
/// not known yet, so the placement group moves replicas after the start.
/// </summary>
internal sealed class RestoredGroups(BackupArchive backup, IEnumerable<ulong> stores, ulong raisedBy)
{
    private readonly ulong[] _stores = [.. stores.Order()];
    private readonly PlacementRule[]? _rules = backup.ReadRules();

    // Above the versions that clients of the lost cluster know. A rescue raises revisions to the versions, so a version
    // must not be ahead of the clock.
    private readonly ulong _version =
        (ulong)Math.Max(1, (backup.Time - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond);

    // Above the log positions that those clients know. A position identifies a session.
    private ulong Start => raisedBy + _version;

    /// <summary>Returns empty queue regions with their members.</summary>
    public KeyValuePair<GroupId, Configuration>[] PlanQueue() =>
    [
        .. Enumerable.Range(1, _stores.Length * QueueScheduler.RegionsPerStore).Select(number => KeyValuePair.Create(
            RegionNumber.ToGroup(RegionNumber.OfQueue((ulong)number)),
            VotersFrom(number, RuleTable.OfQueue([.. _rules ?? []]).Voters))),
    ];

    /// <summary>Returns the placement group and the regions of keys, as far as the lost cluster had them.</summary>
    public IEnumerable<FirstGroup> Plan(IEnumerable<GroupId> queueRegions)
    {
        var (regions, first) = (backup.ListRegions().ToList(), RegionNumber.ToGroup(RegionNumber.First));
        if (regions.Count > 0 && !regions.Exists(region => region.Group == first))
        {
            regions.Add((first, default(RegionReport), []));
        }

        if (_rules is null && regions.Count == 0 && !queueRegions.Any())
        {
            return [];
        }

        var placement = Typed(RegionNumber.Placement, PlacementCommands.CreateSet(), state =>
        {
            state.Rules.AddRange(_rules ?? []);
            state.UpdateInheritedValues();
            state.LastRegion = regions.Select(region => RegionNumber.Of(region.Group)).Append(state.LastRegion).Max();
            (state.RoutingVersion, state.AreRegionsUpgraded) = (Start, regions.Count > 0);
            foreach (var region in queueRegions)
            {
                QueueRegions.Ensure(state, RegionNumber.Of(region));
            }
        });

        // A founder without the first region would create it again, with all keys.
        var rules = new RuleTable([.. _rules ?? []]);
        return regions.Select((region, position) => GroupOf(
            region.Group,
            VotersFrom(position, region.Group == first ? _stores.Length : VotersOf(region.Report)),
            new RestoredRegion(Raise(region.Report), region.Pages)))
            .Prepend(placement);

        RegionReport Raise(in RegionReport region) => region with { Version = Math.Max(region.Version, _version) };

        int VotersOf(in RegionReport region) => rules.Find((region.Range ?? default).Start.Span).Voters;
    }

    /// <summary>Returns a group of all stores that begins with this state.</summary>
    public FirstGroup Typed<TState>(GroupId group, CommandSet<TState> commands, Action<TState> fill)
        where TState : class, new()
    {
        var machine = new CommandStateMachine<TState>(commands);
        fill(machine.State);
        return GroupOf(group, StoreHost.VotersOn(_stores), machine.BeginSnapshot());
    }

    private FirstGroup GroupOf(GroupId group, Configuration members, ISnapshotWriter state) =>
        new() { Group = group, Members = members, State = state, Last = new LogId(1, Start) };

    private Configuration VotersFrom(int position, int count) => StoreHost.VotersOn(
        Enumerable.Range(position, Math.Min(count, _stores.Length)).Select(next => _stores[next % _stores.Length]));
}
