using System.Globalization;
using Quartz;

namespace Sampan.Load.Scheduling;

/// <summary>A job that writes which due time has started it.</summary>
internal sealed class ReportedJob : IJob
{
    /// <inheritdoc/>
    public async ValueTask Execute(IJobExecutionContext context, CancellationToken cancellationToken = default)
    {
        var trigger = context is { Recovering: true, RecoveringTriggerKey: { } original }
            ? original
            : context.Trigger.Key;
        var due = context.ScheduledFireTimeUtc?.ToUnixTimeMilliseconds();
        await Console.Out.WriteLineAsync(
            string.Create(CultureInfo.InvariantCulture, $"{trigger.Name} {due} ."), cancellationToken);
    }
}
