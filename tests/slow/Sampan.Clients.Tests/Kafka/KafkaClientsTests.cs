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
    private const string Peers = KafkaClients.Peers;

    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-kafka").FullName;
    private readonly List<int> _members = [];
    private ChildProcess? _dev;
    private string _brokers = string.Empty;

    private ChildProcess Dev => _dev ?? throw new InvalidOperationException("The cluster has not started.");

    private KafkaClients Clients => new(_brokers);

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
            var lines = KafkaClients.Lines.Chunk(20).ElementAt(index);
            await Dev.WhileRunningAsync(Clients.SendAsync(lines[..10], codecs[index]));
            ChildProcess.Signal("KILL", member);
            await Dev.WhileRunningAsync(Clients.SendAsync(lines[10..], "snappy"));
            await Dev.LineAsync(" is back as process ");
        }

        await Dev.WhileRunningAsync(Clients.AssertContentAsync("in", KafkaClients.Lines));
    }

    [ClientFact("kcat", "/usr/lib/python3/dist-packages/kafka/client_async.py")]
    public Task Kafka_python_copies_a_topic() => CopyAsync("kafka_python.py");

    [ClientFact("kcat", "node", $"{Peers}/node_modules/kafkajs/package.json")]
    public Task KafkaJs_copies_a_topic() => CopyAsync("kafkajs.js");

    [ClientFact("kcat", $"{Peers}/conda/bin/node", $"{Peers}/node_modules/@platformatic/kafka/package.json")]
    public Task Platformatic_copies_a_topic() => CopyAsync("platformatic.js");

    private async Task CopyAsync(string script)
    {
        await Dev.WhileRunningAsync(Clients.SendAsync(KafkaClients.Lines, "gzip"));
        await Dev.WhileRunningAsync(Clients.CopyAsync(script, KafkaClients.Lines));
    }
}
