using Sampan.Placement.Commands;
using Sampan.Placement.Schedulers;
using Sampan.Placement.State;

namespace Sampan.Placement.Tests.Fixture;

/// <summary>A situation for a scheduler, and a short text of its decision.</summary>
internal sealed class SchedulerCase
{
    private readonly Dictionary<ulong, TimeSpan> _silence = [];
    private ClusterUsage _usage = ClusterUsage.Unknown;

    /// <summary>The placement group.</summary>
    public TestPlacement Placement { get; } = new();

    /// <summary>Adds stores, each with its zone.</summary>
    public SchedulerCase Stores(params string[] zones)
    {
        Placement.Stores(zones);
        return this;
    }

    /// <summary>Adds a region.</summary>
    public SchedulerCase Region(ReportedRegion region)
    {
        Placement.Region(region);
        return this;
    }

    /// <summary>Silences a store.</summary>
    public SchedulerCase Silent(ulong store, double minutes)
    {
        _silence[store] = TimeSpan.FromMinutes(minutes);
        return this;
    }

    /// <summary>Measures the stores, in the order of their IDs.</summary>
    public SchedulerCase Measured(params StoreUsage[] stores)
    {
        var measured = stores.Index().ToDictionary(store => (ulong)store.Index + 1, store => store.Item);
        _usage = _usage.After(measured, Placement.State, Placement.Time);
        return this;
    }

    /// <summary>Makes the schedulers remember that a store was short of CPU time.</summary>
    public SchedulerCase Short()
    {
        _usage = TestPlacement.ShortageAt(Placement.Time);
        return this;
    }

    /// <summary>Applies a command.</summary>
    public SchedulerCase Apply<TResult>(ICommand<PlacementState, TResult> command)
    {
        Placement.Apply(command);
        return this;
    }

    /// <summary>What the schedulers see.</summary>
    public ClusterOverview Overview =>
        new(Placement.State, _silence, Placement.Time, new PlacementOptions()) { Usage = _usage };

    /// <summary>What the schedulers see of the queue regions.</summary>
    public ClusterOverview Queue =>
        new(Placement.State, _silence, Placement.Time, new PlacementOptions(), isQueue: true);

    /// <summary>
    /// Lets the schedulers decide, and returns the decision with its reason; null if there is none. It must be
    /// accepted.
    /// </summary>
    public string? Next(Func<ClusterOverview, Decide?>? scheduler = null)
    {
        if ((scheduler ?? PlacementScheduler.FindNext)(Overview) is not { } decision)
        {
            return null;
        }

        var number = Placement.Apply(decision);
        var made = Placement.State.Decisions.Single(one => one.Number == number);
        return $"{RegionNumber.NameOf(made.Region)}: {made.Text}: {made.Reason}";
    }
}
