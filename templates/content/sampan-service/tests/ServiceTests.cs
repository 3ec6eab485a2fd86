using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Mvc.Testing;
using Sampan.Server;

namespace Tests;

public sealed class ServiceTests
{
    [Fact]
    public async Task ServiceWorksWithCluster()
    {
        await using var cluster = await LocalServer.StartAsync();
        await using var service = new WebApplicationFactory<Program>().WithWebHostBuilder(web => web
            .UseUrls("http://127.0.0.1:0")
#if (database)
            .UseSetting("ConnectionStrings:Shop", $"Data Source={Path.Combine(AppContext.BaseDirectory, "test.db")}")
            .UseSetting("SampanServices:Kafka", cluster.KafkaAddress)
#endif
            .UseSetting("SampanServices:Endpoints", cluster.Endpoint));
        service.UseKestrel();
        using var client = service.CreateClient();

        Assert.Equal("Hello\n", await client.GetStringAsync("/"));
        Assert.Equal("Healthy", await client.GetStringAsync("/health"));
    }
}
