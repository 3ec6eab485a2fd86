using System.Buffers.Binary;
using Sampan.Composition;
using Sampan.Model;

namespace Sampan.Health;

/// <summary>
/// Sets the <see cref="StoreClock"/> to a time on which the system clocks of a majority agree. It asks the other stores
/// at the start, each minute, and at each check while the own system clock differs.
/// </summary>
/// <remarks>
/// Until a majority agrees, the store uses the earliest clock that it has read, unless that is behind its own log. A
/// vote counts only after the voter's clock was read. So a leader never has a time that only its own clock has reached.
/// </remarks>
internal sealed class ClockComparison(LocalStore host, StoreQuestions questions, StoreClock clock)
{
    private static readonly TimeSpan _interval = TimeSpan.FromMinutes(1), _roundTripMax = TimeSpan.FromSeconds(1);

    // Guards the changes of the clock, and the stores whose clocks were read (true) or are being read (false).
    private readonly Lock _gate = new();
    private readonly Dictionary<StoreId, bool> _read = [];
    private long? _comparedAt;
    private bool _wasWrong;

    /// <summary>Answers <see cref="Question.Clock"/>.</summary>
    public byte[] Answer()
    {
        // The sender may be about to lead, and this store must know of a dispute before it forwards requests.
        foreach (var peer in clock.IsConfirmed ? [] : host.Transport?.GetTraffic() ?? [])
        {
            _ = peer.IsConnected && MayElect(peer.Store);
        }

        var confirmedTicks = clock.IsConfirmed ? clock.GetUtcNow().UtcTicks : 0;
        return StoreQuestions.Encode((ulong)clock.SystemNow.UtcTicks, (ulong)confirmedTicks);
    }

    /// <summary>Whether the votes of a store count. If not, it begins to read that clock. Any thread.</summary>
    public bool MayElect(StoreId voter)
    {
        lock (_gate)
        {
            if (clock.IsConfirmed || !_read.TryAdd(voter, false))
            {
                return clock.IsConfirmed || _read[voter];
            }
        }

        _ = AskAsync(voter, CancellationToken.None);
        return false;
    }

    /// <summary>Compares the clocks if that is due.</summary>
    public async Task CheckAsync(CancellationToken stopping)
    {
        if (!_wasWrong && clock.SystemError == TimeSpan.Zero
            && _comparedAt is { } last && clock.GetElapsedTime(last) < _interval)
        {
            return;
        }

        // The own clock comes first, so it is preferred.
        var stores = FindVoters().OrderByDescending(store => store == host.Self);
        var begun = clock.GetTimestamp();
        var times = await Task.WhenAll(stores.Select(store => ReadAsync(store, begun, stopping)))
            .ConfigureAwait(false);
        if (Array.Find(times, IsOfMajority) is { } agreed)
        {
            _comparedAt = begun;
            if (Confirm(agreed, begun))
            {
                host.Events.OnRemark(
                    $"the clock has jumped ahead by {clock.RecentJump?.TotalSeconds:0} s, and most clocks of the "
                    + "cluster agree. If that time is wrong, keys and locks expire early");
            }
        }

        var error = clock.SystemError;
        if (error != TimeSpan.Zero && !_wasWrong)
        {
            host.Events.OnRemark(
                $"the system clock is {error.Duration().TotalSeconds:0} s {(error.Ticks > 0 ? "ahead" : "behind")}, "
                + "so it is ignored until most other clocks of the cluster agree with it");
        }

        _wasWrong = error != TimeSpan.Zero;

        bool IsOfMajority(DateTimeOffset? time) =>
            2 * times.Count(other => (other - time)?.Duration() <= StoreClock.Tolerance) > times.Length;
    }

    // Writes go on without any learner, so only the voters make up the majority of clocks.
    private IEnumerable<StoreId> FindVoters()
    {
        var largest = host.Statuses.Select(status => status.Configuration).MaxBy(one => one.Voters.Length)
            ?? Configuration.Empty;
        return largest.Members.ToArray().Where(member => IsVoter(largest, member)).Select(one => one.Store).Distinct();
    }

    private bool Confirm(DateTimeOffset time, long timestamp)
    {
        lock (_gate)
        {
            return clock.Set(time, timestamp, isConfirmed: true);
        }
    }

    private async Task<DateTimeOffset?> ReadAsync(StoreId store, long begun, CancellationToken stopping)
    {
        if (!host.CanReach(store))
        {
            return null;
        }

        var time = await AskAsync(store, stopping).ConfigureAwait(false);
        return clock.GetElapsedTime(begun) > _roundTripMax ? null : time;
    }

    private async Task<DateTimeOffset?> AskAsync(StoreId store, CancellationToken stopping)
    {
        var answers = await questions.AskAsync([store.Value], Question.Clock, [], stopping).ConfigureAwait(false);
        var time = answers.TryGetValue(store.Value, out var answer) ? Decode(answer) : null;
        lock (_gate)
        {
            var confirmed = answer?.Length >= 2 * sizeof(long) ? Decode(answer[sizeof(long)..]) : null;
            if (!clock.IsConfirmed && time is { } other && (confirmed is not null || !IsLearner(store)))
            {
                Consider(other, confirmed);
            }

            if (answer is not null)
            {
                _read[store] = true;
            }
            else if (!_read.GetValueOrDefault(store))
            {
                _read.Remove(store);
            }
        }

        return time;
    }

    // Writes never depend on a learner, so its clock alone raises no doubt.
    private bool IsLearner(StoreId store) => host.Statuses.Select(status => status.Configuration)
        .SelectMany(one => one.Members.ToArray().Where(member => member.Store == store), IsVoter).Distinct().ToArray()
        is [false];

    private static bool IsVoter(Configuration configuration, Member member) => configuration.IsVoter(member.Replica);

    private void Consider(DateTimeOffset other, DateTimeOffset? confirmed)
    {
        // A clock that is behind a log is wrong. But no peer has checked the times in the log of an only voter.
        var logTicks = host.Store.LogTimes.Where(log => host.StatusOf(log.Group)?.Configuration.Voters.Length > 1)
            .Max(log => (long?)log.TimeTicks);
        var earliestTicks = (logTicks ?? 0) - StoreClock.Tolerance.Ticks;
        var own = clock.GetUtcNow();
        if (confirmed is not null || (own.UtcTicks < earliestTicks && other.UtcTicks >= earliestTicks))
        {
            clock.Set(confirmed ?? other, clock.GetTimestamp(), isConfirmed: confirmed is not null);
        }
        else if (other.UtcTicks >= earliestTicks && other < own - StoreClock.Tolerance)
        {
            clock.Doubt += own - other;
            clock.Set(other, clock.GetTimestamp(), isConfirmed: false);
        }
        else if (other - own > clock.Doubt)
        {
            clock.Doubt = other - own;
        }
    }

    private static DateTimeOffset? Decode(byte[] answer)
    {
        if (!BinaryPrimitives.TryReadInt64LittleEndian(answer, out var ticks))
        {
            return null;
        }

        return ticks > 0 && ticks < DateTimeOffset.MaxValue.Ticks / 2 ? new DateTimeOffset(ticks, TimeSpan.Zero) : null;
    }
}
