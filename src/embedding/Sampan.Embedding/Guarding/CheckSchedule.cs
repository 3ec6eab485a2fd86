namespace Sampan.Guarding;

/// <summary>
/// Decides when the replicas of a group check their states. A check pauses the group for a time that grows with the
/// state, so the distance between checks grows too. Only one job uses it: the one that compares the states, or during
/// a dispute the one that verifies the state.
/// </summary>
internal sealed class CheckSchedule(TimeProvider time)
{
    // A check takes about a thousandth of the time that it earns.
    private const long BytesPerSecond = 100_000;
    private const int SecondsMin = 10;

    // The digest of a state on disk does not pause the group, so it may take a larger share of the time.
    private const int DigestShare = 100;

    // So many checks may come early, each after a pause of the commands.
    private const int EarlyChecksMax = 2;

    // Other replicas reach a check a little later. A member that is down is not awaited for ever.
    private const int ComparisonsMax = 30;
    private const int PatientComparisons = 5;

    private readonly long _start = time.GetTimestamp();
    private TimeSpan _nextDue;
    private long _commandBytes;
    private ulong _checkedIndex;
    private ulong _checkedLast;
    private int _comparisonsLeft;

    /// <summary>Whether a difference can still wait for the votes of the other members.</summary>
    public bool MayWait => _comparisonsLeft > ComparisonsMax - PatientComparisons;

    /// <summary>Begins a round. Returns whether a leader should propose a check, and the check to compare.</summary>
    public (bool IsDue, StateCheck? Uncompared) BeginRound(ReplicaTrust trust)
    {
        var (now, commandBytes) = (time.GetElapsedTime(_start), trust.CommandBytes);
        var latest = trust.Facts.Checks is [.., var last] ? last : null;
        var seconds = Math.Max(trust.StateBytes / BytesPerSecond, trust.DigestTime.TotalSeconds * DigestShare);
        var distance = TimeSpan.FromSeconds(Math.Max(SecondsMin, seconds));
        if (latest is { Digest: null })
        {
            // The distance to the next check can depend on how long this one takes.
            return default;
        }

        if (latest is not null && latest.Index != _checkedIndex)
        {
            var from = _nextDue > now ? _nextDue : now;
            _nextDue = latest.LastIndex == _checkedLast ? _nextDue : from + distance;
            _nextDue = _nextDue > now + ((EarlyChecksMax + 1) * distance) ? from : _nextDue;
            (_checkedIndex, _checkedLast, _comparisonsLeft) = (latest.Index, latest.LastIndex, ComparisonsMax);
        }

        var isQuiet = commandBytes == _commandBytes;
        _commandBytes = commandBytes;
        var isDue = commandBytes > (latest?.CommandBytes ?? 0)
            && now + (isQuiet ? EarlyChecksMax * distance : TimeSpan.Zero) >= _nextDue;
        return (isDue, latest?.Digest is not null && _comparisonsLeft > 0 && _comparisonsLeft-- > 0 ? latest : null);
    }

    /// <summary>Whether the latest check covers all commands, and was compared.</summary>
    public bool IsComplete(ReplicaTrust trust) => trust.Facts.Checks is [.., var latest]
        ? trust.CommandBytes <= latest.CommandBytes && latest.Index == _checkedIndex && _comparisonsLeft == 0
        : trust.CommandBytes == 0;

    /// <summary>All members have answered for the latest check.</summary>
    public void EndComparisons() => _comparisonsLeft = 0;
}
