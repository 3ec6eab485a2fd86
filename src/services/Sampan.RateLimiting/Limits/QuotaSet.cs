using System.Diagnostics.Metrics;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Sampan.Limits.Counts;

namespace Sampan.Limits;

/// <summary>The limiters of a program, by the rules of its configuration.</summary>
internal sealed class QuotaSet : IHealthCheck, IAsyncDisposable
{
    private const int NameLengthMax = 63;

    // The share of a crashed instance is unused until its session ends. So quotas have a session of their own, with a
    // short TTL, while the locks and the registration of the program can have a longer one. With an even shorter TTL,
    // it would end whenever etcd elects a leader, which takes up to 2 seconds.
    private static readonly TimeSpan _sessionTtl = TimeSpan.FromSeconds(4);

    private readonly IConfiguration _section;
    private readonly EtcdConnection _connection;
    private readonly EtcdSharedSession _session;
    private readonly EtcdLockProvider _locks;
    private readonly KeyValueCounts _keyValues;
    private readonly string _application;
    private readonly ILogger _logger;

    // Guards the fields below.
    private readonly Lock _gate = new();
    private readonly Dictionary<string, (QuotaRateLimiter Limiter, string Rule)> _limiters =
        new(StringComparer.OrdinalIgnoreCase);

    private readonly Dictionary<string, string> _mistakes = new(StringComparer.OrdinalIgnoreCase);
    private readonly HashSet<string> _required = new(StringComparer.OrdinalIgnoreCase);

    // The quotas that have started with their stored rule, and still have a wrong one in the configuration.
    private readonly HashSet<string> _restored = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>A set without limiters.</summary>
    public QuotaSet(
        IConfiguration section, EtcdConnection connection, EtcdLockProvider locks, string application, ILogger logger)
    {
        (_section, _connection, _logger) = (section, connection, logger);
        _application = application;
        Clock = new QuotaClock(connection);
        _keyValues = new KeyValueCounts(connection, Clock);
        _session = new EtcdSharedSession(connection, _sessionTtl);
        _locks = new EtcdLockProvider(locks, _session);
        connection.Meter.CreateObservableGauge(
            "sampan.quota.share",
            () => All.Where(limiter => limiter.Share is not null)
                .Select(limiter => new Measurement<int>(limiter.Share ?? 0, Tag(limiter))),
            description: "Permits per second that this instance may give.");
        connection.Meter.CreateObservableCounter(
            "sampan.quota.rejected",
            () => All.Select(limiter => new Measurement<long>(limiter.Rejected, Tag(limiter))),
            description: "Permits that this instance has rejected.");
    }

    /// <summary>The time by which permits end.</summary>
    public QuotaClock Clock { get; }

    private List<QuotaRateLimiter> All
    {
        get
        {
            lock (_gate)
            {
                return [.. _limiters.Values.Select(one => one.Limiter)];
            }
        }
    }

    /// <summary>Returns the limiter of a quota.</summary>
    /// <exception cref="InvalidOperationException">The configuration has no valid rule for it.</exception>
    public QuotaRateLimiter Find(string name) =>
        TryFind(name) ?? throw new InvalidOperationException(DescribeMissing(name));

    /// <summary>Returns the limiter of an endpoint's quota. Without a rule, it reports that and returns null.</summary>
    public QuotaRateLimiter? Require(string name)
    {
        lock (_gate)
        {
            var limiter = TryFind(name);
            if (limiter is null && _required.Add(name))
            {
                Log.NoRule(_logger, DescribeMissing(name));
            }

            return limiter;
        }
    }

