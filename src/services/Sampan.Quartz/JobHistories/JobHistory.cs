using Microsoft.Extensions.Logging;
using Quartz;
using Sampan.Connections;
using Sampan.JobStorage;

namespace Sampan.JobHistories;

/// <summary>
/// Stores the runs of a scheduler in the background, so that no job waits for its history or fails with it. Any thread.
/// </summary>
internal sealed class JobHistory(EtcdConnection connection, JobDatabase jobs, TimeProvider time, ILogger logger)
{
    // The runs of a frequent job share a write.
    private static readonly TimeSpan _pause = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan _readTimeout = TimeSpan.FromSeconds(2);

    private readonly Signal _added = new(time);

    // Guards the pages.
    private readonly Lock _gate = new();
    private readonly Dictionary<byte, HistoryPage> _unwritten = [];
    private readonly Dictionary<string, HistoryPage> _read = new(StringComparer.Ordinal);

    private bool _hasFailed;

    /// <summary>Adds a run.</summary>
    public void Add(JobRun run)
    {
        var number = HistoryPage.NumberOf(run.Job);
        lock (_gate)
        {
            _unwritten[number] = _unwritten.GetValueOrDefault(number, HistoryPage.Empty).Add([run]);
        }

        _added.Set();
    }

    /// <summary>
    /// Returns the runs of all instances, at least those of the given jobs. While the cluster does not answer, it
    /// returns those that it has read before, so that an outage does not fail the health checks of all instances.
    /// </summary>
    public async Task<List<JobRun>> ReadAsync(IEnumerable<JobKey>? only, CancellationToken cancellation)
    {
        var ranges = only?.Select(job => HistoryPage.NumberOf($"{job.Group}.{job.Name}")).Distinct()
            .Select(number => EtcdRange.Key(jobs.Paths.OfHistory(number))) ?? [EtcdRange.Prefix(jobs.Paths.History)];
        var reading = Task.WhenAll(ranges.Select(range => RefreshAsync(range, cancellation)));
        await reading.WaitAsync(_readTimeout, time, cancellation)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellation.ThrowIfCancellationRequested();
        lock (_gate)
        {
            return [.. _read.Values.SelectMany(page => page.Runs)];
        }
    }

    /// <summary>Writes the added runs until it is canceled.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        while (true)
        {
            await _added.WaitAsync(stop).ConfigureAwait(false);
            await FlushAsync(stop).ConfigureAwait(false);
            await Task.Delay(_pause, time, stop).ConfigureAwait(false);
        }
    }

    /// <summary>Writes the added runs. After a failure, they wait for the next call. One caller at a time.</summary>
    public async Task FlushAsync(CancellationToken cancellation)
    {
        KeyValuePair<byte, HistoryPage>[] pages;
        lock (_gate)
        {
            pages = [.. _unwritten];
        }

        try
        {
            foreach (var (number, page) in pages)
            {
                await WriteAsync(number, page, cancellation).ConfigureAwait(false);
            }

            _hasFailed = false;
        }
        catch (EtcdException exception)
        {
            if (!_hasFailed)
            {
                Jobs.Log.HistoryDelayed(logger, exception.Message);
            }

            _hasFailed = true;
            if (exception.IsRetryable)
            {
                _added.Set();
            }
        }
    }

    private async Task RefreshAsync(EtcdRange range, CancellationToken cancellation)
    {
        var found = await connection.ReadAsync(range, cancellation).ConfigureAwait(false);
        foreach (var key in found.All.Values)
        {
            var page = HistoryPage.Read(key);
            lock (_gate)
            {
                _read[key.Key] = page;
            }
        }
    }

    private async Task WriteAsync(byte number, HistoryPage added, CancellationToken cancellation)
    {
        var path = jobs.Paths.OfHistory(number);
        var keys = await connection.ReadAsync(EtcdRange.Key(path), cancellation).ConfigureAwait(false);
        EtcdTransactionResult result;
        do
        {
            var stored = keys.Find(path);
            var page = HistoryPage.Read(stored).Add(added.Runs);
            result = await connection.CommitAsync(
                new EtcdTransaction().Put(path, page.ToJson(), stored?.ModRevision ?? 0), cancellation)
                .ConfigureAwait(false);
            keys = result.Found;
        }
        while (!result.IsApplied);

        lock (_gate)
        {
            // If the page has got more runs meanwhile, all are written again. The stored page has each only once.
            if (ReferenceEquals(_unwritten[number], added))
            {
                _unwritten.Remove(number);
            }
        }
    }
}
