using System.CommandLine;
using System.Globalization;
using Sampan.Cli.Commands;
using Sampan.TestClusters;

namespace Sampan.Cli.Tests.KeyValues;

/// <summary>Purpose: an auditor can sum the export of a running ledger.</summary>
[Trait("Level", "Slow")]
public sealed class ExportTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-export-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task An_export_lacks_a_transfer_that_follows_its_first_key()
    {
        await using var store = await RunningStore.StartAsync(_folder);
        using var client = new SampanClient(new SampanClientOptions
        {
            Addresses = [$"http://{store.Endpoint}"],
            RequestTimeout = TimeSpan.FromMinutes(3),
        });
        var keys = client.KeyValues();
        await keys.WriteAsync([.. Enumerable.Range(100, 900).Select(i => KeyWrite.Put($"account/{i}", "0"))]);
        await keys.PutAsync("other", "1");
        await using var output = new Auditor(
            async () => await keys.WriteAsync(KeyWrite.Add("account/100", -5), KeyWrite.Add("account/999", 5)));
        var console = new InvocationConfiguration { Output = output, ProcessTerminationTimeout = null };

        var code = await SampanCommand.RunAsync(
            ["kv", "export", "-", "--prefix", "account/", "--endpoints", store.Endpoint], console, default);

        Assert.Equal((0, 900, 0), (code, output.Balances.Count, output.Balances.Sum()));
        Assert.Equal("5", $"{(await keys.GetAsync("account/999"))?.Value}");
    }

    [Fact]
    public async Task The_output_of_a_scan_with_a_key_in_quotes_is_imported()
    {
        await using var store = await new TestStore(TestStore.OptionsOf(1, _folder)[0]).StartAsync();
        string[] at = ["--endpoints", store.Options.ClientUrls[0]];
        var file = Path.Combine(_folder, "keys.txt");
        Assert.Equal(0, (await CommandRun.OfAsync(["kv", "put", @"\x22a\x22", "1", .. at])).Code);
        var scan = await CommandRun.OfAsync(["kv", "scan", .. at]);
        await File.WriteAllTextAsync(file, scan.Output);
        Assert.Equal(0, (await CommandRun.OfAsync(["kv", "delete", @"\x22a\x22", .. at])).Code);

        Assert.Equal(0, (await CommandRun.OfAsync(["kv", "import", file, .. at])).Code);

        Assert.Equal("1", (await CommandRun.OfAsync(["kv", "get", @"\x22a\x22", .. at])).Output.TrimEnd());
    }

    private sealed class Auditor(Func<Task> afterFirst) : StringWriter(CultureInfo.InvariantCulture)
    {
        public List<int> Balances { get; } = [];

        public override Task WriteLineAsync(string? value)
        {
            if (value?.Split('\t') is not [_, var balance])
            {
                return Task.CompletedTask;
            }

            Balances.Add(int.Parse(balance, CultureInfo.InvariantCulture));
            return Balances.Count == 1 ? afterFirst() : Task.CompletedTask;
        }
    }
}
