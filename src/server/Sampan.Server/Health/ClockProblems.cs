using Sampan.Composition;
using Sampan.Health;
using Sampan.Regions;

namespace Sampan.Server.Health;

/// <summary>Finds a wrong system clock, and regions that a wrong clock has left in the future. Any thread.</summary>
internal sealed class ClockProblems(StoreHost host, RegionStore regions, string name)
{
    /// <summary>Returns the problems.</summary>
    public IEnumerable<Problem> Find()
    {
        if (host.Time is StoreClock { Doubt: var doubt } && doubt > StoreClock.Tolerance)
        {
            yield return new(
                "clock", Severity.Warning, "cluster",
                $"The clocks of the members differ by {doubt.TotalSeconds:0} s, and no majority agrees on the time.",
                "Correct the wrong clock, or start all members. Data that could expire early is refused until then.");
        }
        else if (host.Time is StoreClock { SystemError: { Ticks: not 0 } error })
        {
            yield return new(
                "clock", Severity.Warning, name,
                $"The system clock of member {name} is {error.Duration().TotalSeconds:0} s "
                + $"{(error.Ticks > 0 ? "ahead" : "behind")}, so the member ignores it.",
                "Synchronize the clocks of all members, for example with NTP.");
        }

        if (host.Time is StoreClock { RecentJump: { } jump })
        {
            yield return new(
                "clock_jumped", Severity.Warning, "cluster",
                $"Most clocks have jumped ahead by {jump.TotalSeconds:0} s, as they do after a suspension.",
                "Check the time. If it is wrong, keys and locks have expired early. This warning lasts for an hour.");
        }

        var latest = regions.Machines.All.Max(region => (long?)region.Value.TimeTicks);
        if (latest > host.Time.GetUtcNow().UtcTicks + TimeSpan.TicksPerMinute)
        {
            yield return new(
                "expiry_paused", Severity.Warning, "regions",
                $"A clock was ahead, so some keys do not expire until {new DateTime(latest.Value):u}.",
                "Synchronize the clocks, and delete the keys that must not last until then.");
        }
    }
}
