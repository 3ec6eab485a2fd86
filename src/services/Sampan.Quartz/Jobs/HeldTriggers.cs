using Sampan.JobStorage;

namespace Sampan.Jobs;

/// <summary>
/// Raises an alarm while a trigger misses its time because no instance declares it. Sampan cannot know whether the
/// application has removed the trigger, or still relies on the stored one. For one caller at a time.
/// </summary>
/// <param name="alarms">The alarm of the scheduler; null if it raises none.</param>
/// <param name="threshold">How late a trigger may be.</param>
/// <param name="time">The clock.</param>
internal sealed class HeldTriggers(JobAlarms? alarms, TimeSpan threshold, TimeProvider time)
{
    private static readonly TimeSpan _waitMax = TimeSpan.FromHours(1);

    // The first report is always stored, because the instance that has raised the alarm may be gone.
    private bool _hasReported;
    private string? _reported;

    /// <summary>Raises or ends the alarm. Returns how long the result holds if no trigger changes.</summary>
    /// <exception cref="EtcdException">The cluster did not answer.</exception>
    public async Task<TimeSpan> ReportAsync(List<StoredTrigger> held, CancellationToken cancellation)
    {
        var limit = time.GetUtcNow() - threshold;
        var text = Describe(held.FindAll(trigger => trigger.Next <= limit));
        if (alarms is not null && (!_hasReported || !string.Equals(text, _reported, StringComparison.Ordinal)))
        {
            // A write that fails can still take effect.
            _hasReported = false;
            await alarms.SetUndeclaredAsync(text, cancellation).ConfigureAwait(false);
            _reported = text;
            _hasReported = true;
        }

        if (held.Where(trigger => trigger.Next > limit).Min(trigger => trigger.Next - limit) is not { } wait)
        {
            return Timeout.InfiniteTimeSpan;
        }

        // A timer can expire a little early.
        return wait < _waitMax ? wait + TimeSpan.FromMilliseconds(1) : _waitMax;
    }

    private static string? Describe(List<StoredTrigger> overdue)
    {
        if (overdue.MinBy(trigger => trigger.Path, StringComparer.Ordinal) is not { } first)
        {
            return null;
        }

        var others = overdue.Count > 1 ? $" (one of {overdue.Count})" : string.Empty;
        return $"The trigger {PlainText.Name($"{first.Key}")}{others} has missed its time, because no running instance "
            + "declares it in AddQuartz. To keep it, run `sampan jobs resume`; otherwise `sampan jobs delete`.";
    }
}
