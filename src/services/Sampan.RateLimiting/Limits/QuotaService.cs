using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.Primitives;
using Sampan.Connections;

namespace Sampan.Limits;

/// <summary>Runs the limiters of a program, and gives them new rules when the configuration changes.</summary>
internal sealed class QuotaService(QuotaSet quotas, IConfiguration section, TimeProvider time, ILogger logger)
    : BackgroundService, IHostedLifecycleService
{
    // As long as a program waits for its configuration. After it, the program starts without shares.
    private static readonly TimeSpan _startTimeout = TimeSpan.FromSeconds(5);

    private readonly Signal _changed = new(time);
    private readonly List<QuotaRateLimiter> _added = [];

    /// <summary>Returns the quotas of <c>AddQuota</c>, whose missing rules are reported at the start.</summary>
    public Func<IEnumerable<string>> Policies { get; init; } = () => [];

    /// <summary>The sources that must reject a wrong rule, together with the rest of its release.</summary>
    public IEnumerable<IReleaseChecks> Sources { get; init; } = [];

    /// <summary>
    /// Joins the quotas, and waits for the first shares. The web server starts afterwards, so it rejects no request for
    /// this reason.
    /// </summary>
    /// <exception cref="OptionsValidationException">A rule is wrong, and was never valid.</exception>
    public override async Task StartAsync(CancellationToken cancellationToken)
    {
        _added.AddRange(await quotas.StartAsync(cancellationToken).ConfigureAwait(false));
        foreach (var source in Sources)
        {
            var path = (section as IConfigurationSection)?.Path ?? string.Empty;
            source.Add(path, values => QuotaSet.FindMistake(
                new ConfigurationBuilder().AddInMemoryCollection(values).Build().GetSection(path)));
        }

        foreach (var name in Policies())
        {
            quotas.Require(name);
        }

        var ready = Task.WhenAll(_added.Select(limiter => limiter.Ready));
        await base.StartAsync(cancellationToken).ConfigureAwait(false);
        await ready.WaitAsync(_startTimeout, time, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <inheritdoc/>
    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Does nothing, because services that stop later, such as sagas, still need their permits.</summary>
    public override Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Leaves the quotas.</summary>
    public Task StoppedAsync(CancellationToken cancellationToken) => base.StopAsync(cancellationToken);

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var loops = new BackgroundLoops(time, logger);
        await using var end = loops.ConfigureAwait(false);
        _ = loops.Start("clock of the quotas", quotas.Clock.RunAsync);
        using var changes = ChangeToken.OnChange(section.GetReloadToken, _changed.Set);

        // The configuration can have changed since the program began to start.
        _changed.Set();
        while (true)
        {
            _added.ForEach(limiter => limiter.Start(loops));
            _added.Clear();
            await _changed.WaitAsync(stoppingToken).ConfigureAwait(false);
            _added.AddRange(quotas.Update());
        }
    }
}
