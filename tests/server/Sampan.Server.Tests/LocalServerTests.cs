using Microsoft.Extensions.Configuration;
using Sampan.TestSupport;

namespace Sampan.Server.Tests;

/// <summary>Purpose: a program in development, or a test, has a cluster without another process.</summary>
public sealed class LocalServerTests : IDisposable
{
    private const string Setting = "SampanServices:Endpoints";

    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-local-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    [Trait("Level", "Slow")]
    public async Task Tests_have_clusters_of_their_own()
    {
        await using var one = await LocalServer.StartAsync();
        await using var other = await LocalServer.StartAsync();
        Assert.NotEqual(one.Endpoint, other.Endpoint);
        Assert.Equal("true", await HealthOfAsync(one));
        Assert.Equal("true", await HealthOfAsync(other));
    }

    [Theory]
    [InlineData(Setting, "http://127.0.0.1:{0}")]
    [InlineData(Setting + ":0", "localhost:{0}")]
    [Trait("Level", "Slow")]
    public async Task A_cluster_starts_where_the_program_looks_for_one(string setting, string endpoint)
    {
        var port = Ports.Take(1)[0];
        var configuration = Configuration((setting, string.Format(null, endpoint, port)));
        var data = Path.Combine(_folder, "data");
        await using (var cluster = await LocalServer.StartIfNeededAsync(configuration, data))
        {
            Assert.Equal($"http://127.0.0.1:{port}", cluster?.Endpoint);

            // A second program uses the same one.
            Assert.Null(await LocalServer.StartIfNeededAsync(configuration, Path.Combine(_folder, "other")));
        }

        Assert.True(Directory.Exists(data));
        Assert.False(Directory.Exists(Path.Combine(_folder, "other")));
    }

    [Fact]
    public async Task No_cluster_starts_in_place_of_one_elsewhere()
    {
        (string, string)[][] settings =
        [
            [(Setting, "http://10.0.0.1:2379")],
            [(Setting, "https://127.0.0.1:2379")],
            [(Setting, "127.0.0.1:2379,127.0.0.1:22379")],
            [(Setting + ":0", "127.0.0.1:2379"), (Setting + ":1", "127.0.0.1:22379")],
        ];
        foreach (var setting in settings)
        {
            Assert.Null(await LocalServer.StartIfNeededAsync(Configuration(setting), _folder));
        }
    }

    private static IConfiguration Configuration(params (string Name, string Value)[] settings) =>
        new ConfigurationBuilder()
            .AddInMemoryCollection(settings.ToDictionary(setting => setting.Name, string? (setting) => setting.Value))
            .Build();

    private static async Task<string> HealthOfAsync(LocalServer server)
    {
        using var http = new HttpClient();
        var health = await http.GetStringAsync(new Uri($"{server.Endpoint}/health"));
        return health.Split('"')[3];
    }
}
