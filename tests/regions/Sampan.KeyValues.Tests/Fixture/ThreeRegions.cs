using Sampan.MultiRaft.Abstractions;
using Sampan.Regions.Protocol;
using Sampan.Regions.Transactions;
using Sampan.Routing;
using Sampan.Testing;

namespace Sampan.KeyValues.Tests.Fixture;

/// <summary>Regions that begin at "h" and "p", and before them. Everything runs on the thread of the test.</summary>
internal sealed class ThreeRegions
{
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(5);

    public ThreeRegions()
    {
        SynchronizationContext.SetSynchronizationContext(null);
        Regions.Move(0, 1, "h", end: null);
        Regions.Move(1, 2, "p", end: null);
        Regions.TimeTicks = Time.GetUtcNow().UtcTicks;
        Store = NewStore(Time);
        Abandoned = new AbandonedWrites(new RegionRouter(Regions, _timeout, Time), Time);
    }

    public TestRegions Regions { get; } = new();

    public ManualTime Time { get; } = new();

    public KeyValueStore Store { get; }

    public AbandonedWrites Abandoned { get; }

    public bool HasRows => Array.Exists(Regions.Deadlines, region => region.Rows.OldestRow > 0);

    /// <summary>Returns another client, whose clock stands still by default.</summary>
    public KeyValueStore NewStore(ManualTime? time = null) => new(Regions, _timeout, time ?? new ManualTime());

    /// <summary>Returns a client that is far from the regions.</summary>
    public KeyValueStore NewStore(ManualTime time, TimeSpan roundTrip) =>
        new(new DistantRegions(Regions, roundTrip, time), _timeout, time);

    /// <summary>Writes as another client, which is outside of the caller's transaction.</summary>
    public async Task InterfereAsync(params KeyWrite[] writes)
    {
        using var outside = CurrentTransaction.Suppress();
        await NewStore().WriteAsync(writes);
    }

    /// <summary>Delays the next step of a kind until the result is completed.</summary>
    public TaskCompletionSource Delay(TransactionStepKind kind)
    {
        var gate = new TaskCompletionSource();
        Regions.DelayStep = step =>
        {
            Regions.DelayStep = step.Kind == kind ? _ => Task.CompletedTask : Regions.DelayStep;
            return step.Kind == kind ? gate.Task : Task.CompletedTask;
        };
        return gate;
    }

    /// <summary>Lets time pass, in which the leaders look for abandoned writes.</summary>
    public void Pass(int seconds)
    {
        for (var i = 0; i < seconds; i++)
        {
            Regions.TimeTicks += TimeSpan.TicksPerSecond;
            Abandoned.Check(Regions.Deadlines);
            Time.Advance(TimeSpan.FromSeconds(1));
        }
    }

    /// <summary>Lets time pass in small steps, in which posted work runs.</summary>
    public void Step(int milliseconds)
    {
        for (var i = 0; i < milliseconds; i++)
        {
            Regions.TimeTicks += TimeSpan.TicksPerMillisecond;
            Time.Advance(TimeSpan.FromMilliseconds(1));
            Regions.RunPosted();
        }
    }

    /// <summary>Lists all keys without a snapshot, whose steps would meet the delays of the test.</summary>
    public async Task<string> ListAsync() => string.Join(
        ' ',
        await Store.ScanAsync("", ReadConsistency.PageByPage).Select(one => $"{one.Key}={one.Value}").ToListAsync());
}
