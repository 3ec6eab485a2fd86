using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Sampan.Documents;
using Sampan.TestClusters;
using Sampan.TestSupport;

namespace Sampan.Services.Tests;

/// <summary>Purpose: a service refuses a request or a release that would otherwise do harm silently.</summary>
[Trait("Level", "Slow")]
public sealed class RefusalTests(SharedClusters clusters) : IClassFixture<SharedClusters>
{
    [Fact]
    public async Task A_request_never_reaches_another_service_at_the_address_of_a_crashed_instance()
    {
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        var address = cluster.Addresses[0].ToString();
        await using var other = await ServiceProgram.StartAsync(address, "other");
        await using var caller = await ServiceProgram.StartAsync(address, "caller");
        await cluster.PutAsync("/sampan/services/pay/1", $$$"""{"uris":{"http":"{{{other.Address}}}"}}""");
        await cluster.PutAsync("/sampan/services/pay/2", $$$"""{"uris":{"http":"{{{other.Address}}}"}}""");
        await caller.UntilFoundAsync("pay", 2);
        await cluster.DeleteAsync("/sampan/services/pay/1");
        await cluster.DeleteAsync("/sampan/services/pay/2");
        await cluster.PutAsync("/sampan/services/pay/3", """{"uris":{"http":"http://127.0.0.1:1"}}""");

        // There was also one instance after the first deletion, so only the address shows that all changes are known.
        await caller.UntilFoundAsync("pay", new Uri("http://127.0.0.1:1"));

        // The only registered instance is dead, so the request tries the expired ones.
        var error = await Assert.ThrowsAsync<HttpRequestException>(
            () => caller.ClientOf("pay").PostAsync(new Uri("/", UriKind.Relative), null));
        Assert.Contains("Another service", error.Message, StringComparison.Ordinal);
        Assert.Contains("instance of pay", error.Message, StringComparison.Ordinal);

        Assert.Equal(
            $"{other.Address.Port}", await caller.ClientOf("other").GetStringAsync(new Uri("/", UriKind.Relative)));
    }

    [Fact]
    public async Task A_release_with_an_invalid_quota_is_rejected()
    {
        var address = (await clusters.GetAsync(ServerKind.Sampan)).Addresses[0].ToString();
        var (lines, file) = (new LogLines(), Path.Combine(Path.GetTempPath(), Path.GetRandomFileName()));
        var builder = WebApplication.CreateSlimBuilder(
        [
            $"--SampanServices:Endpoints={address}", $"--SampanServices:LastGoodFile={file}/last-good.json",
            "--SampanServices:DrainTime=0s",
        ]);
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Logging.ClearProviders().AddProvider(lines);
        builder.AddSampanServices("limited");
        builder.Services.AddSampanQuotas(builder.Configuration.GetSection("Quotas"));
        await using (var application = builder.Build())
        {
            await application.StartAsync();
            using var connection = new EtcdConnection(new EtcdClientOptions
            {
                Endpoints = [address],
                RequestTimeout = TimeSpan.FromMinutes(1),
            });

            await new DocumentPublisher(connection, "limited", "ann", TimeProvider.System)
                .PublishAsync(values => values["Quotas:orders:PerSecond"] = "0", null, null, default);

            await lines.WhenAsync("Quotas: orders:PerSecond: 0 is not from 1");
            Assert.Null(application.Configuration["Quotas:orders:PerSecond"]);
        }

        Directory.Delete(file, recursive: true);
    }
}
