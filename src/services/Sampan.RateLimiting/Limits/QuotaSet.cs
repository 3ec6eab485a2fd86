using System.Diagnostics.Metrics;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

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
    private readonly ILogger _logger;

    // Guards the fields below.
    private readonly Lock _gate = new();
    private readonly Dictionary<string, (QuotaRateLimiter Limiter, string Rule)> _limiters =
        new(StringComparer.OrdinalIgnoreCase);

    private readonly Dictionary<string, string> _mistakes = new(StringComparer.OrdinalIgnoreCase);
    private readonly HashSet<string> _required = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>A set without limiters.</summary>
    public QuotaSet(IConfiguration section, EtcdConnection connection, EtcdLockProvider locks, ILogger logger)
    {
        (_section, _connection, _logger) = (section, connection, logger);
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
            return Task.FromResult(_required.FirstOrDefault(name => !_limiters.ContainsKey(name)) is { } missing
                ? HealthCheckResult.Degraded(DescribeMissing(missing))
                : HealthCheckResult.Healthy());
        }
    }

    /// <summary>Reads the rules. Returns the limiters that are new.</summary>
    /// <exception cref="OptionsValidationException">The rule of a new limiter is wrong.</exception>
    public List<QuotaRateLimiter> Update(bool isStart)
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
                    added.AddRange(Update(section));
                    _mistakes.Remove(section.Key);
                }
                catch (OptionsValidationException exception) when (!isStart)
                {
                    Report(section.Key, exception.Message);
                }
            }
        }

        return added;
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _session.DisposeAsync();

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

    private IEnumerable<QuotaRateLimiter> Update(IConfigurationSection section)
    {
        var rule = Read(section);
        var text = rule.ToString();
        if (!_limiters.TryGetValue(section.Key, out var known))
        {
            var name = section.Key.ToLowerInvariant();
            var cluster = new QuotaCluster(name, _connection, _session, _locks, _logger);
            known = (new QuotaRateLimiter(cluster, rule), text);
            _limiters.Add(name, known);
            Log.RuleChanged(_logger, name, text);
            return [known.Limiter];
        }

        if (!string.Equals(known.Rule, text, StringComparison.Ordinal))
        {
            known.Limiter.Change(rule);
            _limiters[section.Key] = (known.Limiter, text);
            Log.RuleChanged(_logger, known.Limiter.Name, text);
        }

        return [];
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