    /// <summary>The other endpoints still work, so a missing rule is not Unhealthy.</summary>
    public Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        lock (_gate)
        {
            var problem = _required.Where(name => !_limiters.ContainsKey(name)).Select(DescribeMissing)
                .Concat(_restored.Select(name => $"The quota \"{name}\" has its last valid rule. {_mistakes[name]}"))
                .Concat(All.Select(limiter => limiter.Problem).OfType<string>())
                .FirstOrDefault();
            return Task.FromResult(problem is null ? HealthCheckResult.Healthy() : HealthCheckResult.Degraded(problem));
        }
    }

    /// <summary>Creates the limiters. A quota with a wrong rule gets its last valid one.</summary>
    /// <exception cref="OptionsValidationException">A rule is wrong, and no earlier one is known.</exception>
    public async Task<List<QuotaRateLimiter>> StartAsync(CancellationToken cancellation)
    {
        foreach (var section in _section.GetChildren())
        {
            try
            {
                Use(section.Key, Read(section));
            }
            catch (OptionsValidationException wrong)
            {
                var stored = new StoredRule(ClusterOf(section.Key), _application);
                if (await stored.FindAsync(cancellation).ConfigureAwait(false) is not { } rule)
                {
                    throw;
                }

                Log.EarlierRule(_logger, PlainText.Name(section.Key), PlainText.Line(wrong.Message));
                lock (_gate)
                {
                    Use(section.Key, rule);
                    _mistakes[section.Key] = wrong.Message;
                    _restored.Add(section.Key);
                }
            }
        }

        return All;
    }

    /// <summary>Reads the rules again. Returns the limiters that are new.</summary>
    public List<QuotaRateLimiter> Update()
    {
        var added = new List<QuotaRateLimiter>();
        var sections = _section.GetChildren().ToList();
        lock (_gate)
        {
            foreach (var name in _limiters.Keys.Where(name => !sections.Exists(
                section => string.Equals(section.Key, name, StringComparison.OrdinalIgnoreCase))).ToList())
            {
                Report(name, "it was removed");
            }

            foreach (var section in sections)
            {
                try
                {
                    added.AddRange(Use(section.Key, Read(section)));
                    _restored.Remove(section.Key);
                    _mistakes.Remove(section.Key);
                }
                catch (OptionsValidationException exception)
                {
                    Report(section.Key, exception.Message);
                }
            }
        }

        return added;
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        _keyValues.Dispose();
        return _session.DisposeAsync();
    }

    /// <summary>Returns why a program could not start with these rules, or null.</summary>
    public static string? FindMistake(IConfigurationSection rules)
    {
        try
        {
            rules.GetChildren().ToList().ForEach(section => Read(section));
            return null;
        }
        catch (OptionsValidationException wrong)
        {
            return wrong.Message.StartsWith($"{rules.Path}:", StringComparison.OrdinalIgnoreCase)
                ? wrong.Message[(rules.Path.Length + 1)..]
                : wrong.Message;
        }
    }

    // The name is a part of keys, and .NET's configuration ignores case.
    private static QuotaOptions Read(IConfigurationSection section)
    {
        var (rule, name) = (QuotaOptions.Read(section), section.Key.ToLowerInvariant());
        return name.Length <= NameLengthMax && name.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '-')
            ? rule
            : throw new OptionsValidationException(
                name,
                typeof(QuotaOptions),
                [$"{section.Path}: a name has letters, digits and hyphens, at most {NameLengthMax} characters."]);
    }

    private static KeyValuePair<string, object?> Tag(QuotaRateLimiter limiter) => new("sampan.quota", limiter.Name);

    private QuotaRateLimiter? TryFind(string name)
    {
        lock (_gate)
        {
            return _limiters.GetValueOrDefault(name).Limiter;
        }
    }

    private string DescribeMissing(string name) =>
        $"The quota \"{name}\" has no rule in {(_section as IConfigurationSection)?.Path ?? "the configuration"}. "
        + "Set PerSecond, or Permits and Window.";

    private QuotaCluster ClusterOf(string name) =>
        new(name.ToLowerInvariant(), _connection, _session, _locks, Clock, _keyValues, _logger);

    // Returns the limiter if it is new.
    private IEnumerable<QuotaRateLimiter> Use(string name, QuotaOptions rule)
    {
        var text = rule.ToString();
        lock (_gate)
        {
            if (!_limiters.TryGetValue(name, out var known))
            {
                var cluster = ClusterOf(name);
                known = (new QuotaRateLimiter(cluster, rule, new StoredRule(cluster, _application)), text);
                _limiters.Add(cluster.Name, known);
                Log.RuleChanged(_logger, cluster.Name, text);
                return [known.Limiter];
            }

            if (!string.Equals(known.Rule, text, StringComparison.Ordinal))
            {
                known.Limiter.Change(rule);
                _limiters[name] = (known.Limiter, text);
                Log.RuleChanged(_logger, known.Limiter.Name, text);
            }

            return [];
        }
    }

    // Each change of the configuration reads all rules, so the same mistake is found again.
    private void Report(string name, string mistake)
    {
        if (!string.Equals(_mistakes.GetValueOrDefault(name), mistake, StringComparison.Ordinal))
        {
            _mistakes[name] = mistake;
            Log.WrongRule(_logger, PlainText.Name(name), PlainText.Line(mistake));
        }
    }
}
