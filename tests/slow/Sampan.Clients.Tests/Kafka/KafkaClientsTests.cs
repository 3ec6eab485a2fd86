using System.Diagnostics;
using Sampan.TestSupport;
using Sampan.TestSupport.Levels;
using Sampan.TestSupport.Processes;

namespace Sampan.Clients.Tests.Kafka;

/// <summary>Four separate implementations of Kafka's protocol exchange messages through <c>sampan dev</c>.</summary>
[Collection("One cluster at a time")]
#pragma warning disable CA1001 // xunit calls DisposeAsync.
public sealed class KafkaClientsTests : IAsyncLifetime
#pragma warning restore CA1001
{
    private const string Peers = "artifacts/peers";

    private static readonly string[] _lines =
        [.. Enumerable.Range(0, 60).Select(one => $"key{one % 7}:välue {one:D2}")];

    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-kafka").FullName;
    private readonly List<int> _members = [];
    private ChildProcess? _dev;
    private string _brokers = string.Empty;

    private ChildProcess Dev => _dev ?? throw new InvalidOperationException("The cluster has not started.");

    public async Task InitializeAsync()
    {
        var port = Ports.TakeConsecutive(9);
        _dev = new ChildProcess(
            TestedProgram.Path,
            ["dev", "--port", $"{port}", "--kafka-port", $"{port + 6}", "--data-dir", Path.Combine(_folder, "data")]);
        while (_members.Count < 3)
        {
            _members.Add(int.Parse((await _dev.LineAsync(" has started")).Split(' ')[^3], provider: null));
        }

        await _dev.LineAsync("Kafka clients: ");
        _brokers = string.Join(',', Enumerable.Range(port + 6, 3).Select(one => $"127.0.0.1:{one}"));
    }

    public async Task DisposeAsync()
    {
        Dev.Signal("TERM");
        await Dev.EndAsync();
        Dev.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [ClientFact("kcat")]
    public async Task Kcat_loses_no_message_while_each_member_is_killed()
    {
        string[] codecs = ["gzip", "lz4", "zstd"];
        foreach (var (member, index) in _members.Select((member, index) => (member, index)))
        {
            var lines = _lines.Chunk(20).ElementAt(index);
            await SendAsync(lines[..10], codecs[index]);
            ChildProcess.Signal("KILL", member);
            await SendAsync(lines[10..], "snappy");
            await Dev.LineAsync(" is back as process ");
        }

        await AssertContentAsync("in");
    }

    [ClientFact("kcat", "/usr/lib/python3/dist-packages/kafka/client_async.py")]
    public Task Kafka_python_copies_a_topic() => CopyAsync("/usr/bin/python3", "kafka_python.py");

    [ClientFact("kcat", "node", $"{Peers}/node_modules/kafkajs/package.json")]
    public Task KafkaJs_copies_a_topic() => CopyAsync("node", "kafkajs.js");

    [ClientFact("kcat", $"{Peers}/conda/bin/node", $"{Peers}/node_modules/@platformatic/kafka/package.json")]
    public Task Platformatic_copies_a_topic() =>
        CopyAsync(Path.Combine(RepositoryRoot.Path, Peers, "conda/bin/node"), "platformatic.js");

    private async Task CopyAsync(string program, string script)
    {
        await SendAsync(_lines, "gzip");
        var path = Path.Combine(RepositoryRoot.Path, "tests/slow/Sampan.Clients.Tests/Kafka", script);
        Assert.Equal("committed 60\n", await RunAsync(program, [path, _brokers, "copy", "60"]));
        await AssertContentAsync("copy");
    }

    private Task<string> SendAsync(string[] lines, string codec) => RunAsync(
        "kcat",
        ["-b", _brokers, "-P", "-t", "in", "-K:", "-H", "from=ann", "-z", codec, "-X", "enable.idempotence=true"],
        string.Join('\n', lines));

    // Sorting by key keeps the order within each key, which is the only order that the queue promises.
    private async Task AssertContentAsync(string topic)
    {
        var read = await RunAsync(
            "kcat", ["-b", _brokers, "-C", "-t", topic, "-e", "-q", "-m", "60", "-f", "%k:%s %h\n"]);
        Assert.Equal(
            _lines.Order(StringComparer.Ordinal).Select(line => $"{line} from=ann"),
            read.TrimEnd().Split('\n').OrderBy(line => line.Split(':')[0], StringComparer.Ordinal));
    }

    private async Task<string> RunAsync(string program, string[] arguments, string input = "")
    {
        var start = new ProcessStartInfo(program, arguments);
        start.Environment["NODE_PATH"] = Path.Combine(RepositoryRoot.Path, Peers, "node_modules");
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(4));
        var (code, output, error) = await Dev.WhileRunningAsync(ChildProcess.RunAsync(start, input, limit.Token));
        Assert.True(code == 0, $"{program} exited with code {code}:\n{output}{error}\n{Dev.Output}");
        return output;
    }
}
