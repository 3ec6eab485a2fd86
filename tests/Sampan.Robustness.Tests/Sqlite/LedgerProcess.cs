using System.Diagnostics;
using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using Sampan.TestSupport;
using Sampan.TestSupport.Processes;

namespace Sampan.Robustness.Tests.Sqlite;

/// <summary>One instance of the sample ReplicatedSqlite, with a heap of 128 MiB.</summary>
internal sealed class LedgerProcess(ulong store, string dataPath) : IDisposable
{
    private static readonly string _built = $"{RepositoryRoot.Path}/tests/slow/Ledger/bin/Release/net11.0";

    private readonly int[] _ports = Ports.Take(3);
    private ChildProcess? _process;
    private string _folder = _built;

    public string Url => $"http://127.0.0.1:{_ports[0]}";

    public string GrpcAddress => $"127.0.0.1:{_ports[1]}";

    public string Listing => $"--Sampan:Stores:{store}=127.0.0.1:{_ports[2]}";

    public ulong Store => store;

    public string DataPath => dataPath;

    public string Database => $"{dataPath}/states/1/state/ledger.db";

    /// <summary>What all earlier processes of this instance have logged.</summary>
    public string Log { get; private set; } = string.Empty;

    public ChildProcess Process => _process ?? throw new InvalidOperationException($"store {store} does not run");

    /// <summary>Makes a copy of the application that differs as another build does, and returns its folder.</summary>
    public static string Rebuild(string folder)
    {
        Directory.CreateDirectory(folder);
        foreach (var file in Directory.GetFiles(_built, "*", SearchOption.AllDirectories))
        {
            var copy = Path.Combine(folder, Path.GetRelativePath(_built, file));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            File.Copy(file, copy);
        }

        var bytes = File.ReadAllBytes($"{folder}/Ledger.dll");
        using var image = new PEReader([.. bytes]);
        var metadata = image.GetMetadataReader();
        bytes[bytes.AsSpan().IndexOf(metadata.GetGuid(metadata.GetModuleDefinition().Mvid).ToByteArray())]++;
        File.WriteAllBytes($"{folder}/Ledger.dll", bytes);
        return folder;
    }

    public void Deploy(string folder) => _folder = folder;

    public void Start(IEnumerable<string> settings) => _process = new ChildProcess(new ProcessStartInfo(
        $"{_folder}/Ledger",
        [
            $"--Sampan:Store={store}", $"--Sampan:DataPath={dataPath}", .. settings,
            $"--Kestrel:Endpoints:Web:Url={Url}", $"--Kestrel:Endpoints:Groups:Url=http://{GrpcAddress}",
            "--Kestrel:Endpoints:Groups:Protocols=Http2", "--Logging:LogLevel:Microsoft=Warning",
        ])
    {
        WorkingDirectory = _folder,
        Environment = { ["DOTNET_GCHeapHardLimit"] = "0x8000000" },
    });

    public async Task StopAsync()
    {
        Process.Signal("TERM");
        Assert.True(await Process.EndAsync() == 0, Process.Output);
        Dispose();
    }

    /// <summary>Kills the process.</summary>
    public void Dispose()
    {
        _process?.Dispose();
        Log += _process?.Output;
        _process = null;
    }
}
