using Sampan.MultiRaft.Abstractions;

namespace Sampan.Guarding;

/// <summary>What the state machine of a replica and the jobs of its store share. Any thread.</summary>
internal sealed class ReplicaTrust(GuardRules rules, IGuardHost host)
{
    // Guards changes of the fields below. No other lock is taken while it is held.
    private readonly Lock _gate = new();
    private volatile TrustStatus _now = new(default, Detail: null, Refusal: null);
    private volatile ReplicaFacts _facts = new();
    private volatile StateRefusal? _pause;

    /// <summary>The current trust. Each change and each copy makes it another object.</summary>
    public TrustStatus Now => _now;

    /// <summary>Why a state on disk waits for its storage; null if it does not. Only its storage sets it.</summary>
    public StateRefusal? Pause
    {
        get => _pause;
        set => _pause = value;
    }

    /// <summary>What callers are told; null if they are served.</summary>
    public StateRefusal? Refusal => _now.Refusal ?? _pause;

    /// <summary>The other facts.</summary>
    public ReplicaFacts Facts => _facts;

    /// <summary>The size of all commands since the start. Jobs may see this and the following values late.</summary>
    public long CommandBytes { get; set; }

    /// <summary>The size of the latest JSON of the state.</summary>
    public long StateBytes { get; set; }

    /// <summary>The memory of the state's objects, as the latest scan of its JSON has measured it.</summary>
    public long ObjectBytes { get; set; }

    /// <summary>How long the latest digest of a state on disk has taken.</summary>
    public TimeSpan DigestTime { get; set; }

    /// <summary>Whether the replicas must reload; see <see cref="StateKeeper{TState}.NeedsReload"/>.</summary>
    public bool NeedsReload { get; set; }

    /// <summary>Changes the trust as <see cref="Trust.After"/> says, and takes its actions.</summary>
    /// <param name="happened">The event.</param>
    /// <param name="doubts">The doubts that come with it.</param>
    /// <param name="detail">Describes a wrong state.</param>
    /// <param name="seen">If set, the event is dropped when the trust has changed since then.</param>
    public void Raise(TrustEvent happened, Doubts doubts = Doubts.None, string? detail = null, TrustStatus? seen = null)
    {
        TrustStatus before, after;
        TrustActions actions;
        lock (_gate)
        {
            before = after = _now;
            (var next, actions) = before.Trust.After(happened, doubts, rules.AcceptsChanges);
            if (seen is not null && !ReferenceEquals(seen, before))
            {
                return;
            }

            if (next != before.Trust || happened == TrustEvent.CopyInstalled)
            {
                _now = after = StatusOf(next, before.Trust.IsWrong ? before.Detail ?? detail : detail ?? before.Detail);
            }

            if (actions.HasFlag(TrustActions.AskForCopy))
            {
                _facts = _facts with { WantsCopy = true };
            }
        }

        if (actions.HasFlag(TrustActions.Warn))
        {
            Note($"{before.Cause} The store continues, although it cannot verify its state.");
        }

        host.OnTrustChanged(before, after, actions);
    }

    /// <summary>Changes the facts, and returns the earlier ones.</summary>
    public ReplicaFacts Change(Func<ReplicaFacts, ReplicaFacts> change)
    {
        ReplicaFacts before;
        lock (_gate)
        {
            before = _facts;
            _facts = change(before);
        }

        host.OnChanged();
        return before;
    }

    /// <summary>Logs a finding, and keeps the first one for the health check.</summary>
    public void Note(string finding)
    {
        Change(facts => facts with { Mismatch = facts.Mismatch ?? finding });
        host.Report(finding);
    }

    // Callers retry after NoLeader, and then get the reason.
    private TrustStatus StatusOf(Trust trust, string? detail)
    {
        var code = trust.IsRefused ? RaftErrorCode.Poisoned : RaftErrorCode.NoLeader;
        var reason = $"{TrustTexts.CauseOf(trust, detail)} {TrustTexts.RemedyOf(trust, rules)}";
        return trust.Serves ? new(trust, null, null) : new(trust, detail, new(code, reason, trust.IsWrong));
    }
}
