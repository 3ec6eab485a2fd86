using Grpc.Core;
using Microsoft.Extensions.Hosting;
using Sampan.Claims;
using Sampan.Connections;

namespace Sampan.Hosts;

/// <summary>
/// Claims the declared names that the user of a service may not use yet, before other hosted services start. The leader
/// of the cluster grants those that are free. If the cluster does not answer, this continues in the background.
/// </summary>
internal sealed class NameClaims(EtcdConnection cluster, string service, DeclaredNames names)
    : IHostedLifecycleService, IDisposable
{
    // The leader looks for claims every two seconds, and does not answer those that it refuses.
    private static readonly TimeSpan _grantTime = TimeSpan.FromSeconds(15);

    // A service also starts while the cluster is unavailable.
    private static readonly TimeSpan _answerTime = TimeSpan.FromSeconds(3);

    private readonly CancellationTokenSource _stop = new();
    private readonly TaskCompletionSource _answered = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private bool HasUser => !string.IsNullOrEmpty(cluster.Options.UserName)
        || !string.IsNullOrEmpty(cluster.Options.CertificateFile) || cluster.Options.Tls is not null;

    /// <summary>Returns when all names are allowed, or the cluster does not answer.</summary>
    /// <exception cref="EtcdException">A name was not granted.</exception>
    public async Task StartingAsync(CancellationToken cancellationToken)
    {
        if (!HasUser || names.All.Count == 0)
        {
            return;
        }

        var claiming = ClaimAsync(_stop.Token);
        Task first = Task.WhenAny(_answered.Task, claiming);
        await first.WaitAsync(_answerTime, cluster.Time, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!first.IsCompleted)
        {
            return;
        }

        // An outage can also begin now.
        await ((Task)claiming).WaitAsync(2 * _grantTime, cluster.Time, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (claiming.IsCompleted && await claiming.ConfigureAwait(false) is { } refusal)
        {
            throw new EtcdException(refusal, StatusCode.PermissionDenied);
        }
    }

    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StoppingAsync(CancellationToken cancellationToken) => _stop.CancelAsync();

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public void Dispose()
    {
        _stop.Cancel();
        _stop.Dispose();
    }

    // Returns why the service cannot work; null if all names are allowed.
    private async Task<string?> ClaimAsync(CancellationToken stop)
    {
        var delay = new RetryDelay(cluster.Time);
        while (true)
        {
            try
            {
                var denied = await FindDeniedAsync(names.All, stop).ConfigureAwait(false);
                _answered.TrySetResult();
                var refused = await RequestAsync(denied, stop).ConfigureAwait(false);
                return refused.Count == 0 ? null : Refuse(refused);
            }
            catch (EtcdException outage) when (outage.IsRetryable)
            {
                await delay.WaitAsync(stop).ConfigureAwait(false);
            }
        }
    }

    // Returns the names that are still denied.
    private async Task<List<DeclaredName>> RequestAsync(List<DeclaredName> denied, CancellationToken stop)
    {
        if (denied.Count == 0)
        {
            return denied;
        }

        try
        {
            var lease = await cluster.GrantLeaseAsync(_grantTime, stop).ConfigureAwait(false);
            foreach (var key in denied.Select(name => name.ClaimOf(cluster.Root, service)))
            {
                // Another instance can have written the key, with a lease that ends earlier.
                var found = (await cluster.ReadAsync(EtcdRange.Key(key), stop).ConfigureAwait(false)).Find(key);
                var claim = new EtcdTransaction().Put(key, string.Empty, found?.ModRevision ?? 0, lease);
                await cluster.WriteAsync(claim, stop).ConfigureAwait(false);
            }
        }
        catch (EtcdException denial) when (denial.Code is StatusCode.PermissionDenied)
        {
            // The role was written by hand.
            return denied;
        }

        var begun = cluster.Time.GetTimestamp();
        var delay = new RetryDelay(cluster.Time);
        while (denied.Count > 0 && cluster.Time.GetElapsedTime(begun) < _grantTime)
        {
            await delay.WaitAsync(stop).ConfigureAwait(false);
            denied = await FindDeniedAsync(denied, stop).ConfigureAwait(false);
        }

        return denied;
    }

    private async Task<List<DeclaredName>> FindDeniedAsync(IEnumerable<DeclaredName> wanted, CancellationToken stop)
    {
        var denied = new List<DeclaredName>();
        foreach (var name in wanted)
        {
            try
            {
                await cluster.ReadAsync(EtcdRange.Key(name.PrefixesIn(cluster.Root)[0]), stop).ConfigureAwait(false);
            }
            catch (EtcdException denial) when (denial.Code is StatusCode.PermissionDenied)
            {
                denied.Add(name);
            }
        }

        return denied;
    }

    private string Refuse(List<DeclaredName> refused)
    {
        var options = string.Join(' ', refused.Select(name => $"--{name.Kind} {name.Name}"));
        return $"The user of {service} may not use the {refused[0].Kind} {refused[0].Name}. A cluster grants it "
            + "by itself only if no other role has it, and it has no stored data. If it belongs to this service, run "
            + $"`sampan grant {service} {options}{new AlarmKeys(cluster.Root).RootOption}`.";
    }
}
