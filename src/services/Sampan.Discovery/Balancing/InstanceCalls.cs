namespace Sampan.Balancing;

/// <summary>The calls of this application to one address. The lock of <see cref="ServiceCalls"/> guards them.</summary>
/// <param name="address">The address.</param>
/// <param name="addedAt">When the instance was started; null if the application found it running.</param>
internal sealed class InstanceCalls(Uri address, TimeSpan? addedAt)
{
    // The part of the mean response time that comes from the newest response.
    private const double Smoothing = 0.1;

    /// <summary>The address.</summary>
    public Uri Address => address;

    /// <summary>The text to which a request appends its path. A record can have a path of its own.</summary>
    public string Prefix { get; } = address.GetLeftPart(UriPartial.Path).TrimEnd('/');

    /// <summary>When the instance was started; null if the application found it running.</summary>
    public TimeSpan? AddedAt => addedAt;

    /// <summary>The calls that have ended since the last ejection.</summary>
    public CallWindow Ended { get; private set; } = new();

    /// <summary>The number of running calls.</summary>
    public int Running { get; private set; }

    /// <summary>How many of the last calls have failed.</summary>
    public int FailuresInRow { get; private set; }

    /// <summary>The mean time until a successful call is answered; null before the first one.</summary>
    public TimeSpan? ResponseTime { get; private set; }

    /// <summary>When the first call after the last response began; null if there is none.</summary>
    public TimeSpan? WaitingSince { get; private set; }

    /// <summary>Grows with the weight in each round. The instance gets a call for each whole unit.</summary>
    public double Credit { get; set; }

    /// <summary>Why the instance is avoided.</summary>
    public Ejection Ejection { get; private set; }

    /// <summary>Whether the instance is avoided.</summary>
    public bool IsEjected => Ejection != Ejection.None;

    /// <summary>When an ejected instance gets its next trial call.</summary>
    public TimeSpan TrialAt { get; private set; }

    /// <summary>The time from the last ejection or trial call to <see cref="TrialAt"/>.</summary>
    public TimeSpan TrialDelay { get; private set; }

    /// <summary>When the last ejection ended.</summary>
    public TimeSpan ReadmittedAt { get; private set; }

    /// <summary>Counts a call that begins.</summary>
    public void Begin(TimeSpan now)
    {
        Running++;
        WaitingSince ??= now;
    }

    /// <summary>A response has begun.</summary>
    public void Answered() => WaitingSince = null;

    /// <summary>Counts a call that has ended.</summary>
    public void End(TimeSpan now, bool hasFailed, TimeSpan responseTime)
    {
        Running--;
        WaitingSince = null;
        Ended.Add(now, hasFailed);
        FailuresInRow = hasFailed ? Math.Min(FailuresInRow + 1, BalancingRules.FailuresInRowMin) : 0;
        if (!hasFailed)
        {
            var mean = ResponseTime ?? responseTime;
            ResponseTime = mean + (Smoothing * (responseTime - mean));
        }
    }

    /// <summary>The share of recent calls that have failed. Without any, the last call counts.</summary>
    public double FailureShare(TimeSpan now)
    {
        var (calls, failures) = Ended.Sum(now);
        return calls > 0 ? (double)failures / calls : Math.Sign(FailuresInRow);
    }

    /// <summary>Avoids the instance until its next trial call.</summary>
    public void Eject(Ejection cause, TimeSpan now)
    {
        TrialDelay = BalancingRules.NextEjection(TrialDelay, inUse: IsEjected ? TimeSpan.Zero : now - ReadmittedAt);
        TrialAt = now + TrialDelay;
        Ejection = cause;
    }

    /// <summary>Makes the next trial call due now, and begins again with the shortest delay.</summary>
    public void AdvanceTrial(TimeSpan now)
    {
        TrialAt = now;
        TrialDelay = TimeSpan.Zero;
    }

    /// <summary>Uses the instance again, and forgets its failures.</summary>
    public void Readmit(TimeSpan now)
    {
        Ejection = Ejection.None;
        ReadmittedAt = now;
        FailuresInRow = 0;
        Ended = new CallWindow();
    }
}
