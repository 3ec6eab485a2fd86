using System.Diagnostics;

namespace Sampan.TestSupport.Processes;

/// <summary>
/// A cluster of one member for the tests of Kafka clients. Halfway through such a test, it gives their topics a
/// <see cref="TopicHistory"/>. It needs kcat.
/// </summary>
public sealed class AgingMember : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-aging-").FullName;
    private readonly string[] _addresses = [.. Ports.Take(3).Select(port => $"127.0.0.1:{port}")];
    private ChildProcess? _server;

    /// <summary>The cases of each test.</summary>
    public static TheoryData<TopicHistory> Histories => [.. Enum.GetValues<TopicHistory>()];

    /// <summary>The address for Kafka clients. A restore keeps it.</summary>
    public string KafkaAddress => _addresses[2];

    /// <summary>Further flags of the member and of its restore.</summary>
    public string[] Flags { get; init; } = [];

    private string BackupPath => Path.Combine(_folder, "backup");

    private string PeerUrl => $"http://{_addresses[1]}";

    /// <summary>Starts the member, and waits until it is ready.</summary>
    public async Task StartAsync(string dataName = "first")
    {
        string[] arguments =
        [
            "server", "--data-dir", Path.Combine(_folder, dataName), "--listen-client-urls", $"http://{_addresses[0]}",
            "--listen-peer-urls", PeerUrl, "--initial-advertise-peer-urls", PeerUrl,
            "--listen-kafka-address", KafkaAddress, .. Flags,
        ];
        _server = new ChildProcess(TestedProgram.Path, arguments);
        await _server.WhileRunningAsync(Poll.UntilAsync(async () => (await ChildProcess.RunAsync(
            new ProcessStartInfo(TestedProgram.Path, ["topics", "--endpoints", _addresses[0]]))).Code == 0));
    }

    /// <summary>Lets something happen to topics that exist.</summary>
    public async Task PassAsync(TopicHistory history, params string[] topics)
    {
        if (history == TopicHistory.Restored)
        {
            await SaveAsync();
            await RestoreAsync();
            return;
        }

        foreach (var topic in topics)
        {
            await (history == TopicHistory.Recreated ? RecreateAsync(topic) : CompactAsync(topic));
        }
    }

    /// <summary>Saves a backup with all messages.</summary>
    public Task SaveAsync() => RunAsync("backup", "save", "--messages", BackupPath);

    /// <summary>Kills the member, and starts one that is restored from that backup.</summary>
    public async Task RestoreAsync()
    {
        var name = Path.GetRandomFileName();
        string[] arguments =
        [
            "backup", "restore", BackupPath, "--data-dir", Path.Combine(_folder, name),
            "--initial-advertise-peer-urls", PeerUrl, .. Flags,
        ];
        _server?.Dispose();
        await ChildProcess.OutputOfAsync(TestedProgram.Path, arguments);
        await StartAsync(name);
    }

    /// <summary>Runs a command of <c>sampan</c> against the member, and returns its output.</summary>
    public Task<string> RunAsync(params string[] arguments) =>
        ChildProcess.OutputOfAsync(TestedProgram.Path, [.. arguments, "--endpoints", _addresses[0]]);

    /// <summary>Returns a line for each message of a topic, in a format of kcat.</summary>
    public async Task<string[]> ReadAsync(string topic, string format) =>
        (await ChildProcess.OutputOfAsync("kcat", "-b", KafkaAddress, "-Ceq", "-t", topic, "-f", $"{format}\n"))
            .Split('\n', StringSplitOptions.RemoveEmptyEntries);

    /// <inheritdoc/>
    public void Dispose()
    {
        _server?.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private async Task RecreateAsync(string topic)
    {
        using var consumer = new ChildProcess("kcat", "-b", KafkaAddress, "-G", $"{topic}-user", topic);
        var partitions = (await consumer.LineAsync("assigned: ")).Count(letter => letter == '[');
        await RunAsync("topics", "delete", topic);
        await RunAsync("topics", "create", topic, "--partitions", $"{partitions}");
    }

    private async Task CompactAsync(string topic)
    {
        await RunAsync("topics", "set", topic, "cleanup.policy=compact", "max.compaction.lag.ms=1");
        await Poll.UntilAsync(
            () => ReadAsync(topic, "%p %k"), keys => keys.Distinct(StringComparer.Ordinal).Count() == keys.Length);
        await RunAsync("topics", "set", topic, "max.compaction.lag.ms=");
    }
}
