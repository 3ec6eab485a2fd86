using Microsoft.Extensions.Logging;
using Sampan.Connections;
using Sampan.Server.Gateways.Consul.Services;

namespace Sampan.Server.Gateways.Consul.Probes;

/// <summary>
/// Checks the services that do not report their state themselves, and removes those that have failed for long. One
/// server of the cluster does this: the one whose session holds a key. If it fails, another one continues.
/// </summary>
internal sealed class ProbeRunner(
    EtcdConnection connection,
    ServiceStore store,
    FailedServices failed,
    ProbeClient client,
    TimeProvider time,
    ILogger logger)
{
    /// <summary>The time between attempts to become the server that checks the services.</summary>
    public static readonly TimeSpan AttemptInterval = TimeSpan.FromSeconds(5);

    private readonly ConsulKeys _keys = new(connection.Root);

    // Guards _problem.
    private readonly Lock _gate = new();

    // Why the checks wait; null if they do not. Each reason is logged once, and not at each attempt.
    private string? _problem;

    /// <summary>Runs until it is canceled.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            try
            {
                await TryLeadAsync(stop).ConfigureAwait(false);
            }
            catch (EtcdException exception)
            {
                SetProblem(exception.Message);
            }
            catch (OperationCanceledException)
            {
                // The program stops, or the session is lost.
            }

            await Task.Delay(AttemptInterval, time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    // Returns at once if another server checks the services.
    private async Task TryLeadAsync(CancellationToken stop)
    {
        var holder = await connection.ReadAsync(EtcdRange.Key(_keys.Checker), stop).ConfigureAwait(false);
        SetProblem(null);
        if (holder.All.Count > 0)
        {
            return;
        }

        var session = await connection.OpenSessionAsync(stop).ConfigureAwait(false);
        await using (session.ConfigureAwait(false))
        {
            var write = new EtcdTransaction().Put(
                _keys.Checker, $"{Environment.MachineName} {Guid.NewGuid()}", revision: 0, session.LeaseId);
            if ((await connection.WriteAsync(write, stop).ConfigureAwait(false)).IsApplied)
            {
                using var end = CancellationTokenSource.CreateLinkedTokenSource(stop, session.Lost);
                Task[] both = [FollowAsync(end.Token), RemoveFailedAsync(end.Token)];

                // If one part fails, the other part must not keep the key from the other servers.
                await Task.WhenAny(both).ConfigureAwait(false);
                await end.CancelAsync().ConfigureAwait(false);
                await Task.WhenAll(both).ConfigureAwait(false);
            }
        }
    }

    private async Task RemoveFailedAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            try
            {
                await failed.RemoveAsync(stop).ConfigureAwait(false);
            }
            catch (EtcdException exception)
            {
                SetProblem(exception.Message);
            }

            await Task.Delay(FailedServices.Interval, time, stop).ConfigureAwait(false);
        }
    }

    private async Task FollowAsync(CancellationToken stop)
    {
        var running = new Dictionary<string, IReadOnlyList<RunningCheck>>(StringComparer.Ordinal);
        var services = new KeyRangeCache(connection, EtcdRange.Prefix(_keys.Services));
        await using (services.ConfigureAwait(false))
        {
            try
            {
                while (true)
                {
                    foreach (var change in (await services.ReadNextAsync(stop).ConfigureAwait(false)).Changes)
                    {
                        await UpdateAsync(running, change).ConfigureAwait(false);
                    }
                }
            }
            finally
            {
                await EndAsync(running.Values.SelectMany(checks => checks)).ConfigureAwait(false);
            }
        }
    }

    private async Task UpdateAsync(Dictionary<string, IReadOnlyList<RunningCheck>> running, EtcdChange change)
    {
        var service = change.Now is { } key ? ServiceRecords.Read(key) : null;

        // If the only check is a TTL, the lease of the service ends it.
        var wanted = service?.Checks.Where(check => check.Probe is not null || service.Checks.Count > 1).ToList() ?? [];
        var before = running.GetValueOrDefault(change.Key, []);

        // Each new state changes the key too.
        var kept = before.Where(check => wanted.Exists(check.IsFor)).ToList();
        await EndAsync(before.Except(kept)).ConfigureAwait(false);
        running.Remove(change.Key);
        if (service is not null && wanted.Count > 0)
        {
            running[change.Key] =
            [
                .. kept, .. wanted.Where(check => !kept.Exists(other => other.IsFor(check))).Select(check =>
                {
                    var loop = new BackgroundLoops(time, logger);
                    var name = $"check {PlainText.Name(check.Id)}";
                    return new RunningCheck(check, loop, loop.Start(name, end => CheckAsync(service.Id, check, end)));
                }),
            ];
        }
    }

    private static Task EndAsync(IEnumerable<RunningCheck> checks) =>
        Task.WhenAll(checks.Select(check => check.DisposeAsync().AsTask()));

    // Ends when the service does not exist any more, or has another check.
    private async Task CheckAsync(string service, ConsulCheck check, CancellationToken stop)
    {
        var results = check.Probe is { } probe ? new ProbeResults(probe) : null;
        while (await CheckOnceAsync(service, check, results, stop).ConfigureAwait(false))
        {
            await Task.Delay(check.Probe?.Interval ?? AttemptInterval, time, stop).ConfigureAwait(false);
        }
    }

    // Returns whether the check continues.
    private async Task<bool> CheckOnceAsync(
        string service, ConsulCheck check, ProbeResults? results, CancellationToken stop)
    {
        try
        {
            var (status, output) = check.Probe is { } probe
                ? await client.RunAsync(probe, stop).ConfigureAwait(false)
                : await WaitForReportAsync(check, stop).ConfigureAwait(false);
            var isNew = results?.Add(status) ?? true;
            var found = await store.FindAsync(service, stop).ConfigureAwait(false);
            return await store.ReportAsync(
                found, check.Id, before => isNew ? before with { Status = status, Output = output } : before, stop)
                .ConfigureAwait(false)
                && check.Probe is not null;
        }
        catch (EtcdException exception)
        {
            SetProblem(exception.Message);
            return true;
        }
    }

    // A report changes the check, which ends this task.
    private async Task<(string Status, string Output)> WaitForReportAsync(ConsulCheck check, CancellationToken stop)
    {
        await Task.Delay(check.Ttl, time, stop).ConfigureAwait(false);
        return (CheckStatus.Critical, CheckStatus.Expired);
    }

    private void SetProblem(string? problem)
    {
        bool isNew;
        lock (_gate)
        {
            isNew = !string.Equals(problem, _problem, StringComparison.Ordinal);
            _problem = problem;
        }

        if (isNew && problem is not null)
        {
            Log.ChecksPaused(logger, problem);
        }
    }

    /// <summary>A check that this server executes.</summary>
    private sealed class RunningCheck(ConsulCheck check, BackgroundLoops loop, Task running) : IAsyncDisposable
    {
        public bool IsFor(ConsulCheck other) => !running.IsCompleted && check.Has(other.Id)
            && check.Probe == other.Probe && check.Ttl == other.Ttl && check.Reports == other.Reports;

        public ValueTask DisposeAsync() => loop.DisposeAsync();
    }
}
