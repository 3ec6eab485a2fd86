namespace Sampan.Balancing;

/// <summary>
/// Selects an instance for each HTTP request or gRPC call, and judges each instance by its calls. It never refuses or
/// cancels a call: an ejected instance is only the last choice. Can be used from any thread.
/// </summary>
/// <param name="service">What the application has seen of the instances.</param>
/// <param name="targets">The instances. There must be at least one.</param>
internal sealed class Balancer(ServiceCalls service, IReadOnlyList<Target> targets)
{
    // Each failure can cause a comparison, so a large service is compared with a sample.
    private const int PeersMax = 16;

    private static readonly TimeSpan _refreshInterval = TimeSpan.FromMilliseconds(250);

    // The lock of the service guards these fields.
    private Target[] _best = [];
    private int _turn = -1;
    private double _weightMax;
    private TimeSpan? _patience;
    private TimeSpan _refreshAt;
    private long _version = -1;

    /// <summary>The name of the service.</summary>
    public string Service => service.Service;

    /// <summary>Selects the instance for a call.</summary>
    public Target Choose()
    {
        lock (service.Gate)
        {
            var now = service.Now;
            while (true)
            {
                Refresh(now);
                var target = NextInTurn(now);
                var calls = target.Calls;
                if (!calls.IsEjected && IsSilent(calls, now) && HasWorkingPeer(target, now))
                {
                    service.Eject(calls, Ejection.Silent, now);
                    continue;
                }

                if (calls.IsEjected && calls.TrialAt <= now)
                {
                    // This is its trial call. The next one does not depend on its end, which may never come.
                    service.Eject(calls, calls.Ejection, now);
                }

                return LessBusyThan(target, now);
            }
        }
    }

    /// <summary>Selects the instance for a retry; null if all others are ejected.</summary>
    public Target? ChooseOther(Target failed)
    {
        lock (service.Gate)
        {
            var usable = targets.Where(target => target != failed && !target.Calls.IsEjected).ToList();
            Target? chosen = null;
            var total = 0UL;
            var tier = usable.Min(target => (Tier?)target.Tier);
            foreach (var target in usable.Where(target => target.Tier == tier))
            {
                total += (ulong)target.Weight;
                chosen = service.Random.NextBelow(total) < (ulong)target.Weight ? target : chosen;
            }

            return chosen;
        }
    }

    /// <summary>Counts a call that begins.</summary>
    public RunningCall Begin(Target target)
    {
        lock (service.Gate)
        {
            var now = service.Now;
            target.Calls.Begin(now);
            return new RunningCall(target, now, IsTrial: target.Calls.IsEjected);
        }
    }

    /// <summary>The response of a call has begun. Returns how long that took.</summary>
    public TimeSpan Answered(RunningCall call)
    {
        lock (service.Gate)
        {
            var now = service.Now;
            call.Target.Calls.Answered();
            if (call.Target.Calls.Ejection == Ejection.Silent)
            {
                service.Readmit(call.Target.Calls, now);
            }

            return now - call.BeganAt;
        }
    }

    /// <summary>Counts a call that has ended, and ejects or readmits its instance.</summary>
    public void End(RunningCall call, Outcome outcome, TimeSpan responseTime = default)
    {
        lock (service.Gate)
        {
            var now = service.Now;
            var calls = call.Target.Calls;
            calls.End(now, hasFailed: outcome != Outcome.Success, responseTime);
            if (calls.IsEjected)
            {
                if (outcome == Outcome.Success && call.IsTrial)
                {
                    AdvanceTrialsAfterOutage(now);
                    service.Readmit(calls, now);
                }
            }
            else if (outcome == Outcome.NotSent)
            {
                service.Eject(calls, Ejection.Unreachable, now);
            }
            else if (outcome == Outcome.Failure && IsFailing(call.Target, now))
            {
                service.Eject(calls, Ejection.Failing, now);
            }

            // Silence can be judged from the first response on.
            _refreshAt = _patience is null && outcome == Outcome.Success ? now : _refreshAt;
        }
    }

