using System.Globalization;
using System.Text.RegularExpressions;
using Confluent.Kafka;
using Sampan.TestSupport;
using Sampan.TestSupport.Levels;
using Sampan.TestSupport.Processes;

namespace Sampan.Windows.Tests;

/// <summary>
/// Purpose: the programs for Windows do what those for Linux do. Wine shows neither the sync of a real disk nor a power
/// failure, and it allows some calls that Windows refuses; <c>SimulatedFileSystem</c> refuses those in all other tests.
/// </summary>
[Trait("Level", "Nightly"), Trait("Part", "wine")]
public sealed partial class WindowsTests(Wine wine) : IClassFixture<Wine>
{
    // It only ends a wait that hangs.
    private static readonly TimeSpan _limit = TimeSpan.FromMinutes(3);

    private static string Sampan => Path.Combine(WineFactAttribute.Programs, "sampan", "sampan.exe");

    [WineFact]
    public async Task Files_behave_like_the_simulated_ones()
    {
        var program = Path.Combine(WineFactAttribute.Programs, "files", "Sampan.FileProbe.exe");
        var output = await wine.RunAsync(Wine.Program, program, "suite", @"C:\suite");
        Assert.True(output.Contains("all cases passed", StringComparison.Ordinal), output);
    }

    [WineFact]
    public async Task The_leader_is_killed_and_what_was_acknowledged_is_there()
    {
        var port = Ports.TakeConsecutive(6).ToString(CultureInfo.InvariantCulture);
        using var dev = wine.Start(Sampan, "dev", "--port", port, "--data-dir", @"C:\Program Data\try");
        var endpoints = Quoted().Match(await dev.LineAsync("$env:ETCDCTL_ENDPOINTS = ")).Value;
        var kill = await dev.LineAsync("taskkill /F /PID ");
        Assert.Equal("exit 0\nOK\n", await Etcdctl.RunAsync(endpoints, "put greeting hello"));
        string[] addresses = [.. endpoints.Split(',').Select(endpoint => $"http://{endpoint}")];
        using var client = Connect(addresses);
        await dev.WhileRunningAsync(client.KeyValues().AddAsync("visits", 1).AsTask());

        await wine.RunAsync(Wine.Program, "taskkill", "/F", "/PID", Number().Match(kill).Value);
        await dev.LineAsync("was killed. It is restarted.");
        Assert.Equal("exit 0\ngreeting\nhello\n", await Etcdctl.RunAsync(endpoints, "get greeting"));
        Assert.Equal(2, await dev.WhileRunningAsync(client.KeyValues().AddAsync("visits", 1).AsTask()));
        await dev.LineAsync(" is back as process ");
        foreach (var address in addresses)
        {
            // Each store reads its own RocksDB.
            using var one = Connect(address);
            var found = await dev.WhileRunningAsync(one.KeyValues().GetAsync("visits").AsTask());
            Assert.Equal("2", found?.Value.ToString());
        }

        // Wine turns the signal into Ctrl-C.
        dev.Signal("INT");
        Assert.Equal(0, await dev.EndAsync());
        Assert.True(File.Exists(Path.Combine(wine.Drive, "Program Data", "try", "store1", "store.json")));
        Assert.NotEmpty(Directory.GetFiles(Path.Combine(wine.Drive, "Program Data/try/store1/regions"), "*.sst"));
    }

    [WineFact]
    public async Task Messages_survive_a_kill_and_their_files_are_deleted_after_they_were_read()
    {
        var port = Ports.TakeConsecutive(9);
        using var dev = wine.Start(
            Sampan, "dev", "--port", $"{port}", "--kafka-port", $"{port + 6}", "--data-dir", @"C:\queue");
        var servers = (await dev.LineAsync("Kafka clients: ")).Split(' ')[^1].Trim();
        var kill = await dev.LineAsync("taskkill /F /PID ");
        var config = new ProducerConfig { BootstrapServers = servers, EnableIdempotence = true };
        using var producer = new ProducerBuilder<Null, string>(config).Build();
        var partition = new TopicPartition("orders", 0);
        await dev.WhileRunningAsync(producer.ProduceAsync(partition, new() { Value = "before" }));
        await wine.RunAsync(Wine.Program, "taskkill", "/F", "/PID", Number().Match(kill).Value);
        await dev.WhileRunningAsync(producer.ProduceAsync(partition, new() { Value = "after" }));
        await dev.LineAsync(" is back as process ");

        using var consumer = new ConsumerBuilder<Null, string>(
            new ConsumerConfig { BootstrapServers = servers, GroupId = "packing" }).Build();
        consumer.Assign(new TopicPartitionOffset(partition, Offset.Beginning));
        Assert.Equal("before", consumer.Consume(_limit)?.Message.Value);
        Assert.Equal("after", consumer.Consume(_limit)?.Message.Value);
        consumer.Close();

        Assert.NotEmpty(FindFiles());
        using var admin = new DependentAdminClientBuilder(producer.Handle).Build();
        await admin.DeleteTopicsAsync([partition.Topic], new() { RequestTimeout = _limit });
        using var limit = new CancellationTokenSource(_limit, TimeProvider.System);
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(100), TimeProvider.System);
        while (FindFiles().Length > 0)
        {
            await dev.WhileRunningAsync(timer.WaitForNextTickAsync(limit.Token).AsTask());
        }

        dev.Signal("INT");
        Assert.Equal(0, await dev.EndAsync());

        string[] FindFiles() =>
        [
            .. Directory.GetDirectories(Path.Combine(wine.Drive, "queue"), "store*")
                .Select(store => Path.Combine(store, "queue")).Where(Directory.Exists)
                .SelectMany(folder => Directory.GetFiles(folder, "*-0-0", SearchOption.AllDirectories)),
        ];
    }

    [WineFact]
    public async Task Data_that_an_earlier_version_wrote_on_Linux_is_there()
    {
        await wine.StopAsync();
        var variables = wine.Variables.Select(variable => $"{variable.Name}={variable.Value}");
        var (code, output) = await PrivateNetwork.RunAsync(
            "Sampan.Compatibility.Tests", ["data-699b7fd", "env", .. variables, Wine.Program, Sampan]);
        Assert.True(code == 0, output);
        Assert.Contains("all keys, revisions and hashes are equal", output, StringComparison.Ordinal);
        await wine.StopAsync();
    }

    private static SampanClient Connect(params string[] addresses) =>
        new(new SampanClientOptions { Addresses = addresses, RequestTimeout = _limit });

    [GeneratedRegex("(?<=\")[^\"]+", RegexOptions.None, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Quoted();

    [GeneratedRegex("[0-9]+", RegexOptions.None, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Number();
}
