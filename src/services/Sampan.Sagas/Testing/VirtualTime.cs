using System.Diagnostics.CodeAnalysis;

namespace Sampan.Testing;

/// <summary>A clock that only its owner moves. Its timers are real, so they still end a step that hangs.</summary>
[SuppressMessage("ApiDesign", "RS0030", Justification = "The clock of a database must not be far ahead of this one.")]
internal sealed class VirtualTime : TimeProvider
{
    // Guards _now.
    private readonly Lock _gate = new();
    private DateTimeOffset _now = DateTimeOffset.FromUnixTimeSeconds(System.GetUtcNow().ToUnixTimeSeconds());

    /// <inheritdoc/>
    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    /// <inheritdoc/>
    public override long GetTimestamp() => GetUtcNow().UtcTicks;

    /// <inheritdoc/>
    public override DateTimeOffset GetUtcNow()
    {
        lock (_gate)
        {
            return _now;
        }
    }

    /// <summary>Moves the clock to a time, unless that has passed.</summary>
    public void MoveTo(DateTimeOffset time)
    {
        lock (_gate)
        {
            _now = time > _now ? time : _now;
        }
    }
}
