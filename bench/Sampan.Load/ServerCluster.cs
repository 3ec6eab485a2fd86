using System.Diagnostics;
using System.Globalization;

namespace Sampan.Load;

/// <summary>A cluster of Sampan or etcd. Each member is a process on this machine and has its own data.</summary>
internal sealed class ServerCluster : IDisposable
{
    private const int MembersMax = 3;
    private const int PeerPorts = 100;

    private readonly List<Process> _processes = [];
    private readonly string _dataPath;
    private readonly bool _isEtcd;
    private readonly string _program;
    private readonly int _members;

    private ServerCluster(bool isEtcd, string program, string dataPath, int members)
    {
        _isEtcd = isEtcd;
        _program = program;
        _dataPath = dataPath;
        _members = members;
    }

    /// <summary>The client endpoints of three members.</summary>
    public static IReadOnlyList<Uri> Endpoints { get; } =
        [.. Enumerable.Range(0, MembersMax).Select(member => new Uri(Url(Programs.FirstPort + member)))];

    /// <summary>The port of the first member.</summary>
    public int FirstPort { get; private init; }

    /// <summary>The CPU time that all members have used, in seconds.</summary>
    public double CpuSeconds
    {
        get
        {
            _processes.ForEach(process => process.Refresh());
            return _processes.Sum(process => process.TotalProcessorTime.TotalSeconds);
        }
    }

    /// <summary>The process of the first member.</summary>
    public int FirstProcessId => _processes[0].Id;

    /// <summary>The memory of all members.</summary>
    public long MemoryBytes
    {
        get
        {
            _processes.ForEach(process => process.Refresh());
            return _processes.Sum(process => process.WorkingSet64);
        }
    }

    /// <summary>Starts members with empty data directories. An offset of the ports allows a second cluster.</summary>
    public static ServerCluster Start(bool isEtcd, string program, string dataPath, int members, int offset = 0)
    {
        var cluster = new ServerCluster(isEtcd, program, dataPath, members) { FirstPort = Programs.FirstPort + offset };
        Directory.CreateDirectory(dataPath);
        cluster.Start();
        return cluster;
    }

    /// <summary>Kills all members and starts them again with their data.</summary>
    public void Restart()
    {
        End();
        Start();
    }

    private void Start()
    {
        string[] peers = [.. Enumerable.Range(FirstPort + PeerPorts, _members).Select(Url)];
        for (var member = 0; member < _members; member++)
        {
            _processes.Add(ServerProcess.Start(_program, _isEtcd, _dataPath, member, Url(FirstPort + member), peers));
        }
    }

    /// <summary>Throws if a member has ended by itself.</summary>
    public void RequireRunning()
    {
        if (_processes.FindIndex(process => process.HasExited) is >= 0 and var member)
        {
            throw new InvalidOperationException(
                $"member {member} of {_program} ended with exit code {_processes[member].ExitCode}");
        }
    }

    /// <summary>Stops all members and deletes their data.</summary>
    public void Dispose()
    {
        End();
        Directory.Delete(_dataPath, recursive: true);
    }

    private void End()
    {
        foreach (var process in _processes)
        {
            if (!process.HasExited)
            {
                process.Kill();
            }

            process.WaitForExit();
            process.Dispose();
        }

        _processes.Clear();
    }

    private static string Url(int port) => $"http://127.0.0.1:{port.ToString(CultureInfo.InvariantCulture)}";
}
