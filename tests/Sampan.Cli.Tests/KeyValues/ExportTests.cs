using System.CommandLine;
using System.Globalization;
using Google.Protobuf;
using Sampan.Cli.Commands;
using Sampan.Protocol.Etcd;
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
    public async Task Without_a_point_in_time_an_export_warns_or_fails()
    {
        await using var store = await new TestStore(TestStore.OptionsOf(1, _folder)[0]).StartAsync();
        string[] at = ["--endpoints", store.Options.ClientUrls[0]];
        await store.CallAsync<PutRequest, PutResponse>(
            new() { Key = ByteString.CopyFromUtf8("/sampan/upgrade/hold"), Value = ByteString.CopyFromUtf8("none") });
        Assert.Equal(0, (await CommandRun.OfAsync(["kv", "put", "a", "1", .. at])).Code);

        var warned = await CommandRun.OfAsync(["kv", "export", "-", .. at]);
        var refused = await CommandRun.OfAsync(["kv", "export", "-", "--defaults", "0.3", .. at]);

        Assert.Equal((0, 1), (warned.Code, refused.Code));
        Assert.Contains("a\t1", warned.Output, StringComparison.Ordinal);
        Assert.Matches("not from one point in time.*held back", warned.Error);
        Assert.Matches("cannot be read at one point in time.*held back", refused.Error);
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
