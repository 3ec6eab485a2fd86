using System.Text.Json;
using Sampan.Sharding.Administration;

namespace Sampan.Npgsql.Moves;

/// <summary>
/// Tells the cluster that a command moves a shard, because the members connect to no database. A failed report never
/// stops the move.
/// </summary>
internal sealed class MoveReport(ShardsRun run, string shard) : IAsyncDisposable
{
    // The console must report a killed command within five seconds.
    private static readonly TimeSpan _ttl = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan _checkInterval = TimeSpan.FromMilliseconds(250);

    private readonly ClusterAccess _cluster = run.Document.Cluster;
    private readonly string _key = KeyOf(run, shard);
    private readonly EtcdSharedSession _session = new(run.Document.Cluster.Connection, _ttl);
    private readonly CancellationTokenSource _ended = new();
    private Task _keeping = Task.CompletedTask;

    /// <summary>Deletes the record of a shard's move. The caller has the lock of the shard.</summary>
    public static async Task EndAsync(ShardsRun run, string shard)
    {
        try
        {
            var deletion = new EtcdTransaction().Delete(EtcdRange.Key(KeyOf(run, shard)));
            await run.Document.Cluster.Connection.CommitAsync(deletion, CancellationToken.None).ConfigureAwait(false);
        }
        catch (EtcdException denial) when (denial.IsAccessDenied)
        {
            // This user has stored no record either, and was warned of that.
        }
        catch (EtcdException failure)
        {
            await run.WarnAsync(
                $"The console can still show the move until you run `sampan shards abort {run.Document.Name} {shard}`. "
                + failure.Message).ConfigureAwait(false);
        }
    }

    /// <summary>Stores the record, and keeps a lease until disposal. The caller has the lock of the shard.</summary>
    public async Task BeginAsync(string source, string target)
    {
        var record = new MoveRecord
        {
            Format = MoveRecord.CurrentFormat,
            Source = source,
            Target = target,
            Author = _cluster.Author,
            Time = run.Time.GetUtcNow(),
        };
        var change = new EtcdTransaction().Put(_key, JsonSerializer.Serialize(record, MoveJson.Default.MoveRecord));
        try
        {
            var session = await _session.GetAsync(run.Cancellation).ConfigureAwait(false);
            await WriteAsync(change, session, run.Cancellation).ConfigureAwait(false);
            _keeping = KeepAsync(session);
        }
        catch (EtcdException failure)
        {
            await run.WarnAsync($"The console cannot show this move: {_key} was not written. {failure.Message}")
                .ConfigureAwait(false);
        }
    }

    /// <summary>Ends the lease. A record that is still stored then describes an interrupted move.</summary>
    public async ValueTask DisposeAsync()
    {
        await _ended.CancelAsync().ConfigureAwait(false);
        await _keeping.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _session.DisposeAsync().ConfigureAwait(false);
        _ended.Dispose();
    }

    private static string KeyOf(ShardsRun run, string shard) =>
        MoveStatus.KeyOf(run.Document.Cluster.Connection, run.Document.Name, shard);

    private Task<EtcdTransactionResult> WriteAsync(
        EtcdTransaction change, EtcdSession session, CancellationToken cancellation) => _cluster.Connection.CommitAsync(
            change.Overwrite(MoveStatus.RunningKeyOf(_key), string.Empty, session.LeaseId), cancellation);

    // A copy can take hours, and so short a lease does not survive each election.
    private async Task KeepAsync(EtcdSession written)
    {
        while (true)
        {
            await Task.Delay(_checkInterval, run.Time, _ended.Token).ConfigureAwait(false);
            try
            {
                var session = await _session.GetAsync(_ended.Token).ConfigureAwait(false);
                if (session != written)
                {
                    await WriteAsync(new EtcdTransaction(), session, _ended.Token).ConfigureAwait(false);
                    written = session;
                }
            }
            catch (EtcdException)
            {
                // The next round tries again.
            }
        }
    }
}
