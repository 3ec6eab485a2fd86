using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Sampan.Protocol.Election;
using Sampan.Protocol.Etcd;
using Sampan.Protocol.Lock;
using Sampan.TestClusters;

namespace Sampan.Server.Tests;

/// <summary>Tests that every gRPC method checks its caller before the request, and limits its elements.</summary>
[Trait("Level", "Slow")]
public sealed class GrpcGuardTests : IDisposable
{
    // As in etcd, these need no user, or refuse each message of their stream.
    private static readonly string[] _open =
        ["Authenticate", "MemberList", "Alarm", "LeaseKeepAlive", "Watch", "Observe", "SignIn", "SignOut"];

    private static readonly Marshaller<byte[]> _bytes = Marshallers.Create(bytes => bytes, bytes => bytes);

    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-guards-").FullName;

    private static IEnumerable<MethodDescriptor> Methods =>
        new[]
        {
            RpcReflection.Descriptor, V3LockReflection.Descriptor, V3ElectionReflection.Descriptor,
            Wire.GroupsReflection.Descriptor, Wire.KvReflection.Descriptor,
            Wire.Page.ConsoleReflection.Descriptor,
        }.SelectMany(file => file.Services).SelectMany(service => service.Methods)
            .Where(method => method.Name is not ("Downgrade" or "ProposeRun"))
            .Where(method => method.FullName is not "sampan.v1.Groups.List");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_caller_without_a_user_is_refused_before_its_request()
    {
        await using var store = await StartAsync();
        await EnableUsersAsync(store);

        foreach (var method in Methods.ExceptBy(_open, method => method.Name))
        {
            using var call = Open(store, method);
            var refusal = await Assert.ThrowsAsync<RpcException>(() => call.ResponseStream.MoveNext());
            Assert.Equal((method.Name, "etcdserver: user name is empty"), (method.Name, refusal.Status.Detail));
        }

        // The status also reaches a client that is still sending.
        var large = await Assert.ThrowsAsync<RpcException>(() => store.PutAsync("key", new string('a', 1_400_000)));
        Assert.Equal("etcdserver: user name is empty", large.Status.Detail);
    }

    [Theory]
    [InlineData("sampan.v1.Kv.Get")]
    [InlineData("sampan.v1.Groups.Batch")]
    [InlineData("etcdserverpb.Maintenance.Snapshot")]
    public async Task A_call_that_is_held_open_keeps_no_right(string name)
    {
        await using var store = await StartAsync();
        using var call = Open(store, Methods.Single(method => method.FullName == name));
        await EnableUsersAsync(store);

        await call.RequestStream.WriteAsync([]);
        await call.RequestStream.CompleteAsync();

        var refusal = await Assert.ThrowsAsync<RpcException>(() => call.ResponseStream.MoveNext());
        Assert.Equal("etcdserver: user name is empty", refusal.Status.Detail);
    }

    [Fact]
    public async Task No_list_of_a_request_is_unlimited()
    {
        await using var store = await StartAsync();
        var floods = Methods.SelectMany(method => FloodsOf(method.InputType, 3).Select(bytes => (method, bytes)))
            .ToList();
        Assert.Superset(
            new HashSet<string>(["Txn", "Watch", "MemberAdd", "Batch", "Change", "Write"], StringComparer.Ordinal),
            floods.Select(flood => flood.method.Name).ToHashSet(StringComparer.Ordinal));

        foreach (var (method, bytes) in floods)
        {
            using var call = Open(store, method);
            await call.RequestStream.WriteAsync(bytes);
            await call.RequestStream.CompleteAsync().ConfigureAwait(
                ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            var refusal = await Assert.ThrowsAsync<RpcException>(() => call.ResponseStream.MoveNext());
            Assert.Equal(StatusCode.InvalidArgument, refusal.StatusCode);
            Assert.Matches(method.Name is "Txn" ? "too many operations" : "too many elements", refusal.Status.Detail);
        }
    }

    [Fact]
    public async Task The_largest_transaction_is_accepted()
    {
        await using var store = await StartAsync(("max-txn-ops", "256"));
        var read = new RequestOp { RequestRange = new() { Key = ByteString.CopyFromUtf8("a") } };
        var nested = new RequestOp
        {
            RequestTxn = new()
            {
                Success = { Enumerable.Repeat(read, 128) },
                Failure = { Enumerable.Repeat(read, 127) },
            },
        };
        var txn = new TxnRequest
        {
            Success = { Enumerable.Repeat(nested, 128) },
            Failure = { Enumerable.Repeat(nested, 128) },
        };

        Assert.Equal(128, (await store.CallAsync<TxnRequest, TxnResponse>(txn)).Responses.Count);
    }

    // One request for each list in a message, with 40,000 empty entries.
    private static IEnumerable<byte[]> FloodsOf(MessageDescriptor type, int depth)
    {
        foreach (var field in type.Fields.InDeclarationOrder())
        {
            var isNumber = field.FieldType is not (FieldType.Message or FieldType.Bytes or FieldType.String);
            if (field.IsRepeated)
            {
                byte[] entry = isNumber ? [(byte)(field.FieldNumber << 3), 0] : Encode(field, []);
                yield return [.. Enumerable.Repeat(entry, 40_000).SelectMany(bytes => bytes)];
            }

            var hasInner = field.FieldType is FieldType.Message && depth > 1;
            foreach (var inner in hasInner ? FloodsOf(field.MessageType, depth - 1) : [])
            {
                yield return Encode(field, inner);
            }
        }
    }

    private static byte[] Encode(FieldDescriptor field, byte[] content)
    {
        using var bytes = new MemoryStream();
        using var output = new CodedOutputStream(bytes);
        output.WriteTag(field.FieldNumber, WireFormat.WireType.LengthDelimited);
        output.WriteBytes(ByteString.CopyFrom(content));
        output.Flush();
        return bytes.ToArray();
    }

    // As a stream, a call of any method can wait with its request.
    private static AsyncDuplexStreamingCall<byte[], byte[]> Open(TestStore store, MethodDescriptor method) =>
        store.Channel.CreateCallInvoker().AsyncDuplexStreamingCall(
            new Method<byte[], byte[]>(
                MethodType.DuplexStreaming, method.Service.FullName, method.Name, _bytes, _bytes),
            host: null,
            default);

    private static async Task EnableUsersAsync(TestStore store)
    {
        await store.CallAsync<AuthUserAddRequest, AuthUserAddResponse>(new() { Name = "root", Password = "a" });
        await store.CallAsync<AuthUserGrantRoleRequest, AuthUserGrantRoleResponse>(
            new() { User = "root", Role = "root" });
        await store.CallAsync<AuthEnableRequest, AuthEnableResponse>(new());
    }

    private async Task<TestStore> StartAsync(params (string Name, string Value)[] settings)
    {
        var store = await new TestStore(TestStore.OptionsOf(1, _folder, [("enable-ui", "true"), .. settings])[0])
            .StartAsync();
        await store.PutAsync("key", "value");
        return store;
    }
}
