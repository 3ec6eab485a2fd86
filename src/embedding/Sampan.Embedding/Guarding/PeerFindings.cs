namespace Sampan.Guarding;

/// <summary>What the other members have answered to a replica that does not serve.</summary>
/// <param name="Agrees">A serving replica had the same state at the check entry.</param>
/// <param name="Differs">A serving replica had another state.</param>
/// <param name="Serves">A replica serves.</param>
/// <param name="IsComplete">All members have answered.</param>
/// <param name="IsPending">A replica may serve or have a digest soon.</param>
/// <param name="Precedes">A doubting replica with another state decides first.</param>
/// <param name="Timeouts">For how many election timeouts the replica has waited.</param>
internal readonly record struct PeerFindings(
    bool Agrees, bool Differs, bool Serves, bool IsComplete, bool IsPending, bool Precedes, double Timeouts)
{
    /// <summary>The stores of a cluster rarely start at the same moment, so a silent one is awaited.</summary>
    public const int SilentTimeouts = 2;

    // A store that is lost must not hide the remedy. One that is applying its log is awaited longer.
    private const int LostTimeouts = 15;
    private const int PendingTimeouts = 60;

    private TrustEvent Alone => IsComplete ? TrustEvent.NoPeerServes : TrustEvent.PeerMissing;

    /// <summary>The event for a replica that compares its state; null if it must ask again.</summary>
    public TrustEvent? AfterComparison => this switch
    {
        { Agrees: true } => TrustEvent.PeerAgrees,
        { IsComplete: false, Timeouts: < SilentTimeouts } or { IsPending: true, Timeouts: < PendingTimeouts } => null,
        { Differs: true } => TrustEvent.Found,
        { Serves: true } or { Precedes: true, Timeouts: < SilentTimeouts } => null,
        _ => Alone,
    };

    /// <summary>The event for a replica whose state is wrong; null if it must ask again.</summary>
    public TrustEvent? ForWrongState => this switch
    {
        { Serves: true } => TrustEvent.PeerServes,
        { IsPending: true } or { IsComplete: false, Timeouts: < LostTimeouts } => null,
        _ => Alone,
    };
}
