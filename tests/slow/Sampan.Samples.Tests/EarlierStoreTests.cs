using System.Diagnostics;
using System.Formats.Tar;
using System.IO.Compression;
using Sampan.TestSupport;
using Sampan.TestSupport.Processes;

namespace Sampan.Samples.Tests;

/// <summary>
/// Purpose: embedded stores continue the data of a release that reloaded its states, and run together with
/// stores of the last release.
/// </summary>
public sealed class EarlierStoreTests : IDisposable
{
    private const string Project = "tests/compatibility/jobs-88a0e150";

    private static readonly string _current = Path.Combine(RepositoryRoot.Path, Project, "bin/Release/net11.0");

    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-earlier-").FullName;
    private readonly List<ChildProcess> _started = [];
    private string _defaults = "0.4";

    [Fact]
    public async Task Stored_reloads_give_the_order_that_their_release_had()
    {
        var fixture = Path.Combine(RepositoryRoot.Path, "tests/compatibility/embedded-88a0e150");
        var expected = await File.ReadAllLinesAsync($"{fixture}/expected.txt");
        await using (var data = new BrotliStream(File.OpenRead($"{fixture}/data.tar.br"), CompressionMode.Decompress))
        {
            await TarFile.ExtractToDirectoryAsync(data, _folder, overwriteFiles: false);
        }

        var store = Start(_current, 1);
        Assert.Equal(expected[0], await AskAsync(store, "show"));
        await StopAsync(store);

        Assert.Equal(expected[1], await AskAsync(Start(_current, 1), "add 14"));
    }

    [Theory]
    [InlineData("")]
    [InlineData("0.4")]
    [Trait("Level", "Nightly"), Trait("Part", "upgrades")]
    public async Task Old_and_new_stores_have_equal_states_under_each_leader(string defaults)
    {
        _defaults = defaults;
        var old = await SamplePackages.BuildEarlierAsync("8a53eda0", Project, _folder);
        var addresses = Ports.Take(3).Select(port => $"127.0.0.1:{port}").ToArray();
        ChildProcess[] stores = [.. Enumerable.Range(1, 3).Select(id => Start(old, id, addresses))];
        (int, string)[] restarts =
        [
            (1, old), (1, _current), (2, _current), (2, old), (2, _current), (3, old), (3, _current),
            (1, old), (3, old), (2, old),
        ];
        foreach (var (id, built) in restarts)
        {
            await AskAsync(stores[id - 1], "snapshot");

            // The store stops and starts while another one writes.
            var writing = AskAsync(stores[id % 3], "add 1000");
            await StopAsync(stores[id - 1]);
            stores[id - 1] = Start(built, id, addresses);
            await writing;
            foreach (var leader in stores)
            {
                await AskAsync(leader, "lead");
                await AskAsync(leader, $"once {id}");
                var state = await AskAsync(leader, "add 100");
                Assert.All(
                    await Task.WhenAll(stores.Select(store => AskAsync(store, "show"))),
                    other => Assert.Equal(state, other));
            }
        }

        // Each of the three IDs has taken effect once.
        var commands = (restarts.Length * (1000 + (100 * stores.Length))) + 3;
        Assert.StartsWith($"= {commands} ", await AskAsync(stores[0], "show"), StringComparison.Ordinal);
        Assert.All(_started, store => Assert.DoesNotContain("group 1: ", store.Output, StringComparison.Ordinal));

        // Each version replays the log that the other one has left in a crash.
        foreach (var built in (string[])[_current, old])
        {
            var state = await AskAsync(stores[0], "add 1000");
            Array.ForEach(stores, store => store.Signal("KILL"));
            await Task.WhenAll(stores.Select(store => store.EndAsync()));
            stores = [.. Enumerable.Range(1, 3).Select(id => Start(built, id, addresses))];
            Assert.All(
                await Task.WhenAll(stores.Select(store => AskAsync(store, "once 1"))),
                replayed => Assert.Equal(state, replayed));
        }
    }

    public void Dispose()
    {
        _started.ForEach(store => store.Dispose());
        Directory.Delete(_folder, recursive: true);
    }

    private static async Task<string> AskAsync(ChildProcess store, string line)
    {
        await store.Input.WriteLineAsync(line);
        return await store.LineAsync("= ");
    }

    private static async Task StopAsync(ChildProcess store)
    {
        store.Input.Close();
        Assert.True(await store.EndAsync() == 0, store.Output);
    }

    private ChildProcess Start(string built, int id, params string[] addresses)
    {
        var start = new ProcessStartInfo($"{built}/Jobs", [_folder, $"{id}", .. addresses]);
        start.Environment["JOBS_DEFAULTS"] = _defaults;
        _started.Add(new ChildProcess(start));
        return _started[^1];
    }
}
