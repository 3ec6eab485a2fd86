using System.Threading.RateLimiting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Sampan.TestSupport;

namespace Sampan.RateLimiting.Tests;

/// <summary>One instance of a program with quotas, as a user writes it.</summary>
internal sealed class LimitedProgram : IAsyncDisposable
{
    private readonly WebApplication _application;
    private readonly Rules _rules;

    private LimitedProgram(WebApplication application, Rules rules, LogLines lines) =>
        (_application, _rules, Lines) = (application, rules, lines);

    public LogLines Lines { get; }

    /// <summary>Where the web server listens.</summary>
    public Uri Address => new(_application.Urls.First());

    /// <summary>Starts an instance.</summary>
    /// <param name="cluster">The address of a member, or of a link to it.</param>
    /// <param name="rules">The rules, such as <c>orders:PerSecond=100</c>.</param>
    /// <param name="time">The clock; null for the real one.</param>
    /// <param name="add">Adds more to the program.</param>
    /// <param name="user">A user of <c>TestUsers</c>, if the cluster has users.</param>
    /// <param name="requestTimeout">How long the connection retries a request; null for a minute.</param>
    public static async Task<LimitedProgram> StartAsync(
        string cluster,
        string[] rules,
        TimeProvider? time = null,
        Action<WebApplicationBuilder>? add = null,
        string? user = null,
        TimeSpan? requestTimeout = null)
    {
        var lines = new LogLines();
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Logging.ClearProviders().AddProvider(lines);
        var source = new Rules();
        ((IConfigurationBuilder)builder.Configuration).Add(source);
        foreach (var rule in rules)
        {
            source.Change(rule.Split('=')[0], rule.Split('=')[1]);
        }

        var limit = requestTimeout ?? TimeSpan.FromMinutes(1);
        builder.Services.AddEtcdClient(cluster, etcd => etcd.RequestTimeout = limit);
        if (time is not null || user is not null)
        {
            var password = user is null ? null : "secret";
            var options = new EtcdClientOptions { Endpoints = { cluster }, UserName = user, Password = password };
            options.RequestTimeout = time is null ? limit : options.RequestTimeout;
            builder.Services.AddSingleton(
                _ => new EtcdConnection(options, time ?? TimeProvider.System, NullLogger.Instance));
        }

        builder.Services.AddSampanQuotas(builder.Configuration.GetSection("Quotas"));
        add?.Invoke(builder);
        var application = builder.Build();
        if (add is not null)
        {
            application.UseRateLimiter();
            application.MapGet("/", () => "ok").RequireRateLimiting("web");
        }

        await application.StartAsync();
        return new LimitedProgram(application, source, lines);
    }

    public EtcdConnection Connection => _application.Services.GetRequiredService<EtcdConnection>();

    public async Task<HealthStatus> CheckHealthAsync() =>
        (await _application.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync())
            .Entries["sampan-quotas"].Status;

    /// <summary>The limiter of a quota.</summary>
    public QuotaRateLimiter Limiter(string name) =>
        _application.Services.GetRequiredKeyedService<QuotaRateLimiter>(name);

    /// <summary>The limiter for the partitions of a quota.</summary>
    public PartitionedRateLimiter<string> Partitions(string name) =>
        _application.Services.GetRequiredKeyedService<PartitionedRateLimiter<string>>(name);

    /// <summary>Changes the configuration while the program runs.</summary>
    public void Set(string name, string? value) => _rules.Change(name, value);

    /// <summary>Waits until this instance has a share. Meanwhile it can request many permits.</summary>
    public async Task UntilShareAsync(string name, int share, bool withRequests = false)
    {
        while (Limiter(name).Share != share)
        {
            for (var request = 0; withRequests && request < 10_000; request++)
            {
                Limiter(name).AttemptAcquire();
            }

            // The cluster has to answer, so this loop does not spin.
            await Connection.ReadAsync(EtcdRange.Key("any"), default);
        }
    }

    public ValueTask DisposeAsync() => _application.DisposeAsync();

    /// <summary>
    /// A source that replaces all its values at each change, as files and clusters do. The program can read them at the
    /// same time.
    /// </summary>
    private sealed class Rules : ConfigurationProvider, IConfigurationSource
    {
        public IConfigurationProvider Build(IConfigurationBuilder builder) => this;

        public void Change(string name, string? value)
        {
            var data = new Dictionary<string, string?>(Data, StringComparer.OrdinalIgnoreCase);
            data.Remove($"Quotas:{name}");
            if (value is not null)
            {
                data.Add($"Quotas:{name}", value);
            }

            Data = data;
            OnReload();
        }
    }
}
