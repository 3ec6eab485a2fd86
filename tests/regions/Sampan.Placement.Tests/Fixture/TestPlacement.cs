using System.Text;
using Sampan.Base;
using Sampan.Model;
using Sampan.Placement.Commands;
using Sampan.Placement.Rules;
using Sampan.Placement.Schedulers;
using Sampan.Placement.State;

namespace Sampan.Placement.Tests.Fixture;

/// <summary>A placement group without replication: commands are applied at once.</summary>
internal sealed class TestPlacement
{
    private ulong _index;

    /// <summary>The state.</summary>
    public PlacementState State { get; } = new();

    /// <summary>The time of the next command.</summary>
    public DateTimeOffset Time { get; set; } = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);

    /// <summary>Applies a command.</summary>
    public TResult Apply<TResult>(ICommand<PlacementState, TResult> command) =>
        command.Apply(State, new CommandContext(new LogId(1, ++_index), Time));

    /// <summary>Adds stores, each with its own name and zone.</summary>
    public TestPlacement Stores(params string[] zones)
    {
        for (var i = 0; i < zones.Length; i++)
        {
            Apply(new Report { Store = Store((ulong)i + 1, zones[i]), Regions = [] });
        }

        return this;
    }

    /// <summary>Describes a store, whose name is a letter.</summary>
    public static ReportedStore Store(ulong store, string zone = "", long freeBytes = 900L << 30) => new()
    {
        Store = store,
        Incarnation = $"{store:x}",
        Name = ((char)('a' + (store - 1))).ToString(),
        Zone = zone,
        TotalBytes = 1000L << 30,
        FreeBytes = freeBytes,
        Release = "0.1.0",
    };

    /// <summary>Reports a region, led by its first voter if no leader is named.</summary>
    public TestPlacement Region(ReportedRegion region)
    {
        Apply(new Report { Store = State.Stores[region.Leader].Report, Regions = [region] });
        return this;
    }

    /// <summary>Describes a region, led by its first voter. The range is written as <c>a..p</c>.</summary>
    public static ReportedRegion Region(
        ulong region, string? keys, ulong[] voters, long mebibytes = 50, long requests = 0, ulong version = 1) => new()
        {
            Region = region,
            Term = 1,
            Version = version,
            Keys = Keys(keys),
            Leader = voters[0],
            Voters = [.. voters.Order()],
            Learners = [],
            Bytes = mebibytes << 20,
            RequestsPerSecond = requests,
        };

    /// <summary>Reads a range such as <c>a..p</c>, whose ends can be missing.</summary>
    public static KeyBounds? Keys(string? range)
    {
        if (range is null)
        {
            return null;
        }

        var parts = range.Split("..");
        return KeyBounds.Of(parts[1].Length == 0
            ? KeyRange.From(Encoding.UTF8.GetBytes(parts[0]))
            : KeyRange.Between(Encoding.UTF8.GetBytes(parts[0]), Encoding.UTF8.GetBytes(parts[1])));
    }

    /// <summary>Returns a usage after which the schedulers spread the leaders.</summary>
    public static ClusterUsage ShortageAt(DateTimeOffset time)
    {
        var busy = new TestPlacement().Stores(string.Empty)
            .Region(Region(1, "..m", [1]))
            .Region(Region(2, "m..", [1]));
        var measured = new Dictionary<ulong, StoreUsage> { [1] = new(BusyCores: 1, Cores: 1) };
        return ClusterUsage.Unknown.After(measured, busy.State, time);
    }

    /// <summary>Describes a rule.</summary>
    public static PlacementRule Rule(string prefix, int voters = 3, int keepTogether = 0, string leaderZone = "") =>
        new()
        {
            Prefix = Encoding.UTF8.GetBytes(prefix),
            Voters = voters,
            KeepTogether = keepTogether,
            LeaderZone = leaderZone,
        };
}
