using Sampan.TestClusters;
using Sampan.TestSupport;
using Sampan.TestSupport.Clocks;

namespace Sampan.Configuration.Tests;

/// <summary>Purpose: a program finds the values of its last run, and otherwise says why not.</summary>
[Trait("Level", "Slow")]
public sealed class LastGoodFileTests : IDisposable, IClassFixture<SharedClusters>
{
    private const string StateVariable = "STATE_DIRECTORY";

    private readonly SharedClusters _clusters;
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-last-good-").FullName;

    public LastGoodFileTests(SharedClusters clusters)
    {
        _clusters = clusters;

        // All other tests name the file, so the variable affects only these tests, which run one after the other.
        Environment.SetEnvironmentVariable(StateVariable, _folder);
    }

    public void Dispose()
    {
        Environment.SetEnvironmentVariable(StateVariable, null);
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task With_another_port_a_service_starts_with_its_newest_values()
    {
        var expected = Write("orders-host-50111", ageDays: 2, Values("orders", "Hello"));
        Write("orders-host-50110", ageDays: 3, Values("orders", "Old"));
        Write("orders-host-50109", ageDays: 1, "\0\0\0\0");
        Write("orders-eu-host-1", ageDays: 1, Values("orders-eu", "Other document"));
        Write("orders-eu-host-2", ageDays: 1, Values("orders", "Other service", "\"service\":\"orders-eu\","));
        var lines = new LogLines();
        using var program = await StartWithoutClusterAsync(folder: null, lines);
        Assert.Equal("Hello", program.Configuration["Greeting"]);
        await lines.WhenAsync($"started with the values of {expected}: ");

        // A copy would look newer than the values of an instance that has read the cluster later.
        Assert.False(File.Exists(PathOf("orders-host-50112")));
    }

    [Fact]
    public async Task A_service_prefers_its_own_file()
    {
        Write("orders-host-50112", ageDays: 2, Values("orders", "Hello"));
        Write("orders-host-50111", ageDays: 1, Values("orders", "Other instance"));
        using var program = await StartWithoutClusterAsync(folder: null);
        Assert.Equal("Hello", program.Configuration["Greeting"]);
    }

    [Theory]
    [InlineData("orders-host-50111", "/sampan", "127.0.0.1:1", null)]
    [InlineData("orders-host-50112", "/sampan", "127.0.0.1:1", null)]
    [InlineData("orders-host-50111", "/staging", "127.0.0.1:1", "there is no last-good file")]
    [InlineData("orders-host-50111", "/sampan", "127.0.0.1:2", "there is no last-good file")]
    [InlineData("orders-host-50112", "/staging", "127.0.0.1:1", "is from the root /staging at old:2379, 127.0.0.1:1.")]
    [InlineData("orders-host-50112", "/sampan", "127.0.0.1:2", "is from the root /sampan at old:2379, 127.0.0.1:2.")]
    public async Task Only_values_of_the_same_cluster_and_root_are_used(
        string name, string root, string endpoint, string? refusal)
    {
        var origin = $$"""
            "origin":{"root":"{{root}}","endpoints":["old:2379","{{endpoint}}"]},
            """;
        Write(name, ageDays: 1, Values("orders", "Hello", origin));
        Write("orders-host-50110", ageDays: 2, Values("orders", "Of an earlier release"));
        var start = StartWithoutClusterAsync(folder: null);
        if (refusal is null)
        {
            using var program = await start;
            Assert.Equal("Hello", program.Configuration["Greeting"]);
            return;
        }

        var error = await Assert.ThrowsAsync<EtcdException>(() => start);
        Assert.Contains(refusal, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_file_that_the_user_has_set_outlasts_the_endpoints_but_not_the_root()
    {
        const string Origin = "\"origin\":{\"root\":\"/sampan\",\"endpoints\":[\"old:2379\"]},";
        var path = Path.Combine(_folder, "host-50112.json");
        await File.WriteAllTextAsync(path, Values("orders", "Hello", Origin));
        var lines = new LogLines();
        using (await StartWithoutClusterAsync(_folder, lines))
        {
            await lines.WhenAsync($"{path}, which is from the root /sampan at old:2379: ");
        }

        var other = Origin.Replace("/sampan", "/staging", StringComparison.Ordinal);
        await File.WriteAllTextAsync(path, Values("orders", "Hello", other));
        await Assert.ThrowsAsync<EtcdException>(() => StartWithoutClusterAsync(_folder));
    }

    [Fact]
    public async Task Only_the_file_that_the_user_has_set_is_used()
    {
        Write("orders-host-50111", ageDays: 1, Values("orders", "Hello"));
        var error = await Assert.ThrowsAsync<EtcdException>(() => StartWithoutClusterAsync(_folder));
        Assert.Contains(
            $"no last-good file ({Path.Combine(_folder, "host-50112.json")})", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("")]
    [InlineData("\0\0\0\0")]
    [InlineData("null")]
    public async Task A_damaged_file_is_not_reported_as_missing(string content)
    {
        var path = Write("orders-host-50112", ageDays: 1, content);
        var error = await Assert.ThrowsAsync<EtcdException>(() => StartWithoutClusterAsync(folder: null));
        Assert.Contains($"{path} is damaged", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Old_files_of_the_same_service_are_deleted()
    {
        var old = Write("orders-host-50110", ageDays: 31, Values("orders", "Old"));
        string[] kept =
        [
            Write("orders-host-50111", ageDays: 29, Values("orders", "Hello")),
            Write("orders-eu-host-1", ageDays: 31, Values("orders-eu", "Other document")),
            Write("orders-eu-host-2", ageDays: 31, Values("orders", "Other", "\"service\":\"orders-eu\",")),
            PathOf("orders-host-50112"),
        ];
        var cluster = await _clusters.GetAsync(ServerKind.Sampan);
        var address = cluster.Addresses[0].ToString();
        TestProgram.Start(address, _folder, ["orders"], SetInstance).Dispose();
        Assert.True(File.Exists(old));
        Assert.Contains(
            $$"""{"root":"/sampan","endpoints":["{{cluster.Addresses[0].Authority}}"]}""",
            await File.ReadAllTextAsync(Path.Combine(_folder, "host-50112.json")),
            StringComparison.Ordinal);
        File.Delete(Path.Combine(_folder, "host-50112.json"));

        TestProgram.Start(address, folder: null, ["orders"], SetInstance).Dispose();
        Assert.Equal(kept.Order(StringComparer.Ordinal), Directory.GetFiles(_folder).Order(StringComparer.Ordinal));
    }

    private static void SetInstance(SampanConfigurationOptions options) => options.Instance = "host-50112";

    // The start waits for the cluster, so its timeout may only expire when the first attempt has failed.
    private static async Task<TestProgram> StartWithoutClusterAsync(string? folder, LogLines? lines = null)
    {
        lines ??= new LogLines();
        var time = new EarlyTime();
        var elapsing = ElapseAsync();
        try
        {
            return TestProgram.Start("127.0.0.1:1", folder, ["orders"], Configure, time, lines);
        }
        finally
        {
            await elapsing;
        }

        async Task ElapseAsync()
        {
            await lines.WhenAsync("may be out of date").ConfigureAwait(false);
            await time.ElapseAsync(TimeSpan.FromMinutes(1)).ConfigureAwait(false);
        }

        static void Configure(SampanConfigurationOptions options)
        {
            SetInstance(options);
            options.StartTimeout = TimeSpan.FromMinutes(1);
        }
    }

    // Without the name of the service, as earlier releases wrote it.
    private static string Values(string document, string greeting, string service = "") =>
        $"{{{service}\"layers\":{{\"{document}\":{{\"release\":1,\"values\":{{\"Greeting\":\"{greeting}\"}}}}}}}}";

    private string PathOf(string name) => Path.Combine(_folder, $"configuration-{name}.json");

    private string Write(string name, int ageDays, string content)
    {
        var path = PathOf(name);
        File.WriteAllText(path, content);
        File.SetLastWriteTimeUtc(path, File.GetLastWriteTimeUtc(path).AddDays(-ageDays));
        return path;
    }
}
