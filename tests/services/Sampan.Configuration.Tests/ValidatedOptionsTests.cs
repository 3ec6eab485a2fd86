using System.ComponentModel.DataAnnotations;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Sampan.Documents;
using Sampan.Sections;
using Sampan.TestClusters;
using Sampan.TestSupport;

namespace Sampan.Configuration.Tests;

/// <summary>Tests that the application's own validation of options decides on releases.</summary>
public sealed class ValidatedOptionsTests(SharedClusters clusters) : IClassFixture<SharedClusters>
{
    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_release_is_rejected_only_if_it_makes_validated_options_invalid()
    {
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        using var connection = cluster.Connect();
        using var lines = new LogLines();
        var publisher = new DocumentPublisher(connection, "validated", "ann", TimeProvider.System);
        var builder = WebApplication.CreateSlimBuilder(
            [$"--SampanServices:Endpoints:0={cluster.Addresses[0]}", "--SampanServices:DrainTime=0"]);
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Logging.ClearProviders().AddProvider(lines);
        builder.AddSampanServices("validated", options => options.LastGoodFile = string.Empty);
        AddOptions(builder);
        await using var application = builder.Build();
        await application.StartAsync();
        var payments = application.Services.GetRequiredService<IOptionsMonitor<Payments>>();
        var release = 0;

        // The monitor still has the options that only the start can validate.
        Assert.True(application.Services.GetRequiredService<IOptionsMonitor<Asked>>().CurrentValue.IsOn);

        await PublishAsync("Payments:Retries", "-1", "was rejected: Payments: DataAnnotation validation failed");
        await PublishAsync("Payments:Retries", "many", "was rejected: Payments: Failed to convert");
        await PublishAsync("Payments:Main:Port", "0", "was rejected: Payments: Main: The field Port must be");
        await PublishAsync("Payments:Others:0:Port", "7", "was rejected: Payments: Others:0: The Host field is");
        await PublishAsync("East:Port", "13", "was rejected: Bank east: The port is unlucky.");
        Assert.Equal(2, payments.CurrentValue.Retries);
        Assert.Null(application.Configuration["East:Port"]);

        // The application corrects the first value, and does not validate the annotations of the others.
        await PublishAsync("Payments:Retries", "99", "is in use");
        await Poll.UntilAsync(() => Task.FromResult(payments.CurrentValue.Retries == 10));
        await PublishAsync("East:Port", "0", "is in use");
        await PublishAsync("Plain:Port", "0", "is in use");

        // A validator that reads other options sees those of the same release, and a rejected one leaves no trace.
        var pools = application.Services.GetRequiredService<IOptionsMonitor<Pool>>();
        await PublishAllAsync([("Pool:Size", "7"), ("Workers:Count", "8")], "was rejected: Workers: Too many.");
        Assert.Equal(1, pools.CurrentValue.Size);
        await PublishAllAsync([("Pool:Size", "9"), ("Workers:Count", "8")], "is in use");
        await Poll.UntilAsync(() => Task.FromResult(pools.CurrentValue.Size == 9));
        Assert.Equal("8", application.Configuration["Workers:Count"]);
        await PublishAllAsync([("Pool:Size", "7"), ("Workers:Count", "8")], "was rejected: Workers: Too many.");

        Task PublishAsync(string name, string value, string result) => PublishAllAsync([(name, value)], result);

        async Task PublishAllAsync((string Name, string Value)[] all, string result)
        {
            await publisher.PublishAsync(
                values =>
                {
                    values.Clear();
                    Array.ForEach(all, one => values[one.Name] = one.Value);
                },
                null,
                null,
                default);
            await Poll.UntilAsync(() => Task.FromResult(lines.All.Any(IsOfRelease)));
            Assert.Contains($"of validated {result}", lines.All.First(IsOfRelease), StringComparison.Ordinal);
            release++;
        }

        bool IsOfRelease(string line) =>
            line.StartsWith($"release {release + 1} of validated", StringComparison.Ordinal);
    }

    private static void AddOptions(WebApplicationBuilder builder)
    {
        builder.Services.AddOptions<Payments>().BindConfiguration("Payments").ValidateDataAnnotations()
            .PostConfigure(options => options.Retries = Math.Min(options.Retries, 10));
        builder.Services.AddOptions<Bank>("east").Bind(builder.Configuration.GetSection("East"))
            .Validate(bank => bank.Port != 13, "The port is unlucky.");
        builder.Services.AddOptions<Bank>("unused").BindConfiguration("Unused").ValidateDataAnnotations();
        builder.Services.Configure<Bank>("plain", builder.Configuration.GetSection("Plain"));
        builder.Services.Configure<Pool>(builder.Configuration.GetSection("Pool")).AddSingleton<Capacity>();
        builder.Services.AddOptions<Workers>().BindConfiguration("Workers")
            .Validate<IOptionsMonitor<Pool>>((workers, pool) => workers.Count <= pool.CurrentValue.Size, "Too many.")
            .Validate<Capacity>((workers, capacity) => workers.Count <= capacity.Size, "Too many.");
        builder.Services.AddOptions<Asked>().Validate((Asked _, CancellationToken _) => Task.FromResult(true))
            .ValidateOnStart();
    }

    [Theory]
    [InlineData("Retries", "3", null)]
    [InlineData("Main:Host", "bank", null)]
    [InlineData("Main:Port", "7", "Payments:Main:Host: The Host field is required.")]
    [InlineData("Others:0:Port", "7", "Payments:Others:0:Host: The Host field is required.")]
    [InlineData("Named:east:Port", "7", "Payments:Named:east:Host: The Host field is required.")]
    public void A_check_covers_the_nested_classes_that_the_section_has(string name, string value, string? mistake)
    {
        var values = new ConfigurationBuilder().AddInMemoryCollection([new($"Payments:{name}", value)]).Build();

        Assert.Equal(mistake, SectionCheck.Of<Payments>("Payments", null).FindMistake(values, secrets: []));
    }

    private sealed class Payments
    {
        [Range(0, 10)]
        public int Retries { get; set; } = 2;

        public Bank Main { get; set; } = new();

        public List<Bank> Others { get; } = [];

        public Dictionary<string, Bank> Named { get; } = new(StringComparer.Ordinal);
    }

    private sealed class Asked
    {
        public bool IsOn { get; set; } = true;
    }

    private sealed class Pool
    {
        public int Size { get; set; } = 1;
    }

    private sealed class Capacity(IOptionsMonitor<Pool> pool)
    {
        public int Size => pool.CurrentValue.Size;
    }

    private sealed class Workers
    {
        public int Count { get; set; } = 1;
    }

    private sealed class Bank
    {
        [Required]
        public string? Host { get; set; }

        [Range(1, 65_535)]
        public int Port { get; set; } = 443;
    }
}
