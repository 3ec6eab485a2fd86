using System.Text.Json;
using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Sampan.Documents;

namespace Sampan.Following;

/// <summary>
/// Writes to the cluster which releases this instance uses. The record is deleted with the session.
/// </summary>
internal sealed class InstanceReport(EtcdSharedSession sessions, string key, TimeProvider time, ILogger logger)
{
    // The connection has already repeated the request, so the cluster has not answered for some time.
    private static readonly TimeSpan _retryDelay = TimeSpan.FromSeconds(5);

    // Only the newest record matters.
    private readonly Channel<string> _records = Channel.CreateBounded<string>(
        new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropOldest });

    /// <summary>Replaces the record soon.</summary>
    public void Write(ReleasesInUse record) => _records.Writer.TryWrite(JsonSerializer.Serialize(
        record with { FormatMax = StoredRelease.ChangesFormat }, DocumentJson.Readable.ReleasesInUse));

    /// <summary>Writes records until it is canceled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        var isWritten = true;
        var record = await _records.Reader.ReadAsync(cancellation).ConfigureAwait(false);
        while (true)
        {
            try
            {
                var session = await sessions.GetAsync(cancellation).ConfigureAwait(false);
                using var either = CancellationTokenSource.CreateLinkedTokenSource(session.Lost, cancellation);
                while (true)
                {
                    await PutAsync(record, session.LeaseId, either.Token).ConfigureAwait(false);
                    isWritten = true;
                    record = await _records.Reader.ReadAsync(either.Token).ConfigureAwait(false);
                }
            }
            catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
            {
                // The session is lost, and the record with it. The next session writes it again.
            }
            catch (EtcdException exception)
            {
                if (isWritten)
                {
                    Log.RecordFailed(logger, key, exception.Message);
                    isWritten = false;
                }

                await Task.Delay(_retryDelay, time, cancellation).ConfigureAwait(false);
            }
        }
    }

    // The last run of this instance can have left a record, which is replaced.
    private async Task PutAsync(string record, long lease, CancellationToken cancellation)
    {
        long revision = 0;
        while (true)
        {
            var result = await sessions.Connection.CommitAsync(
                new EtcdTransaction().Put(key, record, revision, lease), cancellation).ConfigureAwait(false);
            if (result.IsApplied)
            {
                return;
            }

            revision = result.Found.Find(key)?.ModRevision ?? 0;
        }
    }
}
