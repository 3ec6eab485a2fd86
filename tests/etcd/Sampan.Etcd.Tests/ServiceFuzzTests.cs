using FsCheck;
using FsCheck.Fluent;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Sampan.Base;
using Sampan.Etcd.Machine.Tests;
using Sampan.Etcd.Tests.Fixture;
using Sampan.Grpc;
using Sampan.Protocol.Etcd;
using Sampan.TestSupport;

namespace Sampan.Etcd.Tests;

/// <summary>
/// Purpose: for any input to any method, a client gets a response or a declared error, and the memory that the server
/// uses is proportional to the input. SAMPAN_FUZZ sets the number of inputs.
/// </summary>
public sealed class ServiceFuzzTests
{
    private static readonly int Runs = FuzzCount.Or(2_000);

    private static readonly MethodDescriptor[] Methods =
    [
        .. RpcReflection.Descriptor.Services.SelectMany(service => service.Methods)
            .Where(method => !method.IsClientStreaming && !method.IsServerStreaming),
    ];

    private readonly ServicesUnderTest _services = new();

    [Fact]
    public async Task Requests_of_any_structure_are_answered()
    {
        foreach (var seed in Gen.Choose(1, int.MaxValue).Sample(1, new Rnd(1), Runs))
        {
            var prng = new Prng((ulong)seed);
            var method = Methods[prng.Chance(1, 3) ? prng.NextBelow(Methods.Length) : prng.NextBelow(5)];
            await CheckAsync(method, MessageMutations.Of(prng, Request(prng, method.Name)));
        }
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task Every_truncation_and_every_flipped_bit_is_answered()
    {
        var prng = new Prng(5);
        foreach (var method in Methods)
        {
            var request = Request(prng, method.Name);
            for (var bit = 0; bit < request.Length * 8; bit++)
            {
                var changed = request.ToArray();
                changed[bit / 8] ^= (byte)(1 << (bit % 8));
                await CheckAsync(method, changed);
            }

            for (var length = 0; length <= request.Length; length++)
            {
                await CheckAsync(method, request[..length]);
            }
        }
    }

    private static byte[] Request(Prng prng, string method)
    {
        var random = new RandomCommands(prng.Next());
        IMessage request = method switch
        {
            "Range" => random.Range(),
            "Put" => random.Put(),
            "Txn" => random.Txn(depth: 2),
            "DeleteRange" => new DeleteRangeRequest { Key = random.Put().Key, PrevKv = true },
            "Compact" => new CompactionRequest { Revision = prng.NextBelow(50), Physical = prng.Chance(1, 2) },
            "HashKV" => new HashKVRequest { Revision = prng.NextBelow(50) },
            "Alarm" => new AlarmRequest { Alarm = AlarmType.Nospace, MemberID = 1 },
            "LeaseGrant" => new LeaseGrantRequest { ID = prng.NextBelow(9), TTL = prng.NextBelow(100) },
            "LeaseRevoke" => new LeaseRevokeRequest { ID = prng.NextBelow(9) },
            "LeaseTimeToLive" => new LeaseTimeToLiveRequest { ID = prng.NextBelow(9), Keys = true },
            "MoveLeader" => new MoveLeaderRequest { TargetID = (ulong)prng.NextBelow(4) },
            _ => new MemberListRequest { Linearizable = true },
        };
        return request.ToByteArray();
    }

    private async Task CheckAsync(MethodDescriptor method, byte[] request)
    {
        var before = GC.GetAllocatedBytesForCurrentThread();
        var call = _services.CallAsync($"{method.Service.Name}/{method.Name}", request, CancellationToken.None);
        var allocated = GC.GetAllocatedBytesForCurrentThread() - before;
        var answer = await call;
        // Operations of a few bytes become objects. CommandFuzzTests checks the exact limit.
        Assert.InRange(allocated, 0, (32 * request.Length) + (16 * answer.Body.Length) + (64 * 1024));
        var isDeclared = answer.Code switch
        {
            GrpcStatusCode.Ok => method.OutputType.Parser.ParseFrom(answer.Body) is not null,
            GrpcStatusCode.Internal => answer.Message.StartsWith("grpc: error unmarshalling", StringComparison.Ordinal),
            GrpcStatusCode.Unimplemented => answer.Message.Length > 0,
            GrpcStatusCode.InvalidArgument or GrpcStatusCode.NotFound or GrpcStatusCode.OutOfRange
                or GrpcStatusCode.FailedPrecondition =>
                answer.Message.StartsWith("etcdserver: ", StringComparison.Ordinal),
            _ => false,
        };
        Assert.True(isDeclared, $"{method.Name} {Convert.ToHexString(request)}: {answer.Code} {answer.Message}");
    }
}
