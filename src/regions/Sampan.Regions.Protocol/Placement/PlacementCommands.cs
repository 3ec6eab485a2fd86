using Sampan.Placement.Commands;
using Sampan.Placement.Earlier;
using Sampan.Placement.Queries;

namespace Sampan.Placement;

/// <summary>The commands and queries of the placement group, with the names under which they are stored.</summary>
internal static class PlacementCommands
{
    /// <summary>Creates the set, which all stores and clients of the group use.</summary>
    public static CommandSet<PlacementState> CreateSet() => new CommandSet<PlacementState>(PlacementJson.Default)
        .Command<Report>("report")
        .Command<Decide>("decide")
        .Command<EndGoal>("end-goal")
        .Command<SetRule>("set-rule")
        .Command<SetInheritingRule>("set-inheriting-rule")
        .Command<RemoveRule>("remove-rule")
        .Command<DrainStore>("drain-store")
        .Command<RemoveStore>("remove-store")
        .Command<PauseDecisions>("pause-decisions")
        .Command<BeginImport>("begin-import")
        .Command<BeginRescue>("begin-rescue")
        .Command<RecordRescue>("record-rescue")
        .Command<EndRescue>("end-rescue")
        .Command<SetWarnings>("set-warnings")
        .Command<DemandQueue>("demand-queue")
        .Command<AddQueueRegions>("add-queue-regions")
        .Command<RescueQueueRegion>("rescue-queue-region")
        .Command<UpgradeRegions>("upgrade-regions")
        .Query<ListWarnings>("list-warnings")
        .Query<ReadRoutes>("read-routes")
        .Query<ListStores>("list-stores")
        .Query<ListRegions>("list-regions")
        .Query<ListReadyQueueRegions>("list-ready-queue-regions")
        .Query<ListDecisions>("list-decisions")
        .Query<ListRules>("list-rules")
        .Query<AreKeptTogether>("are-kept-together")
        .Query<ReadUpgrade>("read-upgrade")
        .Query<ReadSequenceFloor>("read-sequence-floor")
        .Query<ReadPause>("read-pause");
}
