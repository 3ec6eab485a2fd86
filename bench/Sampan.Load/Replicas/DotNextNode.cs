using System.Buffers;
using System.Net;
using DotNext.Buffers;
using DotNext.IO;
using DotNext.Net.Cluster.Consensus.Raft;
using DotNext.Net.Cluster.Consensus.Raft.Membership;
using DotNext.Net.Cluster.Consensus.Raft.StateMachine;

namespace Sampan.Load.Replicas;

/// <summary>
/// A member of DotNext.Net.Cluster, embedded in this process. When it answers a write, the leader has synced the entry;
/// the other members sync it when they learn that it is committed.
/// </summary>
internal sealed class DotNextNode : INode
{
    // The log keeps each file open. With the default of one page per file, a fast run exhausts the file descriptors.
    private const int LogFileBytes = 4 << 20;

    private readonly RaftCluster _cluster;
    private readonly WriteAheadLog _log;
    private readonly Map _map;

    private DotNextNode(RaftCluster cluster, WriteAheadLog log, Map map)
    {
        _cluster = cluster;
        _log = log;
        _map = map;
    }

    /// <inheritdoc/>
    public bool IsLeader => !_cluster.LeadershipToken.IsCancellationRequested;

    /// <summary>Starts the member with this number, from 0.</summary>
    public static async Task<INode> StartAsync(int member, int[] ports, string path)
    {
        var configuration = new Members();
        var members = configuration.CreateInitialConfigurationBuilder();
        foreach (var port in ports)
        {
            members.Add(new IPEndPoint(IPAddress.Loopback, port));
        }

        members.Build();
        var settings = new RaftCluster.TcpConfiguration(new IPEndPoint(IPAddress.Loopback, ports[member]))
        {
            ConfigurationStorage = configuration,
            LowerElectionTimeout = 1000,
            UpperElectionTimeout = 1250,
            IsLeaderLeaseEnabled = false,
        };
        var map = new Map(new DirectoryInfo(Path.Combine(path, "state")));
        await map.RestoreAsync(CancellationToken.None);
        var files = new WriteAheadLog.Options { Location = Path.Combine(path, "log"), ChunkSize = LogFileBytes };
        var log = new WriteAheadLog(files, map);
        var cluster = new RaftCluster(settings) { AuditTrail = log };
        await cluster.StartAsync(CancellationToken.None);
        return new DotNextNode(cluster, log, map);
    }

    /// <inheritdoc/>
    public async ValueTask WriteAsync(ReadOnlyMemory<byte> pair) =>
        await _cluster.ReplicateAsync(pair, context: null, CancellationToken.None);

    /// <inheritdoc/>
    public async ValueTask ReadAsync(ReadOnlyMemory<byte> key)
    {
        await _cluster.ApplyReadBarrierAsync(CancellationToken.None);
        _map.Get(key.Span);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _cluster.StopAsync(CancellationToken.None);
        _cluster.Dispose();
        await _log.DisposeAsync();
        await _map.DisposeAsync();
    }

    /// <summary>The members, which are ports of this machine.</summary>
    private sealed class Members : InMemoryClusterConfigurationStorage<EndPoint>
    {
        protected override void Encode(EndPoint address, ref BufferWriterSlim<byte> output) =>
            output.Write(BitConverter.GetBytes(((IPEndPoint)address).Port));

        protected override EndPoint Decode(ref SequenceReader reader)
        {
            var port = new byte[sizeof(int)];
            reader.Read(port);
            return new IPEndPoint(IPAddress.Loopback, BitConverter.ToInt32(port));
        }
    }

    private sealed class Map(DirectoryInfo location) : SimpleStateMachine(location)
    {
        private readonly Lock _gate = new();
        private readonly PairMap _pairs = new();

        public ReadOnlyMemory<byte> Get(ReadOnlySpan<byte> key)
        {
            lock (_gate)
            {
                return _pairs.Get(key);
            }
        }

        protected override ValueTask<bool> ApplyAsync(LogEntry entry, CancellationToken token)
        {
            if (entry.TryGetPayload(out var payload) && payload.Length > 0)
            {
                lock (_gate)
                {
                    _pairs.Set(payload.IsSingleSegment ? payload.FirstSpan : BuffersExtensions.ToArray(payload));
                }
            }

            return new(false);
        }

        protected override ValueTask PersistAsync(IAsyncBinaryWriter writer, CancellationToken token) =>
            throw new NotSupportedException();

        protected override ValueTask RestoreAsync(FileInfo snapshotFile, CancellationToken token) =>
            throw new NotSupportedException();
    }
}
