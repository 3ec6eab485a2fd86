using System.Diagnostics;
using Sampan.TestSupport;
using Sampan.TestSupport.Processes;

namespace Sampan.Clients.Tests.Kafka;

/// <summary>Runs four separate implementations of Kafka's protocol against a cluster.</summary>
internal sealed class KafkaClients(string brokers)
{
    public const string Peers = "artifacts/peers";

    public static string[] Lines { get; } = [.. Enumerable.Range(0, 60).Select(one => $"key{one % 7}:välue {one:D2}")];

    /// <summary>The clients that have a script.</summary>
    public static string[] Scripts { get; } = ["kafka_python.py", "kafkajs.js", "platformatic.js"];

    /// <summary>Lets a script copy these lines from the topic <c>in</c>. Its group must then have no lag.</summary>
    public async Task CopyAsync(string script, string[] lines)
    {
        var program = script switch
        {
            "kafka_python.py" => "/usr/bin/python3",
            "kafkajs.js" => "node",
            _ => Path.Combine(RepositoryRoot.Path, Peers, "conda/bin/node"),
        };
        var path = Path.Combine(RepositoryRoot.Path, "tests/slow/Sampan.Clients.Tests/Kafka", script);
        var ends = await RunAsync("kcat", ["-b", brokers, "-Q", "-t", "in:0:-1", "-t", "in:1:-1", "-t", "in:2:-1"]);
        var sum = ends.TrimEnd().Split('\n').Sum(line => long.Parse(line.Split(' ')[^1], provider: null));
        Assert.Equal($"committed {sum}\n", await RunAsync(program, [path, brokers, "copy", $"{lines.Length}"]));
        await AssertContentAsync("copy", lines);
    }

    public Task SendAsync(string[] lines, string codec) => RunAsync(
        "kcat",
        ["-b", brokers, "-P", "-t", "in", "-K:", "-H", "from=ann", "-z", codec, "-X", "enable.idempotence=true"],
        string.Join('\n', lines));

    // Sorting by key keeps the order within each key, which is the only order that the queue promises.
    public async Task AssertContentAsync(string topic, string[] lines)
    {
        var read = await RunAsync(
            "kcat", ["-b", brokers, "-C", "-t", topic, "-e", "-q", "-m", "60", "-f", "%k:%s %h\n"]);
        Assert.Equal(
            lines.Order(StringComparer.Ordinal).Select(line => $"{line} from=ann"),
            read.TrimEnd().Split('\n').OrderBy(line => line.Split(':')[0], StringComparer.Ordinal));
    }

    private static async Task<string> RunAsync(string program, string[] arguments, string input = "")
    {
        var start = new ProcessStartInfo(program, arguments);
        start.Environment["NODE_PATH"] = Path.Combine(RepositoryRoot.Path, Peers, "node_modules");
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(4));
        var (code, output, error) = await ChildProcess.RunAsync(start, input, limit.Token);
        Assert.True(code == 0, $"{program} exited with code {code}:\n{output}{error}");
        return output;
    }
}