    // If no instance was reachable, the cause was probably the network. The first one to answer must not get all calls
    // for minutes, until the trials of the others are due.
    private void AdvanceTrialsAfterOutage(TimeSpan now)
    {
        if (targets.All(target => target.Calls.IsEjected))
        {
            foreach (var target in targets.Where(target => target.Calls.Ejection == Ejection.Unreachable))
            {
                target.Calls.AdvanceTrial(now);
            }
        }
    }

    private bool HasWorkingPeer(Target target, TimeSpan now) =>
        PeersOf(target).Any(peer => peer.FailuresInRow == 0 && !IsSilent(peer, now));

    private bool IsSilent(InstanceCalls calls, TimeSpan now) => now - calls.WaitingSince >= _patience;

    private bool IsFailing(Target target, TimeSpan now)
    {
        var (calls, failures) = target.Calls.Ended.Sum(now);
        return BalancingRules.FailsOften(target.Calls.FailuresInRow, calls, failures) && BalancingRules.IsOutlier(
            target.Calls.FailureShare(now),
            [.. PeersOf(target).Take(PeersMax).Select(peer => peer.FailureShare(now))]);
    }

    // The instances that would take the calls of another one. A reserve is no reason to avoid a ready instance.
    private IEnumerable<InstanceCalls> PeersOf(Target target)
    {
        var first = service.Random.NextBelow(targets.Count);
        for (var offset = 0; offset < targets.Count; offset++)
        {
            var peer = targets[(first + offset) % targets.Count];
            var isAsGood = peer.Tier != Tier.Reserve || target.Tier == Tier.Reserve;
            if (isAsGood && peer.Calls != target.Calls && !peer.Calls.IsEjected)
            {
                yield return peer.Calls;
            }
        }
    }

    // Finds the instances with the best rank. Between two refreshes, a selection does not depend on their number.
    private void Refresh(TimeSpan now)
    {
        if (_version == service.Version && now < _refreshAt)
        {
            return;
        }

        _version = service.Version;
        _refreshAt = now + _refreshInterval;
        var selected = targets.Where(target => target.Tier == Tier.Selected).ToList();
        var isZoneUsable = 2 * selected.Count(target => !target.Calls.IsEjected) >= selected.Count;
        var ranks = targets.Select(target => BalancingRules.RankOf(
            target.Tier, target.Calls.TrialAt <= now ? Ejection.None : target.Calls.Ejection, isZoneUsable))
            .ToList();
        var best = ranks.Min();
        _best = [.. targets.Where((_, index) => ranks[index] == best)];
        _weightMax = _best.Max(target => target.Weight);

        // Otherwise, each new list of instances would favor the first one.
        _turn = _turn < 0 ? service.Random.NextBelow(_best.Length) : _turn;
        _patience = targets.Min(target => target.Calls.ResponseTime) is { } fastest
            ? BalancingRules.PatienceOf(fastest)
            : null;
    }

    // Deficit round robin: the heaviest instances get a call in each round, and the others in proportion.
    private Target NextInTurn(TimeSpan now)
    {
        while (true)
        {
            _turn = (_turn + 1) % _best.Length;
            var target = _best[_turn];
            target.Calls.Credit += target.Weight / _weightMax * service.WarmthOf(target.Calls, now);
            if (target.Calls.Credit >= 1)
            {
                target.Calls.Credit--;
                return target;
            }
        }
    }

    // Only an instance with the same weight may take the call, so that load never increases the share of a canary.
    private Target LessBusyThan(Target target, TimeSpan now)
    {
        if (target.Calls.Running == 0 || target.Calls.IsEjected)
        {
            return target;
        }

        var other = _best[service.Random.NextBelow(_best.Length)];
        var isBetter = other.Weight == target.Weight && other.Calls.Running < target.Calls.Running
            && other.Calls is { IsEjected: false, FailuresInRow: 0 } && !IsSilent(other.Calls, now)
            && service.WarmthOf(other.Calls, now) >= service.WarmthOf(target.Calls, now);
        return isBetter ? other : target;
    }
}
