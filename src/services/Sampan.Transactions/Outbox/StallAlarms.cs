using System.Globalization;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Sampan.Outbox;

/// <summary>Raises an alarm for each lasting stall. The alarm ends with the stall, or with the instance.</summary>
internal sealed class StallAlarms(Stalls stalls, EtcdSharedSession shared, ILogger logger) : BackgroundService
{
    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(10);

    private readonly ClusterAlarms _alarms = new(shared.Connection);
    private readonly AlarmKeys _keys = new(shared.Connection.Root);

    // The keys that may exist.
    private readonly HashSet<string> _raised = new(StringComparer.Ordinal);

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(_interval, stalls.Time);
        while (await timer.WaitForNextTickAsync(stoppingToken).ConfigureAwait(false))
        {
            try
            {
                await UpdateAsync(stoppingToken).ConfigureAwait(false);
            }
            catch (EtcdException failure)
            {
                Log.NoAlarm(logger, failure.Message);
            }
        }
    }

    private async Task UpdateAsync(CancellationToken stop)
    {
        var lasting = stalls.FindLasting();
        var lease = lasting.Count == 0 ? 0 : (await shared.GetAsync(stop).ConfigureAwait(false)).LeaseId;
        var texts = lasting.ToDictionary(
            stall => _keys.ItemsOf(stall.Key) + lease.ToString("x", CultureInfo.InvariantCulture),
            stall => stall.Value,
            StringComparer.Ordinal);
        foreach (var key in _raised.Where(key => !texts.ContainsKey(key)).ToList())
        {
            await _alarms.ChangeAsync(key, text: null, stop).ConfigureAwait(false);
            _raised.Remove(key);
        }

        foreach (var (key, text) in texts)
        {
            _raised.Add(key);
            await _alarms.ChangeAsync(key, text, stop, lease).ConfigureAwait(false);
        }
    }
}
