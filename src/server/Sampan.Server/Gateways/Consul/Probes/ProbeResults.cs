using Sampan.Server.Gateways.Consul.Services;

namespace Sampan.Server.Gateways.Consul.Probes;

/// <summary>
/// Counts equal results of a check, whose state changes only after as many as the client wants. Not thread-safe.
/// </summary>
internal sealed class ProbeResults(Probe probe)
{
    // As in Consul, the first result counts at once.
    private int _successes = probe.SuccessBeforePassing;
    private int _failures = probe.FailuresBeforeCritical;

    /// <summary>Adds a result. Returns whether it is the new state of the check.</summary>
    public bool Add(string status)
    {
        var isFailure = status is CheckStatus.Critical;
        _successes = isFailure ? 0 : _successes + 1;
        _failures = isFailure ? _failures + 1 : 0;
        return isFailure ? _failures >= probe.FailuresBeforeCritical : _successes >= probe.SuccessBeforePassing;
    }
}
