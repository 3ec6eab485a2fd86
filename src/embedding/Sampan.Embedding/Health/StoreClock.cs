using Sampan.MultiRaft.Abstractions;

namespace Sampan.Health;

/// <summary>
/// The time of a store. When the system clock jumps, this clock continues evenly until <see cref="ClockComparison"/>
/// sets it. One log entry with a time in the future would expire keys, and the time of a log never goes back.
/// Any thread.
/// </summary>
internal sealed class StoreClock(TimeProvider system) : TimeProvider
{
    /// <summary>Clocks that differ by at most this much agree.</summary>
    public static readonly TimeSpan Tolerance = TimeSpan.FromSeconds(5);

    // The other stores learn of a majority with their next checks, and one of them may lead.
    private static readonly TimeSpan _settling = TimeSpan.FromSeconds(2);

    // Only the comparison replaces them.
    private volatile Reading _checked = new(system.GetUtcNow(), system.GetTimestamp());
    private volatile Jump? _jump;
    private long _doubtedAt;

    /// <summary>The time of the system clock.</summary>
    public DateTimeOffset SystemNow => system.GetUtcNow();

    /// <summary>How far the system clock is ahead of this clock; zero while this clock follows it.</summary>
    public TimeSpan SystemError
    {
        get
        {
            var now = SystemNow;
            return now - Limit(now);
        }
    }

    /// <inheritdoc/>
    public override long TimestampFrequency => system.TimestampFrequency;

    /// <summary>How far this clock has followed the system clock ahead within the last hour; null if not.</summary>
    public TimeSpan? RecentJump =>
        _jump is { } jump && GetElapsedTime(jump.Timestamp).TotalHours < 1 ? jump.Length : null;

    /// <summary>Whether a majority has agreed on the time since the start.</summary>
    public bool IsConfirmed => _checked.IsConfirmed;

    /// <summary>How far the latest clock of a running store is ahead of this one, until a majority agrees.</summary>
    public TimeSpan Doubt
    {
        get => field <= Tolerance || (IsConfirmed && GetElapsedTime(_doubtedAt) > _settling) ? TimeSpan.Zero : field;
        set;
    }

    /// <summary>
    /// Returns why data with this life must be refused; null if not. If the later clock turns out to be right, the data
    /// would expire early by <see cref="Doubt"/>.
    /// </summary>
    public RaftException? ObjectionTo(long lifeMilliseconds) =>
        Doubt is { TotalMinutes: > 1 } doubt && lifeMilliseconds > 0 && lifeMilliseconds < 10 * doubt.TotalMilliseconds
            ? new(
                RaftErrorCode.Unavailable,
                RequestOutcome.NotApplied,
                $"the clocks of the members differ by {doubt.TotalSeconds:0} s, so the data could expire early: "
                + "correct the wrong clock, or start the other members")
            : null;

    /// <summary>Sets the time that it was at a timestamp. Returns whether that is a <see cref="RecentJump"/>.</summary>
    public bool Set(DateTimeOffset utc, long timestamp, bool isConfirmed)
    {
        var before = _checked;
        _doubtedAt = before.IsConfirmed ? _doubtedAt : timestamp;
        var length = utc - before.Utc - GetElapsedTime(before.Timestamp, timestamp);
        _checked = new Reading(utc, timestamp, isConfirmed);
        var hasJumped = before.IsConfirmed && length > Tolerance && SystemError == TimeSpan.Zero;
        _jump = hasJumped ? new Jump(length, timestamp) : _jump;
        return hasJumped;
    }

    /// <inheritdoc/>
    public override DateTimeOffset GetUtcNow() => Limit(SystemNow);

    /// <inheritdoc/>
    public override long GetTimestamp() => system.GetTimestamp();

    /// <inheritdoc/>
    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        system.CreateTimer(callback, state, dueTime, period);

    private DateTimeOffset Limit(DateTimeOffset now)
    {
        var (utc, timestamp, _) = _checked;
        var expected = utc + GetElapsedTime(timestamp);
        return (now - expected).Duration() <= Tolerance ? now : expected;
    }

    private sealed record Reading(DateTimeOffset Utc, long Timestamp, bool IsConfirmed = false);

    private sealed record Jump(TimeSpan Length, long Timestamp);
}
