using System.Globalization;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Sampan.Base;
using Sampan.Cli;
using Sampan.Protocol.Etcd;

namespace Sampan.Load.Regions;

/// <summary>
/// Three members of etcd with accounts. etcd cannot add, so one call reads both balances, and a second one writes them
/// if they are unchanged.
/// </summary>
internal sealed class EtcdTransfers : IDisposable
{
    private const int PortOffset = 10;
    private const int Connections = 6;
    private const int OperationsMax = 128;

    private static readonly Method<TxnRequest, TxnResponse> _txn = new(
        MethodType.Unary,
        "etcdserverpb.KV",
        "Txn",
        Marshallers.Create(request => request.ToByteArray(), TxnRequest.Parser.ParseFrom),
        Marshallers.Create(response => response.ToByteArray(), TxnResponse.Parser.ParseFrom));

    private readonly ServerCluster _cluster;
    private readonly ByteString[] _keys;
    private readonly GrpcChannel[] _channels;

    /// <summary>Prepares the members.</summary>
    public EtcdTransfers(string program, byte[][] keys)
    {
        _cluster = new ServerCluster(program, offset: PortOffset);
        _keys = Array.ConvertAll(keys, ByteString.CopyFrom);
        _channels = [.. Enumerable.Range(0, Connections).Select(i => GrpcClient.Connect(AddressOf(i), 1 << 20))];
    }

    /// <summary>Starts the members, and creates the accounts.</summary>
    public async Task FillAsync(RegionRun run)
    {
        await _cluster.StartAsync(run.Cancellation);
        foreach (var keys in _keys.Chunk(OperationsMax))
        {
            await CallAsync(0, new() { Success = { keys.Select(key => Put(key, Transfers.Balance)) } });
        }
    }

    /// <summary>Measures transfers between random accounts.</summary>
    public Task<Sample> MeasureAsync(RegionRun run, int callers) =>
        Sample.MeasureAsync(run.Time, () => _cluster.CpuSeconds, callers, TransferAsync, run.WaitAsync(run.Duration));

    /// <inheritdoc/>
    public void Dispose()
    {
        Array.ForEach(_channels, channel => channel.Dispose());
        _cluster.Dispose();
    }

    private Uri AddressOf(int connection) => _cluster.Members[connection % RegionCluster.Members];

    private static RequestOp Put(ByteString key, long balance) => new()
    {
        RequestPut = new() { Key = key, Value = ByteString.CopyFromUtf8(FormattableString.Invariant($"{balance}")) },
    };

    private async ValueTask TransferAsync(int caller, Prng random)
    {
        var from = random.NextBelow(_keys.Length);
        ByteString[] keys = [_keys[from], _keys[(from + random.NextBetween(1, _keys.Length - 1)) % _keys.Length]];
        RequestOp[] reads = [.. keys.Select(key => new RequestOp { RequestRange = new() { Key = key } })];
        var answer = await CallAsync(caller, new() { Success = { reads } });
        do
        {
            var write = new TxnRequest { Failure = { reads } };
            foreach (var (found, change) in answer.Responses.Select(read => read.ResponseRange.Kvs[0]).Zip([-30, 30]))
            {
                write.Compare.Add(new Compare
                {
                    Key = found.Key,
                    Target = Compare.Types.CompareTarget.Mod,
                    ModRevision = found.ModRevision,
                });
                write.Success.Add(Put(found.Key, long.Parse(found.Value.Span, CultureInfo.InvariantCulture) + change));
            }

            answer = await CallAsync(caller, write);
        }
        while (!answer.Succeeded);
    }

    private async Task<TxnResponse> CallAsync(int caller, TxnRequest request)
    {
        var invoker = _channels[caller % Connections].CreateCallInvoker();
        using var call = invoker.AsyncUnaryCall(_txn, null, default, request);
        return await call;
    }
}
