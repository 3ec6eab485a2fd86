using System.Net.Http.Json;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.Extensions.DependencyInjection;
using Sampan;
using Sampan.Server;
using Xunit;

public sealed class TripTests
{
    [Theory]
    [InlineData("approve", "flight: CODE; hotel: Rome, arriving on CODE; notify: 17 Succeeded; pay: 900")]
    [InlineData("reject?why=expensive", "flight: canceled; hotel: canceled; notify: 17 Undone")]
    public async Task ApprovalDecidesTheTrip(string decision, string expected)
    {
        await using var cluster = await LocalServer.StartAsync();
        await using var service = new WebApplicationFactory<Program>().WithWebHostBuilder(web => web
            .UseUrls("http://127.0.0.1:0")
            .UseSetting("SampanServices:Endpoints", cluster.Endpoint));
        service.UseKestrel();
        using var client = service.CreateClient();
        var saga = service.Services.GetRequiredService<Saga<Trip>>();
        var trip = new Trip("Rome", 900);

        Assert.Equal("approval", (await saga.RunAsync(trip, "17")).WaitingFor);
        (await client.PostAsync($"/trips/17/{decision}", content: null)).EnsureSuccessStatusCode();
        var result = await saga.WaitAsync("17");

        var bookings = await client.GetFromJsonAsync<string[]>("/bookings") ?? [];
        var code = result?.Results.Get<Ticket>("flight").Code;
        Assert.Equal(expected.Replace("CODE", code), string.Join("; ", bookings));
    }
}
