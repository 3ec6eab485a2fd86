using Confluent.Kafka;
using Sampan.Transactional;

namespace Sampan.Messaging;

/// <summary>
/// The <see cref="SkipRequests"/> for one handler. They are read only while there are messages, and a failed read
/// counts as no request, so handlers also work without the permission. Any thread.
/// </summary>
internal sealed class SkippedMessages(EtcdConnection cluster, HandlerSettings settings) : ISkippedMessages
{
    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan _intervalAfterDenial = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan _limit = TimeSpan.FromSeconds(5);

    private readonly EtcdRange _range = EtcdRange.Prefix($"{SkipRequests.PrefixOf(settings.Group)}{settings.Topic}/");

    // Guards the fields below.
    private readonly Lock _gate = new();
    private Task<EtcdKeyValue[]>? _reading;
    private (EtcdKeyValue[] Requests, long Timestamp, TimeSpan Interval)? _last;

    /// <inheritdoc/>
    public async ValueTask<bool> ContainsAsync(ConsumeResult<byte[]?, byte[]?> received) =>
        // The second read keeps a request that is done from affecting the retry of its dead letter.
        Find(await GetRecentAsync().ConfigureAwait(false), received).Length > 0
        && Find(await ReadAsync().ConfigureAwait(false), received).Length > 0;

    /// <inheritdoc/>
    public async Task ConfirmAsync(ConsumeResult<byte[]?, byte[]?> received, CancellationToken stop)
    {
        foreach (var request in Find(await GetRecentAsync().ConfigureAwait(false), received))
        {
            var answer = new EtcdTransaction().Put(request.Key, string.Empty, request.ModRevision, request.Lease);
            await cluster.WriteAsync(answer, stop).ConfigureAwait(false);
        }
    }

    private static EtcdKeyValue[] Find(EtcdKeyValue[] requests, ConsumeResult<byte[]?, byte[]?> received) =>
        Array.FindAll(requests, one => one.Text.Equals(MessageHeaders.IdOf(received), StringComparison.Ordinal));

    // A busy handler does not wait for reads. After a start or a pause it does, because the next message may be one
    // that crashes the process.
    private ValueTask<EtcdKeyValue[]> GetRecentAsync()
    {
        lock (_gate)
        {
            var overdue = _last is { } last ? cluster.Time.GetElapsedTime(last.Timestamp) - last.Interval : _limit;
            if (_reading is null || (_reading.IsCompleted && overdue >= TimeSpan.Zero))
            {
                _reading = ReadAsync();
            }

            return overdue < _limit && _last is { } recent ? new(recent.Requests) : new(_reading);
        }
    }

    private async Task<EtcdKeyValue[]> ReadAsync()
    {
        using var limit = new CancellationTokenSource(_limit, cluster.Time);
        var read = cluster.ReadAsync(_range, limit.Token);
        var failure = await Failures.OfAsync(read).ConfigureAwait(false);
        EtcdKeyValue[] requests = failure is null ? [.. (await read.ConfigureAwait(false)).All.Values] : [];
        lock (_gate)
        {
            var interval = failure is EtcdException { IsAccessDenied: true } ? _intervalAfterDenial : _interval;
            _last = (failure is null ? requests : _last?.Requests ?? [], cluster.Time.GetTimestamp(), interval);
        }

        return requests;
    }
}
