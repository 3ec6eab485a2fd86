using System.Collections.Concurrent;
using System.Net;
using Sampan.Base;
using Sampan.Io;
using Sampan.Model;
using Sampan.MultiRaft;
using Sampan.MultiRaft.Abstractions;
using Sampan.Raft.Events;
using Sampan.Transport;

namespace Sampan.Store.Tests.Stress;

/// <summary>
/// A store with the threads, files and sockets of a server, but with very small limits, so that rare code paths are
/// used often. It can be stopped and restarted.
/// </summary>
internal sealed class StressStore : IStateMachineFactory, IStoreEvents, IWorkerAlarm, IPeerEvents, IDisposable
{
    private readonly int _number;
    private readonly int[] _ports;
    private readonly string _path;
    private readonly bool _isSmall;
    private readonly TaskCompletionSource _failure = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConcurrentQueue<string> _said = new();
    private PeerTransport? _transport;
    private BuiltStore? _store;
    private int _life;

    public StressStore(int number, int[] ports, string path, bool isSmall)
    {
        _number = number;
        _ports = ports;
        _path = Path.Combine(path, $"{number}");
        _isSmall = isSmall;
    }

    /// <summary>Completes only if a worker of any process run throws an exception.</summary>
    public Task Failure => _failure.Task;

    /// <summary>Its groups. Those of a stopped store refuse all requests.</summary>
    public IGroupDirectory Groups => _store?.Groups ?? throw new InvalidOperationException("it was never started");

    public void Start()
    {
        var time = new BootTimeProvider();
        _life++;
        _transport = new PeerTransport(
            new PeerTransportOptions
            {
                Store = IdOf(_number),
                Listen = new IPEndPoint(IPAddress.Loopback, _ports[_number]),
                Peers = [.. Others().Select(other => new PeerAddress(IdOf(other), "127.0.0.1", _ports[other]))],
                RedialMin = TimeSpan.FromMilliseconds(1),
                RedialMax = TimeSpan.FromMilliseconds(20),
            },
            time,
            new Prng((ulong)_life),
            this);
        _store = StoreBuilder.Build(new StoreParts
        {
            Options = Options(),
            Threads = StoreThreads.For(processors: _isSmall ? 2 : 16),
            Files = new OsFileSystem(),
            DataPath = _path,
            SegmentBytes = 128 * 1024,
            Transport = _transport,
            Machines = this,
            Runner = new WorkerThreadRunner(
                time,
                // A worker that is only slightly slow already gets its own thread.
                new WorkerThreadOptions
                {
                    SlowCallLimit = TimeSpan.FromMilliseconds(1),
                    StallLimit = TimeSpan.FromMinutes(1),
                },
                this),
            Completions = new ThreadPoolCompletionQueue(),
            Time = time,
            Prng = new Prng((ulong)((_life * 10) + _number)),
            Events = this,
        });
        _store.Start();
    }

    public void Stop()
    {
        _store?.Dispose();
        _transport?.Dispose();
    }

    public void Dispose() => Stop();

    /// <summary>Describes the store for the case that something hangs.</summary>
    public override string ToString()
    {
        var groups = Groups.List().Select(group => $"  {group.Status}");
        return $"store {IdOf(_number)}, life {_life}\n{string.Join('\n', groups.Concat(_said.TakeLast(10)))}";
    }

    public IStateMachine Create(GroupId group) => new JournalMachine();

    public void Delete(GroupId group)
    {
        // The state machine is in memory, so there is nothing to delete.
    }

    public void OnRaftEvent(GroupId group, RaftEvent happened)
    {
    }

    public void OnRemark(string remark) => _said.Enqueue(remark);

    public void WorkerFailed(string worker, Exception cause) =>
        _failure.TrySetException(new InvalidOperationException($"worker {worker} of store {IdOf(_number)}", cause));

    public void WorkerSlow(string worker)
    {
    }

    public void WorkerStalled(string worker) => _said.Enqueue($"worker {worker} hangs");

    public void OnConnected(StoreId store, string address)
    {
    }

    public void OnLost(StoreId store, string reason)
    {
    }

    public void OnRefused(string whom, string reason) => _said.Enqueue($"refused {whom}: {reason}");

    public void OnSuppressed(string origin, long count)
    {
    }

    public void OnIntruder(string address, string reason) =>
        _failure.TrySetException(new InvalidOperationException($"a store was cut off: {reason}"));

    private static StoreId IdOf(int number) => new((ulong)number + 1);

    private IEnumerable<int> Others() => Enumerable.Range(0, _ports.Length).Where(other => other != _number);

    private StoreOptions Options() => new()
    {
        Store = IdOf(_number),
        ClusterId = 7,
        Incarnation = new Incarnation(1, IdOf(_number).Value),
        Boot = new BootId((ulong)((_life * 10) + _number + 1)),
        Peers = [.. Others().Select(IdOf)],
        ElectionTimeout = TimeSpan.FromMilliseconds(500),
        HeartbeatInterval = TimeSpan.FromMilliseconds(50),
        LeaseReads = _isSmall,
        AppendBytesMax = 1024,
        InflightMessagesMax = 4,
        CommandBytesMax = 64,
        RequestsMax = 16,
        PendingProposalsMax = 8,
        ApplyEntriesMax = 16,
        EntryCacheBytesMax = 4096,
        ReadBytesMax = 4096,
        SnapshotEntries = 50,
        SnapshotGrowthPercent = 0,
        CompactionMarginEntries = 10,
    };
}
