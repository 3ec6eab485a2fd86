using Google.Protobuf;
using Sampan.Base;
using Sampan.Etcd.Machine;
using Sampan.Etcd.Machine.Backup;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Protocol.Etcd;
using Sampan.Simulation.Tests.Scenarios;
using Sampan.Storage.Identity;
using Sampan.Storage.Recovery;
using Sampan.Testing.Files;

namespace Sampan.Simulation.Tests.LostMajority;

/// <summary>
/// Loses a cluster again and again. Each time, it restores any earlier backup, or recovers a copy of any earlier disk,
/// while the power fails. The fencing tokens must rise: etcd's revisions with even seeds, and otherwise terms.
/// </summary>
internal sealed class RestoreSimulation
{
    private const int Rounds = 6;

    private readonly Prng _prng;
    private readonly ScenarioCluster _cluster;
    private readonly bool _isEtcd;
    private readonly List<Func<FirstGroup>> _backups = [];
    private readonly List<(ScenarioStore Store, SimulatedFileSystem Files)> _disks = [];

    // The highest token so far, and the highest one of the lost clusters.
    private ulong _highest;
    private ulong _lost;

    public RestoreSimulation(ulong seed)
    {
        (_prng, _isEtcd) = (new Prng(seed), seed % 2 == 0);
        _cluster = new ScenarioCluster(_prng.Fork(), count: 3);
        foreach (var store in _isEtcd ? _cluster.Stores : [])
        {
            store.Machines = new EtcdMachineFactory(new() { ClusterId = 1, MemberId = store.Id.Value });
        }
    }

    // The wall clock of simulated processes.
    private long NowTicks => new DateTime(2000, 1, 1, 0, 0, 0, DateTimeKind.Utc).Ticks + _cluster.Timeline.Now.Ticks;

    public void Run()
    {
        Work(_cluster.Stores);
        for (var round = 0; round < Rounds; round++)
        {
            Array.ForEach(_cluster.Stores, store => store.LosePower());
            Wait();
            _lost = _highest;
            Work(_prng.Chance(1, 2) ? Restore() : [Recover()]);
        }
    }

    private void Wait() =>
        _cluster.Timeline.RunUntil(_cluster.Timeline.Now.After(TimeSpan.FromSeconds(1 + _prng.NextBelow(3))));

    private void Work(ScenarioStore[] stores)
    {
        Array.ForEach(stores, store => store.Start(_cluster.Initial));
        if (_isEtcd)
        {
            var member = new Protocol.Etcd.Member { ID = 1, PeerURLs = { "http://a" } };
            var command = EtcdCodec.Encode(EtcdCommandKind.PublishMember, member.ToByteArray());
            Ask(stores[0], group => group.ProposeAsync(command, CancellationToken.None));
        }

        foreach (var store in stores)
        {
            Write(store);
            Save(store);
            store.LosePower();
            if (stores.Length > 1)
            {
                _disks.Add((store, store.Files.Clone()));
            }

            store.Start(_cluster.Initial);
            Write(store);
        }
    }

    private void Write(ScenarioStore store)
    {
        var put = new PutRequest { Key = ByteString.CopyFromUtf8("lock") };
        var command = _isEtcd ? EtcdCodec.Encode(EtcdCommandKind.Put, put.ToByteArray()) : HistoryMachine.Encode(1);
        for (var left = 1 + _prng.NextBelow(20); left > 0; left--)
        {
            var applied = Ask(store, group => group.ProposeAsync(command, CancellationToken.None));
            var token = _isEtcd
                ? (ulong)PutResponse.Parser.ParseFrom(applied.Result.Span[1..]).Header.Revision
                : applied.Position.Term;
            Assert.True(token > _lost, $"the token {token} is not above {_lost}, which a lost cluster has issued");
            Assert.True(token >= _highest, $"store {store.Id} issues the token {token} after {_highest}");
            _highest = token;
        }
    }

