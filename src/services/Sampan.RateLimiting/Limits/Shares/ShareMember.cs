using Sampan.Quotas;

namespace Sampan.Limits.Shares;

/// <summary>
/// The part of one instance in the protocol of <see cref="SharePlan"/>: it uses the share of the newest table that it
/// has read, and decides what to report. It does not access the network.
/// </summary>
internal sealed class ShareMember(ShareWindow window)
{
    // The demand always varies. Changes below this part of the share would only cause writes.
    private const int NoiseDivisor = 64;

    // Guards the fields below. One task reads tables, and another one writes reports.
    private readonly Lock _gate = new();
    private string? _name;
    private ShareReport? _reported;
    private ShareEntry? _entry;
    private long _version;
    private int _initialShare;
    private int _instances;

    /// <summary>The name of this instance; null if it has to join under a new one.</summary>
    public string? Name
    {
        get
        {
            lock (_gate)
            {
                return _name;
            }
        }
    }

    /// <summary>
    /// Whether it has to confirm a lower share, but has given more permits than that in the last second.
    /// </summary>
    public bool IsLowering
    {
        get
        {
            lock (_gate)
            {
                return _entry is not null && MustConfirm(_entry) && window.Used > _entry.Share;
            }
        }
    }

    /// <summary>Whether it has reported more demand than it has permits.</summary>
    public bool IsWaiting
    {
        get
        {
            lock (_gate)
            {
                return _reported is not null && (_entry is null || _reported.Demand > _entry.Share);
            }
        }
    }

    /// <summary>The number of instances in the newest table.</summary>
    public int Instances
    {
        get
        {
            lock (_gate)
            {
                return _instances;
            }
        }
    }

    /// <summary>Begins under a name that no instance had before.</summary>
    /// <param name="name">The name.</param>
    /// <param name="keepsShare">Whether it continues to use its share until it gets another one.</param>
    public void Join(string name, bool keepsShare)
    {
        lock (_gate)
        {
            window.Share = keepsShare ? window.Share : 0;
            (_name, _reported, _entry, _version, _initialShare) = (name, null, null, 0, window.Share);
        }
    }

    /// <summary>Says that the instance has to join again, because its report was deleted.</summary>
    public void Leave()
    {
        lock (_gate)
        {
            _name = null;
        }
    }

    /// <summary>
    /// Uses the share of a table. If the instance was removed from it, or if the cluster has an older table than
    /// before, because it was restored from a backup, the instance has to join again.
    /// </summary>
    public void Read(ShareTable? table)
    {
        lock (_gate)
        {
            var entry = _name is null ? null : table?.Shares.GetValueOrDefault(_name);
            if ((_entry is not null && entry is null) || (table?.Version ?? 0) < _version)
            {
                _name = null;
                return;
            }

            _version = table?.Version ?? 0;
            _instances = table?.Shares.Count ?? 0;
            if (entry is not null)
            {
                _entry = entry;
                window.Share = entry.Share;
            }
        }
    }

    /// <summary>Returns the next report, or null if there is nothing new to say.</summary>
    /// <param name="perSecond">The quota by the configuration.</param>
    /// <param name="demand">How many permits are requested in a second.</param>
    /// <param name="isRegular">Whether a measurement is complete. Before, only urgent reports are written.</param>
    public ShareReport? NextReport(int perSecond, int demand, bool isRegular)
    {
        lock (_gate)
        {
            // A share counts as lowered when all permits of the last second fit into the new one. So another instance
            // can use the rest at once, and still no second has more than the quota.
            var confirms = _entry is not null && MustConfirm(_entry) && window.Used <= _entry.Share;
            var needsMore = demand > window.Share && _reported?.Demand <= window.Share;
            var isOutdated = _reported is null || _reported.PerSecond != perSecond
                || (isRegular && IsChanged(demand, _reported.Demand, window.Share));
            return confirms || needsMore || isOutdated
                ? new ShareReport
                {
                    PerSecond = perSecond,
                    Demand = demand,
                    Confirmed = confirms && _entry is not null ? _entry.Version : _reported?.Confirmed ?? 0,
                    InitialShare = _initialShare,
                }
                : null;
        }
    }

    /// <summary>Remembers a report that was written.</summary>
    public void Reported(ShareReport report)
    {
        lock (_gate)
        {
            _reported = report;
        }
    }

    // A demand far above or below the share has the same result if it changes a little. Near the share, each permit
    // that this instance does not need can be used by another one.
    private static bool IsChanged(int demand, int reported, int share) =>
        Math.Abs(demand - reported) > Math.Max(Math.Abs(share - reported) / 2, share / NoiseDivisor);

    private bool MustConfirm(ShareEntry entry) =>
        entry.Reserved > entry.Share && (_reported?.Confirmed ?? 0) < entry.Version;
}
