using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using System.Threading.Channels;
using Sampan.TestSupport;
using Sampan.TestSupport.Processes;

namespace Sampan.Samples.Tests;

/// <summary>Purpose: Orleans keeps its grains in the key-value store, also while stores are killed.</summary>
[Collection(nameof(SamplePackages))]
[Trait("Level", "Nightly"), Trait("Part", "packages")]
public sealed class GrainsTests(SamplePackages packages)
{
    private const int Stores = 3;
    private const int Carts = 4;

    private static string Sampan => Path.Combine(RepositoryRoot.Path, "src/Sampan.Cli/bin/Release/net11.0/sampan");

    [Fact]
    public async Task Each_store_is_killed_and_the_grains_lose_nothing()
    {
        var folder = packages.NewFolder();
        var first = Ports.TakeConsecutive(2 * Stores).ToString(CultureInfo.InvariantCulture);
        using var dev = new ChildProcess(Sampan, "dev", "--port", first, "--data-dir", Path.Combine(folder, "data"));
        var processes = new List<int>();
        while (processes.Count < Stores)
        {
            var words = (await dev.LineAsync(" has started")).Split(' ');
            processes.Add(int.Parse(words[^3], CultureInfo.InvariantCulture));
        }

        var addresses = (await dev.LineAsync("ETCDCTL_ENDPOINTS=")).Split('=')[1].Split(',');
        var cluster = $"--Cluster={string.Join(',', addresses.Select(address => $"http://{address}"))}";
        var ports = Ports.Take(4).ToArray();
        using var silo = new SampleProcess(
            packages.ProgramOf("Grains"), folder, ports[0], cluster, $"--SiloPort={ports[1]}");
        await silo.Started;

        // The writers wait for the test, so they write during each kill, and the carts stay small.
        var answers = Channel.CreateBounded<int>(Carts);
        var writers = Enumerable.Range(0, Carts).Select(cart => AddAsync(silo, cart, answers.Writer)).ToArray();
        foreach (var process in processes)
        {
            await MoreAsync(answers.Reader, writers);
            using var store = Process.GetProcessById(process);
            store.Kill();
            await MoreAsync(answers.Reader, writers);
            await dev.LineAsync(" is back as process ");
        }

        answers.Writer.Complete();
        var added = await Task.WhenAll(writers);

        // This silo is alone, so it reads all grains from the store.
        using var other = new SampleProcess(
            packages.ProgramOf("Grains"), folder, ports[2], cluster, $"--SiloPort={ports[3]}");
        await other.Started;
        for (var cart = 0; cart < Carts; cart++)
        {
            Assert.Equal(added[cart], JsonSerializer.Deserialize<List<string>>(await other.GetAsync($"/{cart}")));
        }

        // The first silo has an old ETag now.
        await other.SendAsync(HttpMethod.Delete, "/0");
        await other.SendAsync(HttpMethod.Post, "/0/tea");
        Assert.NotNull(await Record.ExceptionAsync(() => silo.SendAsync(HttpMethod.Post, "/0/coffee")));
        Assert.Equal("""["tea"]""", await silo.GetAsync("/0"));

        dev.Signal("TERM");
        Assert.Equal(0, await dev.EndAsync());
    }

    // Returns the articles whose addition was acknowledged. No request may fail.
    private static async Task<List<string>> AddAsync(SampleProcess silo, int cart, ChannelWriter<int> answers)
    {
        var added = new List<string>();
        while (await answers.WaitToWriteAsync())
        {
            await silo.SendAsync(HttpMethod.Post, $"/{cart}/a{added.Count}");
            added.Add($"a{added.Count}");
            answers.TryWrite(cart);
        }

        return added;
    }

    private static async Task MoreAsync(ChannelReader<int> answers, Task[] writers)
    {
        for (var i = 0; i < 10 * Carts; i++)
        {
            await await Task.WhenAny([answers.ReadAsync().AsTask(), .. writers]);
        }
    }
}
