using System.Runtime.ExceptionServices;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Configuration.Memory;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Sampan.Secrets;
using Sampan.Sections;

namespace Sampan.Following;

/// <summary>Gives the values of a <see cref="ConfigurationFollower"/> to the program.</summary>
internal sealed class SampanConfigurationProvider : ConfigurationProvider, IReleaseChecks, IDisposable
{
    // If the cluster answers later, the record of this instance ends with its lease.
    private static readonly TimeSpan _endTimeout = TimeSpan.FromSeconds(1);

    private readonly SampanConfigurationOptions _options;
    private readonly IConfigurationRoot? _program;
    private readonly int _index;
    private readonly ConfigurationFollower _follower;
    private readonly HostLogger? _hostLogger;
    private readonly ILogger _logger;
    private readonly CancellationTokenSource _stop = new();
    private readonly ManualResetEventSlim _isLoaded = new();
    private readonly ManualResetEventSlim _hasEnded = new();
    private ExceptionDispatchInfo? _failure;
    private Task? _starting;
    private IReadOnlyList<string> _secrets = [];
    private IReadOnlyList<SectionCheck> _laterChecks = [];

    // The values of a release that is being checked. Only the thread that checks it sees them.
    private Trial? _trial;

    /// <summary>Creates a provider without values.</summary>
    /// <param name="options">The settings.</param>
    /// <param name="program">The configuration of the program, if it can be read before it is complete.</param>
    /// <param name="index">The place of the source in it. Later sources override this one.</param>
    /// <param name="time">The clock.</param>
    public SampanConfigurationProvider(
        SampanConfigurationOptions options, IConfigurationRoot? program, int index, TimeProvider time)
    {
        (_options, _program, _index) = (options, program, index);
        _hostLogger = options.LoggerFactory is NullLoggerFactory ? new HostLogger(this) : null;
        _logger = _hostLogger ?? options.LoggerFactory.CreateLogger(HostLogger.Category);
        _follower = new ConfigurationFollower(
            options, Instance.Of(options, options.ServiceName, program), FindMistake, time, _logger);
    }

    /// <summary>Why the newest values may not be in use, or those in use may be missing at the next start.</summary>
    public string? Problem => _follower.Failure is { } failure
        ? $"The newest configuration may not be in use. {failure}"
        : _follower.FileFailure;

    /// <summary>The checks that run the application's own code, which reads this provider.</summary>
    public IReadOnlyList<ProgramCheck> ProgramChecks { get; set; } = [];

    private MemoryConfigurationProvider? TriedValues =>
        _trial is { } trial && trial.Thread == Environment.CurrentManagedThreadId ? trial.Values : null;

    /// <inheritdoc/>
    public override bool TryGet(string key, out string? value) =>
        TriedValues is { } tried ? tried.TryGet(key, out value) : base.TryGet(key, out value);

    /// <inheritdoc/>
    public override IEnumerable<string> GetChildKeys(IEnumerable<string> earlierKeys, string? parentPath) =>
        TriedValues?.GetChildKeys(earlierKeys, parentPath) ?? base.GetChildKeys(earlierKeys, parentPath);

    /// <summary>
    /// Waits until the first values are in use, logged and saved. Later calls return at once, because all changes are
    /// followed.
    /// </summary>
    public override void Load()
    {
        if (_starting is not null)
        {
            return;
        }

        // The interface is synchronous. No task continues on this thread, so they cannot wait for each other.
        _starting = StartAsync();
        _isLoaded.Wait();
        _failure?.Throw();
        _hostLogger?.Start();
    }

    /// <inheritdoc/>
    public void Add(string section, Func<IEnumerable<KeyValuePair<string, string?>>, string?> findMistake) =>
        _laterChecks = [.. _laterChecks, SectionCheck.Of(section, found => findMistake(found.AsEnumerable()))];

    /// <summary>Stops following the cluster, and deletes the record of this instance.</summary>
    public void Dispose()
    {
        _hostLogger?.Dispose();
        _stop.Cancel();
        if (_starting is not null)
        {
            _ = EndAsync(_starting);
            _hasEnded.Wait(_endTimeout);
        }
    }

