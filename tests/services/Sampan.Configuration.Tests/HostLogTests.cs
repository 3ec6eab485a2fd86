using System.ComponentModel.DataAnnotations;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Sampan.Documents;
using Sampan.TestClusters;
using Sampan.TestSupport;

namespace Sampan.Configuration.Tests;

/// <summary>Purpose: the messages of a configuration source reach the log of its host without a setting.</summary>
[Trait("Level", "Slow")]
public sealed class HostLogTests(SharedClusters clusters) : IDisposable, IClassFixture<SharedClusters>
{
    private readonly LogLines _lines = new();

    public void Dispose() => _lines.Dispose();

    [Theory]
    [InlineData("log-services")]
    [InlineData("log-web")]
    [InlineData("log-callbacks")]
    [InlineData("log-chained")]
    public async Task The_host_logs_the_messages_from_before_and_after_it_was_built(string document)
    {
        var address = await PublishAsync(document, retries: "3");
        using var earlier = new ConfigurationManager();
        using var host = document switch
        {
            "log-services" => Build(
                builder => builder.AddSampanServices(document, Configure), $"--SampanServices:Endpoints:0={address}"),
            "log-web" => Build(builder => Add(builder.Configuration)),
            "log-chained" => Build(builder => builder.Configuration.AddConfiguration(Add(earlier).Build())),
            _ => new HostBuilder()
                .ConfigureAppConfiguration(configuration => Add(configuration))
                .ConfigureLogging(logging => logging.AddProvider(_lines))
                .Build(),
        };
        Assert.Single(_lines.All, line => line == $"release 1 of {document} is in use");

        await PublishAsync(document, retries: "11");
        await _lines.WhenAsync($"release 2 of {document} was rejected");

        IConfigurationBuilder Add(IConfigurationBuilder configuration) =>
            configuration.AddSampanConfiguration(address, [document], Configure);
    }

    [Fact]
    public async Task Another_host_in_the_process_gets_no_messages()
    {
        var address = await PublishAsync("log-other", retries: "3");
        using var configuration = new ConfigurationManager();
        configuration.AddSampanConfiguration(address, ["log-other"], Configure);
        using var host = Build(_ => { });
        Assert.Empty(_lines.All);
    }

    [Fact]
    public async Task A_logger_factory_in_the_options_gets_the_messages_instead()
    {
        var address = await PublishAsync("log-own", retries: "3");
        using var own = new LogLines();
        using var factory = own.Factory();
        using var host = Build(builder => builder.Configuration.AddSampanConfiguration(
            address, ["log-own"], options => (options.LoggerFactory, options.LastGoodFile) = (factory, string.Empty)));
        Assert.Contains("release 1 of log-own is in use", own.All);
        Assert.Empty(_lines.All);
    }

    private static void Configure(SampanConfigurationOptions options) =>
        options.Check<PaymentOptions>("Payments").LastGoodFile = string.Empty;

    private WebApplication Build(Action<WebApplicationBuilder> add, params string[] arguments)
    {
        var builder = WebApplication.CreateSlimBuilder(arguments);
        builder.Logging.ClearProviders().AddProvider(_lines);
        add(builder);
        return builder.Build();
    }

    // Returns the address of the cluster.
    private async Task<string> PublishAsync(string document, string retries)
    {
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        using var connection = cluster.Connect();
        await new DocumentPublisher(connection, document, "ann", TimeProvider.System)
            .PublishAsync(values => values["Payments:Retries"] = retries, null, null, default);
        return cluster.Addresses[0].ToString();
    }

    private sealed class PaymentOptions
    {
        [Range(1, 10)]
        public int Retries { get; set; }
    }
}
