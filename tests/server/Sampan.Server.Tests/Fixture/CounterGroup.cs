using System.Buffers.Binary;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Sampan.Etcd.Machine;
using Sampan.Grpc;
using Sampan.Io;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Protocol.Etcd;
using Sampan.TestClusters;

namespace Sampan.Server.Tests.Fixture;

/// <summary>A hosted group of one store. Its state is a sum, to which its service adds numbers.</summary>
internal sealed class CounterGroup
{
    private static readonly GroupId _id = new(3);

    // A request waits until the group exists and has a leader, also on a busy machine.
    private static readonly TimeSpan _requestTimeout = TimeSpan.FromHours(1);

    private readonly TaskCompletionSource _leads = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private IGroupDirectory? _groups;

    public CounterGroup(bool isOnDemand = false, bool copiesMembers = true) => Hosted = new HostedGroup
    {
        Id = _id,
        IsOnDemand = isOnDemand,
        CopiesMembers = copiesMembers,
        Machines = new CounterMachines(),
        BuildServices = groups =>
        {
            _groups = groups;
            var client = new GroupClient(_id, groups, _requestTimeout, new BootTimeProvider());
            return
            [
                new GrpcServiceBuilder(Descriptor(), GrpcServiceBuilder.Anyone).RawUnary(
                    "Add",
                    async (number, call) => (await client.ProposeAsync(number, call.Cancellation)).Result).Build(),
            ];
        },
        LeaderJob = async (_, ended) =>
        {
            _leads.TrySetResult();
            await new TaskCompletionSource().Task.WaitAsync(ended)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _ended.TrySetResult();
        },
    };

    public HostedGroup Hosted { get; }

    /// <summary>Completes when the job has begun.</summary>
    public Task Leads => _leads.Task;

    /// <summary>Completes when the job has ended.</summary>
    public Task Ended => _ended.Task;

    /// <summary>Asks for the group, as a service does before it uses a group on demand.</summary>
    public static Task EnsureAsync(TestStore store) =>
        store.Server.Host.EnsureGroupAsync(_id, CancellationToken.None);

    /// <summary>The replica of the store; null if there is none.</summary>
    public IRaftGroup? Replica => _groups?.TryGet(_id, out var group) == true ? group : null;

    /// <summary>Adds a number through a store, and returns the sum.</summary>
    public static async Task<long> AddAsync(TestStore store, long number)
    {
        var bytes = new byte[8];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, number);
        var raw = Marshallers.Create(static (byte[] message) => message, static message => message);
        var add = new Method<byte[], byte[]>(MethodType.Unary, "counter.Counter", "Add", raw, raw);
        var sum = await store.Channel.CreateCallInvoker().AsyncUnaryCall(add, host: null, default, bytes);
        return BinaryPrimitives.ReadInt64LittleEndian(sum);
    }

    /// <summary>etcd's group on the same store.</summary>
    public IRaftGroup Etcd => _groups?.TryGet(EtcdGroup.Id, out var group) == true
        ? group
        : throw new InvalidOperationException("the store has no replica of etcd's group");

    /// <summary>Waits until the members are exactly these stores, as the replica knows, which must exist.</summary>
    public async Task UntilMembersAsync(TestStore[] voters, params TestStore[] learners)
    {
        var group = Replica ?? throw new InvalidOperationException("the store has no replica");
        var status = group.Status;
        while (status.Configuration.IsJoint || !Has(status.Configuration.Voters, voters)
            || !Has(status.Configuration.Learners, learners))
        {
            status = await group.WaitForChangeAsync(status, CancellationToken.None);
        }

        bool Has(ReadOnlySpan<ReplicaId> replicas, TestStore[] stores) => replicas.ToArray()
            .Select(replica => status.Configuration.TryGetMember(replica, out var member) ? member.Store.Value : 0)
            .ToHashSet().SetEquals(stores.Select(store => store.Options.Self.Id));
    }

    /// <summary>Makes the store the leader of the group.</summary>
    public async Task LeadAsync()
    {
        if (Replica is { Status: { IsLeader: false } status } group)
        {
            await group.TransferLeadershipAsync(status.Replica, CancellationToken.None);
        }
    }

    /// <summary>Makes the store the leader of etcd's group, unless another transfer or an election is faster.</summary>
    public async Task LeadEtcdAsync()
    {
        try
        {
            await Etcd.TransferLeadershipAsync(Etcd.Status.Replica, CancellationToken.None);
        }
        catch (RaftException)
        {
            // It leads already, or the group has no leader now.
        }
    }

    /// <summary>Waits until the cluster has decided to create the group, after this number of recoveries.</summary>
    public async Task UntilDecidedAsync(ulong recoveries = 0)
    {
        Assert.NotNull(_groups);
        var etcd = new GroupClient(EtcdGroup.Id, _groups, _requestTimeout, new BootTimeProvider());
        var records = new MemberListResponse();
        while (!records.Members.Any(
            record => record.ID == _id.Value && GroupRecord.FoundersIn(record)?.RecoveryGeneration == recoveries))
        {
            var read = await etcd.ReadAsync(
                EtcdCodec.Encode(EtcdQueryKind.MemberList, []), ReadConsistency.Linearizable, CancellationToken.None);
            EtcdCodec.Decode(read.Answer, out var bytes);
            records = MemberListResponse.Parser.ParseFrom(bytes.Span);
        }
    }

    private static ServiceDescriptor Descriptor()
    {
        var file = new FileDescriptorProto { Name = "counter.proto", Package = "counter", Syntax = "proto3" };
        file.MessageType.Add(new DescriptorProto { Name = "Number" });
        var add = new MethodDescriptorProto
        {
            Name = "Add",
            InputType = ".counter.Number",
            OutputType = ".counter.Number",
        };
        file.Service.Add(new ServiceDescriptorProto { Name = "Counter", Method = { add } });
        return FileDescriptor.BuildFromByteStrings([file.ToByteString()])[0].Services[0];
    }

    private sealed class CounterMachines : IStateMachineFactory
    {
        public IStateMachine Create(GroupId group)
        {
            Assert.Equal(_id, group);
            return new CounterMachine();
        }

        public void Delete(GroupId group)
        {
        }
    }

    private sealed class CounterMachine : IStateMachine
    {
        private readonly byte[] _sum = new byte[8];

        public ulong AppliedIndex => 0;

        public int Apply(ApplyContext context, ReadOnlySpan<Command> commands)
        {
            for (var i = 0; i < commands.Length; i++)
            {
                var number = BinaryPrimitives.ReadInt64LittleEndian(commands[i].Payload.Span);
                BinaryPrimitives.WriteInt64LittleEndian(_sum, BinaryPrimitives.ReadInt64LittleEndian(_sum) + number);
                if (context.IsResultWanted(i))
                {
                    context.SetResult(i, _sum.ToArray());
                }
            }

            return commands.Length;
        }

        public void Read(ReadContext context, ReadOnlyMemory<byte> query) => context.Return(_sum.ToArray());

        public ISnapshotWriter BeginSnapshot() => new Frozen(_sum.ToArray());

        public void Install(ISnapshotSource snapshot) => snapshot.Read("sum", 0, _sum);

        private sealed class Frozen(byte[] sum) : ISnapshotWriter
        {
            public bool WriteNext(ISnapshotSink sink)
            {
                sink.BeginFile("sum");
                sink.Write(sum);
                return false;
            }

            public void Dispose()
            {
            }
        }
    }
}
