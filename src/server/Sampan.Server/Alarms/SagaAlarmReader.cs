using System.Text;
using Sampan.Persistence;
using Sampan.Records;

namespace Sampan.Server.Alarms;

/// <summary>
/// Reads the alarms of the sagas with one name. It does so beside the other checks, so that a region without a leader
/// does not delay their alarms. One caller.
/// </summary>
internal sealed class SagaAlarmReader(SagaStore store, TimeProvider time)
{
    // A service that is down can stop millions of sagas, and the etcd keys are in memory.
    private const int ItemsMax = 100;
    private const int AlarmsMax = 1000;

    // Without an instance, no saga starts or ends.
    private static readonly TimeSpan _countInterval = TimeSpan.FromMinutes(1);

    private Task<Result?>? _reading;
    private (long Open, long Timestamp)? _counted;

    /// <summary>
    /// Returns what has been read since the last call, and begins the next read. Null if nothing has.
    /// </summary>
    public async ValueTask<Result?> PollAsync(CancellationToken cancellation)
    {
        if (_reading is { IsCompleted: false })
        {
            return null;
        }

        var read = _reading;
        _reading = ReadAsync(cancellation);
        return read is null ? null : await read.ConfigureAwait(false);
    }

    private async Task<Result?> ReadAsync(CancellationToken cancellation)
    {
        try
        {
            var items = await ReadItemsAsync(cancellation).ConfigureAwait(false);
            if (await store.HasInstanceAsync(cancellation).ConfigureAwait(false))
            {
                _counted = null;
            }
            else if (_counted is not { } last || time.GetElapsedTime(last.Timestamp) >= _countInterval)
            {
                _counted = (await store.CountOpenAsync(cancellation).ConfigureAwait(false), time.GetTimestamp());
            }

            return new Result(items, _counted?.Open ?? 0);
        }
        catch (EtcdException)
        {
            // The region has its own alarm.
            return null;
        }
    }

    private async Task<Dictionary<string, string>> ReadItemsAsync(CancellationToken cancellation)
    {
        var prefix = store.Keys.Alarms;
        var rest = KeySpan.Prefix(prefix);
        var items = new Dictionary<string, string>(StringComparer.Ordinal);
        for (var alarms = 0; alarms < AlarmsMax; alarms++)
        {
            var found = await store.Storage.ScanAsync(rest, ItemsMax, isBack: false, cancellation)
                .ConfigureAwait(false);
            if (found.Count == 0)
            {
                break;
            }

            var alarm = $"{prefix}{found[0][prefix.Length..].Split('/')[0]}/";
            var own = found.Where(key => key.StartsWith(alarm, StringComparison.Ordinal)).ToList();
            var values = await Task.WhenAll(own.Select(key => store.Storage.ReadAsync(key, cancellation)))
                .ConfigureAwait(false);
            foreach (var (key, stored) in own.Zip(values))
            {
                if (stored is { Value: { IsEmpty: false } value })
                {
                    items[key[prefix.Length..]] = Encoding.UTF8.GetString(value.Span);
                }
            }

            rest = own.Count == 0 ? rest.After(found[0]) : rest with { From = SagaKeys.EndOf(alarm) };
        }

        return items;
    }

    /// <summary>What was read.</summary>
    /// <param name="Items">The texts of the alarms by <c>ALARM/ID</c>; null if they are etcd keys already.</param>
    /// <param name="Abandoned">The number of open sagas if no instance runs, or else 0.</param>
    internal sealed record Result(Dictionary<string, string>? Items, long Abandoned);
}
