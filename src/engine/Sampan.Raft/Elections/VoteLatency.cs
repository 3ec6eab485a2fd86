using Sampan.Base;
using Sampan.Model;

namespace Sampan.Raft.Elections;

/// <summary>
/// Measures how long votes take while a group has no leader. A vote counts only after a disk sync, so on slow disks, a
/// round of the usual length would always end before its votes arrive.
/// </summary>
/// <remarks>
/// Only a measured delay makes a round longer. If every failed round did, a group would stay without a leader long
/// after the end of a network fault.
/// </remarks>
internal sealed class VoteLatency(TimeSpan timeout)
{
    // A single slow sync can come from a disk that hung and is fast again. So the first round waits at most this many
    // election timeouts longer, and each further round at most twice as long as the round before it.
    private const int FirstTimeoutsMax = 4;

    private Instant _syncStart = Instant.Never;
    private Instant _syncEnd = Instant.Never;
    private TimeSpan _lastAnswer;
    private TimeSpan _extension;

    /// <summary>Whether the replica waits for the sync of its own vote.</summary>
    public bool IsSyncing => _syncStart != Instant.Never;

    /// <summary>When the other voters should have synced their votes of this term.</summary>
    public Instant ExpectedEnd => _syncEnd == Instant.Never ? Instant.Zero : _syncEnd.After(_extension);

    /// <summary>The replica has voted, for itself or for another candidate.</summary>
    public void Voted(Instant now) => _syncStart = now;

    /// <summary>The vote is durable. Returns how much longer to wait for the syncs of the other voters.</summary>
    public TimeSpan Synced(Instant now)
    {
        Invariant.Holds(IsSyncing);

        // A vote can wait for a sync that has already begun, and then takes the time of two.
        var expectedTicks = 2 * Math.Max(now.Since(_syncStart).Ticks, _lastAnswer.Ticks);
        var ticksMax = Math.Max(FirstTimeoutsMax * timeout.Ticks, 2 * _extension.Ticks);
        _extension = TimeSpan.FromTicks(Math.Min(expectedTicks, ticksMax));
        _syncStart = Instant.Never;
        _syncEnd = now;
        return _extension;
    }

    /// <summary>
    /// A message of the current term has arrived. A vote that is too late to count still shows how long the next round
    /// must be.
    /// </summary>
    public void Received(MessageKind kind, Instant now)
    {
        if (kind == MessageKind.VoteResponse && _syncEnd <= now)
        {
            _lastAnswer = now.Since(_syncEnd);
        }
    }

    /// <summary>Forgets the measurements, because the election is over.</summary>
    public void Reset()
    {
        _syncStart = _syncEnd = Instant.Never;
        _lastAnswer = _extension = TimeSpan.Zero;
    }
}
