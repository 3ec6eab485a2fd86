using Sampan.Base;

namespace Sampan.MultiRaft.Groups;

/// <summary>
/// Decides when a leader sends its followers a new commit index. While a group is busy, its next append carries the
/// index anyway, and a separate notice would be a third of all messages. Group worker only.
/// </summary>
/// <remarks>
/// The index is sent at once if a follower has clients, because their requests wait for it. Heartbeats carry it too, so
/// no delay here can stop a follower.
/// </remarks>
internal sealed class CommitNotices
{
    private static readonly TimeSpan _delay = TimeSpan.FromMilliseconds(50);

    // How long after a forwarded request its follower is assumed to have clients.
    private static readonly TimeSpan _demand = TimeSpan.FromSeconds(1);

    private Instant _busyUntil = Instant.Zero;
    private Instant _neededUntil = Instant.Zero;

    /// <summary>Until when notices wait for the next append; <see cref="Instant.Never"/> if they do not wait.</summary>
    public Instant Due { get; private set; } = Instant.Never;

    /// <summary>The leader has appended proposals.</summary>
    public void Appended(Instant now)
    {
        var isBusy = now < _busyUntil;
        _busyUntil = now.After(_delay);
        Due = isBusy && _neededUntil <= now ? _busyUntil : Instant.Never;
    }

    /// <summary>A follower has forwarded a request, which it answers from its own state.</summary>
    public void Needed(Instant now) => (_neededUntil, Due) = (now.After(_demand), Instant.Never);

    /// <summary>Ends a wait that is over, and returns whether notices may be sent.</summary>
    public bool TryRelease(Instant now)
    {
        Due = Due <= now ? Instant.Never : Due;
        return Due == Instant.Never;
    }
}
