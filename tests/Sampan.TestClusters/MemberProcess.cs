using System.Diagnostics;
using System.Globalization;
using Sampan.TestSupport;
using Sampan.TestSupport.Processes;

namespace Sampan.TestClusters;

/// <summary>A <c>sampan server</c> on the loopback interface, which can be killed, paused and restarted.</summary>
public sealed class MemberProcess : IDisposable
{
    private readonly string[] _flags;
    private ChildProcess? _process;
    private string _earlierOutput = string.Empty;
    private volatile bool _isEndExpected;

    /// <summary>Creates a member that is not started yet.</summary>
    public MemberProcess(
        string name, string dataPath, (int Client, int Peer) ports, string initialCluster, string? peerUrl = null)
    {
        Name = name;
        DataPath = dataPath;
        Endpoint = new Uri(Url(ports.Client));
        PeerUrl = peerUrl ?? Url(ports.Peer);
        _flags =
        [
            "--name", name,
            "--data-dir", dataPath,
            "--listen-client-urls", Url(ports.Client),
            "--listen-peer-urls", Url(ports.Peer),
            "--initial-advertise-peer-urls", PeerUrl,
            "--initial-cluster", initialCluster,
            "--heartbeat-interval", "50",
            "--election-timeout", "500",
            "--snapshot-count", "1000",
            "--snapshot-growth", "0",
        ];
    }

    /// <summary>The program and the arguments before its flags. The next start uses it.</summary>
    public required IReadOnlyList<string> Program { get; set; }

    /// <summary>Flags that are added to the usual ones, or replace them. The next start uses them.</summary>
    public IReadOnlyList<string> MoreFlags { get; set; } = [];

    /// <summary>A free address for Kafka clients. The member uses it only if a flag says so.</summary>
    public string KafkaAddress { get; } = new Uri(Url(Ports.Take(1)[0])).Authority;

    /// <summary>The name of the member.</summary>
    public string Name { get; }

    /// <summary>The data directory.</summary>
    public string DataPath { get; }

    /// <summary>The directory of the snapshots.</summary>
    public string SnapshotPath => Path.Combine(DataPath, "snapshots");

    /// <summary>The client endpoint.</summary>
    public Uri Endpoint { get; }

    /// <summary>The URL at which the other members reach it.</summary>
    public string PeerUrl { get; }

    /// <summary>Whether it runs.</summary>
    public bool IsRunning => _process is { IsRunning: true };

    /// <summary>The output of all process runs up to the moment when it is enumerated.</summary>
    public IEnumerable<string> Said
    {
        get
        {
            foreach (var line in (_earlierOutput + _process?.Output).Split('\n', StringSplitOptions.RemoveEmptyEntries))
            {
                yield return $"{Name}: {line}";
            }
        }
    }

    private ChildProcess Started => _process ?? throw new InvalidOperationException($"{Name} was not started");

    /// <summary>Returns the URL of a port on the loopback interface.</summary>
    public static string Url(int port) => $"http://127.0.0.1:{port.ToString(CultureInfo.InvariantCulture)}";

    /// <summary>Starts or restarts the process.</summary>
    public void Start()
    {
        var flags = MoreFlags.Concat(_flags).Chunk(2).DistinctBy(pair => pair[0], StringComparer.Ordinal);
        _earlierOutput += _process?.Output;
        _process = new ChildProcess(StartOf(Program[0], [.. Program.Skip(1), .. flags.SelectMany(pair => pair)]));
        _isEndExpected = false;
    }

    /// <summary>Runs a command of <c>sampan</c>. Returns its exit code and its output.</summary>
    public static async Task<(int Code, string Said)> RunAsync(params string[] arguments)
    {
        var (code, output, error) = await ChildProcess.RunAsync(StartOf(TestedProgram.Path, arguments));
        return (code, output + error);
    }

    /// <summary>Whether the member has created the database of its regions.</summary>
    public bool HasRocksDb() => Directory.Exists(Path.Combine(DataPath, "regions"));

    /// <summary>Replaces the data of the stopped member by that of a snapshot, for a new cluster.</summary>
    public async Task RestoreAsync(string snapshotPath, string command = "snapshot")
    {
        Directory.Delete(DataPath, recursive: true);
        string[] settings = ["--name", "--data-dir", "--initial-cluster", "--initial-advertise-peer-urls"];
        var (code, said) = await RunAsync(
        [
            command, "restore", snapshotPath, "--initial-cluster-token=sampan-cluster",
            .. _flags.Chunk(2).Where(pair => settings.Contains(pair[0])).SelectMany(pair => pair),
        ]);
        Assert.True(code == 0, said);
    }

    /// <summary>Starts or stops the store in a <c>SmallMember</c>.</summary>
    public void Press() => _process?.Input.WriteLine();

    /// <summary>Kills the process. Unlike a power failure, this keeps the page cache.</summary>
    public void Kill()
    {
        _isEndExpected |= IsRunning;
        _process?.Kill();
    }

    /// <summary>Whether the process has exited although the test has neither killed nor stopped it.</summary>
    public bool HasCrashed => !_isEndExpected && ExitCode is not null;

    /// <summary>The ID of the process; 0 if it was never started.</summary>
    public int ProcessId => _process?.Id ?? 0;

    /// <summary>The exit code; null while it runs.</summary>
    public int? ExitCode => _process?.ExitCode;

    /// <summary>
    /// Starts the process, and kills it as soon as it begins to receive a snapshot at or above an index. Returns false
    /// if the snapshot was already complete.
    /// </summary>
    public async Task<bool> StartAndKillInInstallAsync(ulong fromIndex)
    {
        var begun = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        using var watcher = new FileSystemWatcher(SnapshotPath) { IncludeSubdirectories = true };
        watcher.Created += (_, created) =>
        {
            // "<index>.tmp", or "<index>.<n>.tmp" for another snapshot at the same index.
            var parts = Path.GetFileName(created.FullPath).Split('.');
            if (parts is [var index, .., "tmp"]
                && ulong.TryParse(index, CultureInfo.InvariantCulture, out var found)
                && found >= fromIndex
                && begun.TrySetResult(created.FullPath))
            {
                Kill();
            }
        };
        watcher.EnableRaisingEvents = true;
        Start();
        var path = await begun.Task.WaitAsync(TimeSpan.FromSeconds(60), MemberCluster.Time);
        Kill();
        return Directory.Exists(path);
    }

    /// <summary>Waits for a task, but fails if the process ends before it.</summary>
    public Task WhileRunningAsync(Task task) => Started.WhileRunningAsync(task);

    /// <summary>Asks the process to stop, as an administrator does.</summary>
    public void Terminate()
    {
        _isEndExpected = true;
        Started.Signal("TERM");
    }

    /// <summary>Pauses the process.</summary>
    public void Freeze() => Started.Signal("STOP");

    /// <summary>Continues the process.</summary>
    public void Thaw() => Started.Signal("CONT");

    /// <inheritdoc/>
    public void Dispose() => _process?.Dispose();

    /// <summary>Leaves out the environment variables of the tests, which the server would take as settings.</summary>
    public static ProcessStartInfo StartOf(string program, string[] arguments)
    {
        var start = new ProcessStartInfo(program, arguments);
        foreach (var name in start.Environment.Keys.Where(
            name => name.StartsWith("SAMPAN_", StringComparison.Ordinal)).ToList())
        {
            start.Environment.Remove(name);
        }

        return start;
    }
}
