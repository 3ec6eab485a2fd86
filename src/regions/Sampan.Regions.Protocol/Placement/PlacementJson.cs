using System.Text.Json.Serialization;
using Sampan.Placement.Commands;
using Sampan.Placement.Earlier;
using Sampan.Placement.Queries;
using Sampan.Placement.Rules;
using Sampan.Placement.State;

namespace Sampan.Placement;

/// <summary>The JSON of the state, the commands, the queries and their results.</summary>
[JsonSerializable(typeof(PlacementState))]
[JsonSerializable(typeof(Report))]
[JsonSerializable(typeof(Decide))]
[JsonSerializable(typeof(EndGoal))]
[JsonSerializable(typeof(SetRule))]
[JsonSerializable(typeof(SetInheritingRule))]
[JsonSerializable(typeof(RemoveRule))]
[JsonSerializable(typeof(DrainStore))]
[JsonSerializable(typeof(RemoveStore))]
[JsonSerializable(typeof(PauseDecisions))]
[JsonSerializable(typeof(BeginImport))]
[JsonSerializable(typeof(BeginRescue))]
[JsonSerializable(typeof(RecordRescue))]
[JsonSerializable(typeof(EndRescue))]
[JsonSerializable(typeof(SetWarnings))]
[JsonSerializable(typeof(DemandQueue))]
[JsonSerializable(typeof(AddQueueRegions))]
[JsonSerializable(typeof(RescueQueueRegion))]
[JsonSerializable(typeof(UpgradeRegions))]
[JsonSerializable(typeof(ReadUpgrade))]
[JsonSerializable(typeof(ListWarnings))]
[JsonSerializable(typeof(ReadRoutes))]
[JsonSerializable(typeof(RoutingTable))]
[JsonSerializable(typeof(ListStores))]
[JsonSerializable(typeof(KnownStore[]))]
[JsonSerializable(typeof(ListRegions))]
[JsonSerializable(typeof(KnownRegion[]))]
[JsonSerializable(typeof(ListReadyQueueRegions))]
[JsonSerializable(typeof(ReadSequenceFloor))]
[JsonSerializable(typeof(ulong?))]
[JsonSerializable(typeof(ulong[]))]
[JsonSerializable(typeof(ListDecisions))]
[JsonSerializable(typeof(Decision[]))]
[JsonSerializable(typeof(ListRules))]
[JsonSerializable(typeof(PlacementRule[]))]
[JsonSerializable(typeof(AreKeptTogether))]
[JsonSerializable(typeof(ReadPause))]
[JsonSerializable(typeof(DateTimeOffset?))]
internal sealed partial class PlacementJson : JsonSerializerContext;
