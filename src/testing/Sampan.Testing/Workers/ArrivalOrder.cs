using Sampan.Base;

namespace Sampan.Testing.Workers;

/// <summary>
/// Keeps the order of a stream on a <see cref="SimulatedTimeline"/>, which randomizes the order of events at the same
/// instant. Each arrival is at least one tick after the previous one.
/// </summary>
internal sealed class ArrivalOrder
{
    private Instant _last;

    /// <summary>
    /// Returns the time of the next arrival: <paramref name="wanted"/>, or the first later time that keeps the order.
    /// </summary>
    public Instant Next(Instant wanted) => _last = Instant.Max(wanted, _last.After(TimeSpan.FromTicks(1)));

    /// <summary>Returns another stream that continues behind the arrivals so far.</summary>
    public ArrivalOrder Copy() => new() { _last = _last };
}