    private async Task StartAsync()
    {
        try
        {
            await _follower.StartAsync(Apply, _stop.Token).ConfigureAwait(false);
        }
        catch (Exception exception)
        {
            // The caller of Load gets it.
            _failure = ExceptionDispatchInfo.Capture(exception);
            await _follower.DisposeAsync().ConfigureAwait(false);
            throw;
        }
        finally
        {
            _isLoaded.Set();
        }
    }

    private async Task EndAsync(Task starting)
    {
        await starting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _follower.DisposeAsync().ConfigureAwait(false);
        _hasEnded.Set();
    }

    private void Apply(MergedValues merged)
    {
        (_secrets, Data) = (merged.Decrypted, merged.Values);
        try
        {
            OnReload();
        }
        catch (AggregateException exception) when (SecretsWith(merged).Count > 0)
        {
            // The binder, for example, quotes a value that it cannot convert.
            foreach (var cause in exception.Flatten().InnerExceptions)
            {
                Log.HandlerFailedWithSecrets(_logger, cause.GetType(), cause.StackTrace);
            }
        }
        catch (AggregateException exception)
        {
            // Handlers belong to the program. The values have changed, also if one of them fails.
            Log.HandlerFailed(_logger, exception);
        }
    }

    // Checks and handlers also see the secrets of the application's other sources.
    private List<string> SecretsWith(MergedValues merged) =>
    [
        .. merged.Decrypted,
        .. (_program?.Providers ?? []).OfType<SampanConfigurationProvider>()
            .Where(other => other._options != _options).SelectMany(other => other._secrets),
    ];

    private string? FindMistake(MergedValues merged) => FindMistakeInSections(merged)
        ?? ProgramChecks.Select(check => FindMistake(check, merged)).FirstOrDefault(mistake => mistake is not null);

    private string? FindMistake(ProgramCheck check, MergedValues merged)
    {
        if (check.Prepare() is not { } findMistake || Try(merged.Values, findMistake) is not { } mistake)
        {
            return null;
        }

        // A text that is the same without the secrets cannot contain them. Those of other sources cannot be replaced.
        var without = new Dictionary<string, string?>(merged.Values, StringComparer.OrdinalIgnoreCase);
        foreach (var name in merged.Decrypted)
        {
            without[name] = SecretValue.Hidden;
        }

        var hasOtherSecrets = SecretsWith(merged).Count > merged.Decrypted.Count;
        return !hasOtherSecrets && string.Equals(Try(without, findMistake), mistake, StringComparison.Ordinal)
            ? $"{check.Name}: {mistake}"
            : $"{check.Name} is invalid; the reason is hidden because it may contain a secret.";
    }

    // The follower checks one release at a time.
    private string? Try(IEnumerable<KeyValuePair<string, string?>> values, Func<string?> findMistake)
    {
        var tried = new MemoryConfigurationProvider(new MemoryConfigurationSource { InitialData = values });
        _trial = new Trial(Environment.CurrentManagedThreadId, tried);
        try
        {
            return findMistake();
        }
        finally
        {
            _trial = null;
        }
    }

    private string? FindMistakeInSections(MergedValues merged)
    {
        var values = merged.Values;
        SectionCheck[] checks = [.. _options.Checks, .. _laterChecks];
        if (_options.FindMistake?.Invoke(values) is var own && (own is not null || checks.Length == 0))
        {
            return own;
        }

        // If the program inserts a source, this provider loads while an earlier one of the same source is in use.
        var configuration = MergedConfiguration.With(
            _program?.Providers ?? [],
            provider => provider is SampanConfigurationProvider other && other._options == _options,
            _index,
            values);
        return checks.Select(check => check.FindMistake(configuration, SecretsWith(merged)))
            .FirstOrDefault(mistake => mistake is not null);
    }

    private sealed record Trial(int Thread, MemoryConfigurationProvider Values);
}
