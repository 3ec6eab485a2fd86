using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Sampan.Connections;

namespace Sampan.Claims;

/// <summary>
/// Claims the declared names before other hosted services start. If the cluster does not answer, this continues in the
/// background, and a refusal then stops the application.
/// </summary>
internal sealed class StartingClaims(EtcdConnection cluster, IServiceProvider services)
    : BackgroundService, IHostedLifecycleService
{
    // A service also starts while the cluster is unavailable.
    private static readonly TimeSpan _answerTime = TimeSpan.FromSeconds(3);

    // This is longer than a claim waits for its grant.
    private static readonly TimeSpan _claimTime = TimeSpan.FromSeconds(30);

    private readonly CancellationTokenSource _stop = new();
    private readonly TaskCompletionSource _answered = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task _claiming = Task.CompletedTask;

    /// <summary>Returns when all names are allowed, or the cluster does not answer.</summary>
    /// <exception cref="EtcdException">A name was not granted.</exception>
    public async Task StartingAsync(CancellationToken cancellationToken)
    {
        var claims = new NameClaims(cluster, NameScopes.Of(services));
        if (!claims.HasUser || services.GetService<IOptions<DeclaredNames>>()?.Value.All is not { Count: > 0 } names)
        {
            return;
        }

        _claiming = ClaimAsync(claims, names, _stop.Token);
        Task first = Task.WhenAny(_answered.Task, _claiming);
        await first.WaitAsync(_answerTime, cluster.Time, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!first.IsCompleted)
        {
            return;
        }

        // An outage can also begin now.
        await _claiming.WaitAsync(_claimTime, cluster.Time, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_claiming.IsCompleted)
        {
            await _claiming.ConfigureAwait(false);
        }
    }

    /// <inheritdoc/>
    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StoppingAsync(CancellationToken cancellationToken) => _stop.CancelAsync();

    /// <inheritdoc/>
    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public override void Dispose()
    {
        _stop.Cancel();
        _stop.Dispose();
        base.Dispose();
    }

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        try
        {
            await _claiming.ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            // The application stops.
        }
        catch (EtcdException refusal)
        {
            // The host can be set to ignore the exceptions of background services.
            Log.ClaimRefused(cluster.Logger, refusal.Message);
            Environment.ExitCode = 1;
            services.GetRequiredService<IHostApplicationLifetime>().StopApplication();
        }
    }

    private async Task ClaimAsync(NameClaims claims, HashSet<DeclaredName> names, CancellationToken stop)
    {
        var delay = new RetryDelay(cluster.Time);
        while (true)
        {
            try
            {
                var denied = await claims.FindDeniedAsync(names, stop).ConfigureAwait(false);
                _answered.TrySetResult();
                await claims.RequireAsync(names, denied, stop).ConfigureAwait(false);
                return;
            }
            catch (EtcdException outage) when (outage.IsRetryable)
            {
                await delay.WaitAsync(stop).ConfigureAwait(false);
            }
        }
    }
}
