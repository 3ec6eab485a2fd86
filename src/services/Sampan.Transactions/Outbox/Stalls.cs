using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Sampan.Outbox;

/// <summary>
/// The reasons why handlers and the outbox make no progress. One that lasts a minute degrades the health check, and
/// <see cref="StallAlarms"/> raises its alarm. Any thread.
/// </summary>
internal sealed class Stalls(TimeProvider time) : IHealthCheck
{
    /// <summary>Elections, restarts and the first retries take less time.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    // Guards the stalls.
    private readonly Lock _gate = new();
    private readonly Dictionary<(string Alarm, string Subject), (long Since, string Text)> _stalls = [];

    /// <summary>The clock of the stalls.</summary>
    public TimeProvider Time => time;

    /// <summary>Begins a stall, or replaces its text. Without a text, it ends the stall.</summary>
    public void Set(string alarm, string subject, string? text)
    {
        lock (_gate)
        {
            var since = _stalls.Remove((alarm, subject), out var known) ? known.Since : time.GetTimestamp();
            if (text is not null)
            {
                _stalls[(alarm, subject)] = (since, PlainText.Line(text));
            }
        }
    }

    /// <summary>Returns the text of the oldest lasting stall of each alarm.</summary>
    public Dictionary<string, string> FindLasting()
    {
        lock (_gate)
        {
            return _stalls.Where(stall => time.GetElapsedTime(stall.Value.Since) >= Patience)
                .OrderBy(stall => stall.Value.Since).DistinctBy(stall => stall.Key.Alarm, StringComparer.Ordinal)
                .ToDictionary(stall => stall.Key.Alarm, stall => stall.Value.Text, StringComparer.Ordinal);
        }
    }

    /// <summary>The instance can still serve requests, so the result is never Unhealthy.</summary>
    public Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context, CancellationToken cancellationToken = default) => Task.FromResult(
        FindLasting() is { Count: > 0 } lasting
            ? HealthCheckResult.Degraded(string.Join(' ', lasting.Values))
            : HealthCheckResult.Healthy());
}
