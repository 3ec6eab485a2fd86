using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Sampan.Base;
using Sampan.Cli;

namespace Sampan.Load.Regions;

/// <summary>
/// Uses the service <c>Kv</c> as programs in other languages do: with a call for each request, to any member.
/// </summary>
internal sealed class KvCalls(KeySet keys, int valueBytes) : IDisposable
{
    private const int Connections = 8;

    private static readonly Method<byte[], byte[]> _get = MethodOf("Get");
    private static readonly Method<byte[], byte[]> _write = MethodOf("Write");

    private readonly GrpcChannel[] _channels =
    [
        .. Enumerable.Range(0, Connections)
            .Select(i => GrpcClient.Connect(ServerCluster.Endpoints[i % RegionCluster.Members], 1 << 20)),
    ];

    /// <summary>Puts a random key.</summary>
    public async ValueTask PutAsync(int caller, Prng random)
    {
        var value = new byte[valueBytes];
        random.Fill(value);
        var operation = MessageOf(keys.KeyOf(random.NextBelow(keys.Count)), value);
        await CallAsync(caller, _write, MessageOf(operation));
    }

    /// <summary>Reads a random key, which must exist.</summary>
    public async ValueTask GetAsync(int caller, Prng random)
    {
        var request = MessageOf(keys.KeyOf(random.NextBelow(keys.Count)));
        if ((await CallAsync(caller, _get, request)).Length < valueBytes)
        {
            throw new InvalidDataException("a key has no value");
        }
    }

    /// <summary>Reads every key through every member, which fills the caches of the members.</summary>
    public Task ReadAllAsync(int callers) => Task.WhenAll(Enumerable.Range(0, callers).Select(async caller =>
    {
        for (var number = caller; number < keys.Count; number += callers)
        {
            for (var member = 0; member < RegionCluster.Members; member++)
            {
                await CallAsync(member, _get, MessageOf(keys.KeyOf(number)));
            }
        }
    }));

    /// <inheritdoc/>
    public void Dispose() => Array.ForEach(_channels, channel => channel.Dispose());

    private static Method<byte[], byte[]> MethodOf(string name)
    {
        var raw = Marshallers.Create(static (byte[] message) => message, static message => message);
        return new Method<byte[], byte[]>(MethodType.Unary, "sampan.v1.Kv", name, raw, raw);
    }

    // The requests of kv.proto need only their first fields, which all contain bytes.
    private static byte[] MessageOf(params byte[][] fields)
    {
        var size = fields.Sum(field => 1 + CodedOutputStream.ComputeLengthSize(field.Length) + field.Length);
        var message = new byte[size];
        using var writer = new CodedOutputStream(message);
        for (var i = 0; i < fields.Length; i++)
        {
            writer.WriteTag(i + 1, WireFormat.WireType.LengthDelimited);
            writer.WriteBytes(UnsafeByteOperations.UnsafeWrap(fields[i]));
        }

        return message;
    }

    private Task<byte[]> CallAsync(int caller, Method<byte[], byte[]> method, byte[] request) =>
        _channels[caller % Connections].CreateCallInvoker().AsyncUnaryCall(method, host: null, default, request)
            .ResponseAsync;
}
