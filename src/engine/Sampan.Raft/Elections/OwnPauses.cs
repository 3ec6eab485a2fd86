using Sampan.Base;

namespace Sampan.Raft.Elections;

/// <summary>
/// The recent time in which this replica did not run, for example during garbage collections or on a busy machine. The
/// replica waits this much longer before it campaigns or steps down: the silence of others can be its own fault, and it
/// would be no better as a leader. Its votes and leases do not change (D5), so a healthy replica still wins after T.
/// </summary>
internal sealed class OwnPauses(TimeSpan timeout)
{
    // Without a limit, a replica that hardly ever runs would never notice a failure, and a leader that was suspended
    // for an hour would still claim to lead.
    private const int TimeoutsMax = 3;

    // A pause is forgotten after the replica has run for this many times its length.
    private const int Recovery = 32;

    private TimeSpan _patience;
    private Instant _end;

    /// <summary>Adds a pause that ends now.</summary>
    public void Add(TimeSpan length, Instant now)
    {
        Invariant.Holds(length > TimeSpan.Zero);
        _patience = TimeSpan.FromTicks(Math.Min((GetPatience(now) + length).Ticks, timeout.Ticks * TimeoutsMax));
        _end = now;
    }

    /// <summary>Returns the time that is added to the election timeout.</summary>
    public TimeSpan GetPatience(Instant now) =>
        TimeSpan.FromTicks(Math.Clamp(_patience.Ticks - (now.Since(_end).Ticks / Recovery), 0, _patience.Ticks));
}
