using System.Diagnostics.Metrics;
using System.Runtime.ExceptionServices;
using Quartz;
using Sampan.Ambient;

namespace Sampan.JobStorage;

/// <summary>
/// The documents of one scheduler in a cluster. Reads come from memory. A change is computed from memory, too, and
/// computed again if another client was faster.
/// </summary>
internal sealed class JobDatabase(EtcdConnection connection, JobPaths paths, QuartzJson json)
{
    // Guards the tables.
    private readonly Lock _gate = new();
    private JobTables _tables = new(paths);
    private readonly TaskCompletionSource _loaded = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Counter<long> _conflicts = connection.Meter.CreateCounter<long>(
        "sampan.jobs.conflicts", "{transaction}", "Transactions that were repeated because another client was faster.");

    /// <summary>The keys of the documents. They are final when the documents are <see cref="Loaded"/>.</summary>
    public JobPaths Paths => _tables.Paths;

    /// <summary>Quartz's format.</summary>
    public QuartzJson Json => json;

    /// <summary>Completes when <see cref="FollowAsync"/> has read all documents.</summary>
    public Task Loaded => _loaded.Task;

    /// <summary>Reads from the documents. They change afterwards, so the function returns no lazy sequence.</summary>
    public T Read<T>(Func<JobTables, T> read)
    {
        lock (_gate)
        {
            return read(_tables);
        }
    }

    /// <summary>Replaces the keys of the documents. Call it before <see cref="FollowAsync"/>.</summary>
    public void Use(JobPaths stored)
    {
        lock (_gate)
        {
            _tables = new JobTables(stored);
        }
    }

    /// <summary>Takes over the documents as they are at one moment, instead of following them.</summary>
    public void Load(IEnumerable<EtcdKeyValue> keys)
    {
        lock (_gate)
        {
            _tables.Reset(keys);
        }
    }

    /// <summary>
    /// Follows the documents until it is canceled. Calls the function after the first read and after each change.
    /// </summary>
    public async Task FollowAsync(Action changed, CancellationToken cancellation)
    {
        var cache = new KeyRangeCache(connection, EtcdRange.Prefix(Paths.Prefix));
        await using (cache.ConfigureAwait(false))
        {
            for (var isFirst = true; ; isFirst = false)
            {
                Apply(await cache.ReadNextAsync(cancellation).ConfigureAwait(false), isFirst);
                _loaded.TrySetResult();
                changed();
            }
        }
    }

    /// <summary>
    /// Writes what the function changes in the transaction. If another client has changed one of its keys, the function
    /// is called again with a new transaction. Returns the last transaction and its result.
    /// </summary>
    /// <param name="change">Reads and changes documents.</param>
    /// <param name="isVerified">
    /// Whether all documents that the function finds or misses must be current, even if it changes nothing or throws a
    /// <see cref="JobPersistenceException"/>. Otherwise changes of a few milliseconds ago can be unknown.
    /// </param>
    /// <param name="cancellation">Ends the wait for the cluster.</param>
    /// <exception cref="EtcdException">
    /// The cluster refused the request or did not answer. If it is retryable, the change may have taken effect.
    /// </exception>
    public async Task<(JobTransaction Transaction, T Result)> ChangeAsync<T>(
        Func<JobTransaction, T> change, bool isVerified, CancellationToken cancellation)
    {
        while (true)
        {
            JobTransaction transaction;
            var result = default(T);
            EtcdTransaction request;
            ExceptionDispatchInfo? refusal = null;
            lock (_gate)
            {
                transaction = new JobTransaction(_tables, Paths, json, isVerified);
                try
                {
                    result = change(transaction);
                }
                catch (JobPersistenceException exception) when (isVerified)
                {
                    refusal = ExceptionDispatchInfo.Capture(exception);
                    transaction.Discard();
                }

                request = transaction.ToRequest();
            }

            if (transaction.HasChanges)
            {
                await CurrentTransaction.RequireNoneAsync($"A change of jobs {RunningTransaction.CannotJoin}")
                    .ConfigureAwait(false);
            }

            if (transaction.HasChanges || isVerified)
            {
                var written = await connection.CommitAsync(request, cancellation).ConfigureAwait(false);
                lock (_gate)
                {
                    transaction.Apply(written);
                }

                if (!written.IsApplied)
                {
                    _conflicts.Add(1);
                    continue;
                }
            }

            refusal?.Throw();

            // Not null, because the function has returned.
            return (transaction, result!);
        }
    }

    private void Apply(EtcdUpdate update, bool isFirst)
    {
        lock (_gate)
        {
            if (isFirst || update.IsReadAgain)
            {
                // The cluster may have been restored from a backup. Then older revisions replace newer ones.
                _tables.Reset(update.Keys.All.Values);
            }
            else
            {
                _tables.Apply(update);
            }
        }
    }
}
