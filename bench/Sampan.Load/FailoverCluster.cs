using System.Diagnostics;

namespace Sampan.Load;

/// <summary>Three members of Sampan or etcd on free ports of this machine, each of which can be killed alone.</summary>
internal sealed class FailoverCluster : IDisposable
{
    private const int Members = 3;

    private readonly Process?[] _processes = new Process?[Members];
    private readonly string _dataPath = Directory.CreateTempSubdirectory("sampan-failover-").FullName;
    private readonly Uri[] _peers;
    private readonly string _program;
    private readonly bool _isEtcd;
    private readonly string[] _flags;

    private FailoverCluster(string program, bool isEtcd, string[] flags)
    {
        _flags = flags;
        _program = program;
        _isEtcd = isEtcd;
        var addresses = FreePorts.Take(Members * 2)
            .Select(port => new UriBuilder(Uri.UriSchemeHttp, "127.0.0.1", port).Uri).ToArray();
        Endpoints = addresses[..Members];
        _peers = addresses[Members..];
    }

    /// <summary>The client endpoint of each member.</summary>
    public IReadOnlyList<Uri> Endpoints { get; }

    /// <summary>The processes of the members.</summary>
    public IEnumerable<Process> Processes => _processes.OfType<Process>();

    /// <summary>Starts a cluster without data. Each member gets these additional flags.</summary>
    public static FailoverCluster Start(string program, bool isEtcd, params string[] flags)
    {
        var cluster = new FailoverCluster(program, isEtcd, flags);
        for (var member = 0; member < Members; member++)
        {
            cluster.Start(member);
        }

        return cluster;
    }

    /// <summary>Starts a member, for the first time or with its data.</summary>
    public void Start(int member)
    {
        Reap(member);
        var start = ServerProcess.Describe(
            _program, _isEtcd, _dataPath, member, TextOf(Endpoints[member]), [.. _peers.Select(TextOf)]);
        Array.ForEach(_flags, start.ArgumentList.Add);
        _processes[member] = ServerProcess.Start(start);
    }

    /// <summary>Kills a member and does not wait for its end.</summary>
    public void Kill(int member) => _processes[member]?.Kill();

    /// <summary>Kills all members and deletes their data.</summary>
    public void Dispose()
    {
        for (var member = 0; member < Members; member++)
        {
            Kill(member);
            Reap(member);
        }

        Directory.Delete(_dataPath, recursive: true);
    }

    private void Reap(int member)
    {
        _processes[member]?.WaitForExit();
        _processes[member]?.Dispose();
        _processes[member] = null;
    }

    private static string TextOf(Uri address) => address.GetLeftPart(UriPartial.Authority);
}