    private void Save(ScenarioStore store)
    {
        var query = EtcdCodec.Encode(EtcdQueryKind.Backup, []);
        var read = Ask(store, group => group.ReadAsync(query, ReadConsistency.Linearizable, CancellationToken.None));
        var (id, members) = (ScenarioStore.GroupId, _cluster.Initial);
        using var backup = read.View as EtcdBackup;
        if (backup is null)
        {
            var state = store.Machine.BeginSnapshot();
            _backups.Add(() =>
                new() { Group = id, Members = members, State = state, Last = read.Applied, RestoredTicks = NowTicks });
            return;
        }

        backup.Measure();
        var file = new SavedFile([.. backup.Write().SelectMany(part => part.ToArray())]);
        _backups.Add(() =>
        {
            var state = RestoredState.Read(file);
            state.RaiseRevisionAtStart();
            return new() { Group = id, Members = members, State = state.BeginSnapshot() };
        });
    }

    private ScenarioStore[] Restore()
    {
        var backup = _backups[_prng.NextBelow(_backups.Count)];
        foreach (var store in _cluster.Stores)
        {
            Wait();
            var identity = new StoreIdentity { ClusterId = 1, Store = store.Id, Incarnation = new(1, _prng.Next()) };
            store.LoseDisk(Finish(new SimulatedFileSystem(_prng.Fork()), files =>
            {
                if (!files.FileExists($"{ScenarioStore.DataPath}/{StoreDirectory.IdentityName}"))
                {
                    new FirstState(files, ScenarioStore.DataPath)
                    {
                        Identity = identity,
                        Origin = new byte[1],
                        SegmentBytes = 128 * 1024,
                    }.Write([backup()]);
                }
            }));
        }

        return _cluster.Stores;
    }

    private ScenarioStore Recover()
    {
        var (store, disk) = _disks[_prng.NextBelow(_disks.Count)];
        store.LoseDisk(Finish(disk.Clone(), files => Assert.Empty(new MajorityRecovery(files, ScenarioStore.DataPath)
        {
            TermTimeTicks = _ => NowTicks,
            Rewrite = _ => (snapshot, commands) =>
            {
                var state = RestoredState.Replay(snapshot, commands);
                state?.RaiseRevisionTo(NowTicks);
                return state?.BeginSnapshot();
            },
        }.Run().Refusals)));
        return store;
    }

    // After a power failure, the operator only runs the same command again.
    private SimulatedFileSystem Finish(SimulatedFileSystem files, Action<SimulatedFileSystem> command)
    {
        while (true)
        {
            files.CrashAt(files.CallCount + 1 + _prng.NextBelow(400), (CrashPoint)_prng.NextBelow(3));
            try
            {
                command(files);
                return files.Crash(_prng.Fork());
            }
            catch (SimulatedCrashException)
            {
                files = files.Crash(_prng.Fork());
            }
        }
    }

    private T Ask<T>(ScenarioStore store, Func<IRaftGroup, ValueTask<T>> request)
    {
        var answers = new List<T>();
        for (var attempt = 0; answers.Count == 0; attempt++)
        {
            Assert.True(attempt < 1000, $"store {store.Id} does not answer: {_cluster.Describe()}");
            _cluster.RunFor(TimeSpan.FromMilliseconds(attempt == 0 ? 0 : 20));
            var asking = store.Group is { } group ? AskAsync(group) : Task.CompletedTask;
            _cluster.RunUntil(() => asking.IsCompleted, "a request ends");
        }

        return answers[0];

        async Task AskAsync(IRaftGroup group) => answers.Add(await request(group).ConfigureAwait(false));
    }

    private sealed class SavedFile(byte[] bytes) : IBackupSource
    {
        public long LengthBytes => bytes.Length;

        public int Read(long offsetBytes, Span<byte> into)
        {
            var count = (int)Math.Min(bytes.Length - offsetBytes, into.Length);
            bytes.AsSpan((int)offsetBytes, count).CopyTo(into);
            return count;
        }
    }
}
