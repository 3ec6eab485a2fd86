using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Sampan.Documents;
using Sampan.TestClusters;
using Sampan.TestSupport;

namespace Sampan.Configuration.Tests;

/// <summary>
/// Tests validators that read <see cref="IOptions{TOptions}"/> of another type. It keeps its first value, so a running
/// instance and a starting one can disagree about a release.
/// </summary>
public sealed class DependentOptionsTests(SharedClusters clusters) : IClassFixture<SharedClusters>
{
    private const string TooMany = "Too many.";

    /// <summary>The ways in which a validator gets the other options.</summary>
    public static TheoryData<string> Kinds => ["delegate", "provider", "class", "factory", "builder", "derived"];

    [Theory]
    [MemberData(nameof(Kinds))]
    [Trait("Level", "Slow")]
    public async Task A_release_must_be_valid_now_and_at_the_next_start(string kind)
    {
        var service = $"dependent-{kind}";
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        using var connection = cluster.Connect();
        using var lines = new LogLines();
        var publisher = new DocumentPublisher(connection, service, "ann", TimeProvider.System);
        var release = 0;
        await using var running = await StartAsync(service, kind, lines);
        var workers = running.Services.GetRequiredService<IOptionsMonitor<Workers>>();

        Assert.Contains("is in use", await PublishAsync(size: 4, count: 3), StringComparison.Ordinal);

        // The pool of this instance is large enough, but no instance could start.
        Assert.Contains($"rejected: Workers: {TooMany}", await PublishAsync(2, 3), StringComparison.Ordinal);

        // The pool of this instance is too small, but a restart helps.
        var raised = await PublishAsync(size: 9, count: 8);
        Assert.Contains("rejected: Workers: The instance must restart", raised, StringComparison.Ordinal);
        Assert.Equal(3, workers.CurrentValue.Count);
        Assert.Equal(5, running.Services.GetRequiredService<IOptions<Pool>>().Value.Size);
        await using var restarted = await StartAsync(service, kind, lines);
        Assert.Equal(8, restarted.Services.GetRequiredService<IOptions<Workers>>().Value.Count);

        async Task<string> PublishAsync(int size, int count)
        {
            await publisher.PublishAsync(
                values =>
                {
                    values["Pool:Size"] = $"{size}";
                    values["Workers:Count"] = $"{count}";
                },
                null,
                null,
                default);
            var start = $"release {++release} of {service}";
            await Poll.UntilAsync(() => lines.All.Any(line => line.StartsWith(start, StringComparison.Ordinal)));
            return lines.All.First(line => line.StartsWith(start, StringComparison.Ordinal));
        }
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_rejected_release_does_not_become_the_first_value_of_options()
    {
        using var connection = (await clusters.GetAsync(ServerKind.Sampan)).Connect();
        using var lines = new LogLines();
        await using var running = await StartAsync("dependent-rarely", "rarely", lines);

        await new DocumentPublisher(connection, "dependent-rarely", "ann", TimeProvider.System).PublishAsync(
            values =>
            {
                values["Pool:Size"] = "9";
                values["Workers:Count"] = "8";
                values["Limit:Size"] = "-1";
            },
            null,
            null,
            default);

        await lines.WhenAsync("was rejected");
        Assert.Equal(5, running.Services.GetRequiredService<IOptions<Pool>>().Value.Size);
    }

    // This is why a running instance must not use a release that only a starting one accepts.
    [Fact]
    public void Without_Sampan_such_values_make_the_options_of_a_running_application_throw()
    {
        var configuration = new ConfigurationBuilder().AddInMemoryCollection().Build();
        var services = new ServiceCollection().AddSingleton<IConfiguration>(configuration);
        AddOptions(services, "delegate");
        using var provider = services.BuildServiceProvider();
        var monitor = provider.GetRequiredService<IOptionsMonitor<Workers>>();
        Assert.Equal(1, monitor.CurrentValue.Count);

        configuration["Pool:Size"] = "9";
        configuration["Workers:Count"] = "8";

        Assert.ThrowsAny<Exception>(configuration.Reload);
        Assert.Throws<OptionsValidationException>(() => monitor.CurrentValue);
        Assert.Throws<OptionsValidationException>(() => provider.GetRequiredService<IOptionsSnapshot<Workers>>().Value);
    }

    private static void AddOptions(IServiceCollection services, string kind)
    {
        services.AddOptions<Pool>().BindConfiguration("Pool");
        var workers = services.AddOptions<Workers>().BindConfiguration("Workers").ValidateOnStart();
        switch (kind)
        {
            case "delegate":
                workers.Validate<IOptions<Pool>>((one, pool) => one.Count <= pool.Value.Size, TooMany);
                break;
            case "rarely":
                workers.Validate<IOptions<Pool>>((one, pool) => one.Count == 1 || one.Count <= pool.Value.Size);
                break;
            case "provider":
                workers.Validate<IServiceProvider>(
                    (one, provider) => one.Count <= provider.GetRequiredService<IOptions<Pool>>().Value.Size, TooMany);
                break;
            case "class":
                services.AddSingleton<IValidateOptions<Workers>, WorkersCheck>();
                break;
            case "factory":
                services.AddSingleton<IValidateOptions<Workers>>(
                    provider => new WorkersCheck(provider.GetRequiredService<IOptions<Pool>>()));
                break;
            case "builder":
                workers.Validate<WorkersCheck>();
                break;
            default:
                workers.PostConfigure<IOptions<Pool>>((one, pool) => one.CountMax = pool.Value.Size)
                    .Validate(one => one.Count <= one.CountMax, TooMany);
                break;
        }

        // This check runs after that of the workers.
        services.AddOptions<Limit>().BindConfiguration("Limit").Validate(limit => limit.Size >= 0);
    }

    private async Task<WebApplication> StartAsync(string service, string kind, LogLines lines)
    {
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        var builder = WebApplication.CreateSlimBuilder(
            [$"--SampanServices:Endpoints:0={cluster.Addresses[0]}", "--SampanServices:DrainTime=0"]);
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Logging.ClearProviders().AddProvider(lines);
        builder.AddSampanServices(service, options => options.LastGoodFile = string.Empty);
        AddOptions(builder.Services, kind);
        var application = builder.Build();
        await application.StartAsync();
        return application;
    }

    private sealed class Pool
    {
        public int Size { get; set; } = 5;
    }

    private sealed class Limit
    {
        public int Size { get; set; }
    }

    private sealed class Workers
    {
        public int Count { get; set; } = 1;

        public int CountMax { get; set; }
    }

    private sealed class WorkersCheck(IOptions<Pool> pool) : IValidateOptions<Workers>
    {
        private readonly int _size = pool.Value.Size;

        public ValidateOptionsResult Validate(string? name, Workers options) =>
            options.Count <= _size ? ValidateOptionsResult.Success : ValidateOptionsResult.Fail(TooMany);
    }
}
