using System.Text.Json.Serialization;
using Sampan.Placement.Rules;
using Sampan.Placement.State;

namespace Sampan.Placement;

/// <summary>
/// The state of the placement group: which stores and regions exist, and what the regions shall become. Each store has
/// a copy. Commands change it; <see cref="PlacementCommands"/> names them.
/// </summary>
internal sealed class PlacementState
{
    /// <summary>The number of decisions in the history.</summary>
    public const int DecisionsMax = 1000;

    /// <summary>The largest number of rules.</summary>
    public const int RulesMax = 1000;

    /// <summary>The largest number of regions.</summary>
    public const int RegionsMax = 20_000;

    private const int FirstFormat = 1, QueueFormat = 2, InheritanceFormat = 3, KnownFormat = 4;

    /// <summary>
    /// The version of the stored state. A later one throws an <see cref="InvalidDataException"/>, because this release
    /// would drop the fields that it does not know. It is 2 with the message queue, 3 with rules that inherit, and 4
    /// with both.
    /// </summary>
    public int Format
    {
        get;
        set => field = value <= KnownFormat ? value : throw new InvalidDataException(
            $"the placement state has format {value}, and this version of Sampan reads format {KnownFormat}: update "
            + "this store");
    } = FirstFormat;

    /// <summary>Whether the cluster uses the message queue.</summary>
    [JsonIgnore]
    public bool HasQueue => Format is QueueFormat or KnownFormat;

    /// <summary>Whether a rule has ever inherited values.</summary>
    [JsonIgnore]
    public bool HasInheritance => Format >= InheritanceFormat;

    /// <summary>
    /// Whether stores and clients of version 0.4 may use batches, keys that expire and backups, without asking all
    /// members first.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool AreRegionsUpgraded { get; set; }

    /// <summary>The stores, by ID.</summary>
    [JsonObjectCreationHandling(JsonObjectCreationHandling.Populate)]
    public SortedDictionary<ulong, KnownStore> Stores { get; } = [];

    /// <summary>The regions, by number.</summary>
    [JsonObjectCreationHandling(JsonObjectCreationHandling.Populate)]
    public SortedDictionary<ulong, KnownRegion> Regions { get; } = [];

    /// <summary>The rules, with different prefixes, in their order.</summary>
    [JsonObjectCreationHandling(JsonObjectCreationHandling.Populate)]
    public List<PlacementRule> Rules { get; } = [];

    /// <summary>The latest decisions, by number, without gaps.</summary>
    [JsonObjectCreationHandling(JsonObjectCreationHandling.Populate)]
    public List<Decision> Decisions { get; } = [];

    /// <summary>The number of the latest decision.</summary>
    public ulong LastDecision { get; set; }

    /// <summary>The highest number of a region of keys. Numbers are never used again.</summary>
    public ulong LastRegion { get; set; } = RegionNumber.First;

    /// <summary>How many queue regions were added: 12 after q12.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ulong LastQueueRegion { get; set; }

    /// <summary>Rises when the range, leader or members of a region change.</summary>
    public ulong RoutingVersion { get; set; }

    /// <summary>Until this time, only repairs are decided; null if there is no pause.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? PausedUntil { get; set; }

    /// <summary>The decision of the rescue that has begun; 0 if there is none.</summary>
    public ulong Rescue { get; set; }

    /// <summary>The recovery generation for which each key has one owner. Regions serve no other one.</summary>
    public ulong RecoveryGeneration { get; set; }

    /// <summary>
    /// The highest revision before the first import since the last restore, recovery or rescue; null without such an
    /// import.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ulong? SequenceFloor { get; set; }

    /// <summary>The regions that had lost their majority. Others have their keys, and stores delete them.</summary>
    [JsonObjectCreationHandling(JsonObjectCreationHandling.Populate)]
    public SortedSet<ulong> LostRegions { get; } = [];

    /// <summary>What the placement leader has found, and no decision can improve; as sentences.</summary>
    public string[] Warnings { get; set; } = [];

    /// <summary>Returns the name of a store for messages.</summary>
    public string NameOf(ulong store) =>
        Stores.TryGetValue(store, out var known) ? known.Name : new Model.StoreId(store).ToString();

    /// <summary>Returns the names of stores for messages.</summary>
    public string NamesOf(IEnumerable<ulong> stores) =>
        string.Join(' ', stores.Select(NameOf).Order(StringComparer.Ordinal));

    /// <summary>
    /// The regions that a store has to create, each empty and with this store as its only voter. No other store may do
    /// this, and also this one only with the incarnation that the decision names.
    /// </summary>
    public IReadOnlyList<ulong> FindRegionsToCreate(ulong store, string incarnation) =>
    [
        .. Regions.Values
            .Where(region => region.Creator == store
                && string.Equals(region.CreatorIncarnation, incarnation, StringComparison.Ordinal))
            .Select(region => region.Region),
    ];

    /// <summary>Finds the regions that change. It is not stored.</summary>
    [JsonIgnore]
    internal RegionIndex Index => field ??= new RegionIndex(this);

    /// <summary>Records that the cluster uses the message queue.</summary>
    internal void UseQueue() => Format = HasInheritance ? KnownFormat : QueueFormat;

    /// <summary>Must follow each change of the rules. In their order, a rule precedes those that it encloses.</summary>
    internal void UpdateInheritedValues()
    {
        for (var i = 0; i < Rules.Count; i++)
        {
            if (Rules[i].Inherited != RuleValues.None)
            {
                Rules[i] = Rules[i].InheritFrom(Rules);
                Format = HasQueue ? KnownFormat : InheritanceFormat;
            }
        }
    }

    /// <summary>Sets <see cref="KnownStore.IsLearner"/> in a new copy of the state, and returns that copy.</summary>
    internal PlacementState MarkLearners(ulong[] learners)
    {
        foreach (var store in learners)
        {
            Stores.GetValueOrDefault(store)?.IsLearner = true;
        }

        return this;
    }

    /// <summary>Whether at least half of the voters of a region were removed from the cluster.</summary>
    internal bool IsLost(ReportedRegion region) =>
        region.Voters.Count(voter => Stores.GetValueOrDefault(voter)?.IsRemoved == false) <= region.Voters.Length / 2;
}
