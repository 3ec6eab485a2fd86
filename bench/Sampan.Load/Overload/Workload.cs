using Google.Protobuf;
using Sampan.Protocol.Etcd;

namespace Sampan.Load.Overload;

/// <summary>Writes to 10,000 keys of 16 bytes.</summary>
internal sealed record Workload(string Name, string Path, IReadOnlyList<ReadOnlyMemory<byte>> Requests)
{
    private const int Keys = 10_000, KeysInWrite = 100;

    /// <summary>Transactions of etcd's API.</summary>
    public static Workload Transactions => new(
        "transactions",
        "/etcdserverpb.KV/Txn",
        [
            .. PutsOf(valueBytes: 16).Chunk(KeysInWrite).Select(puts =>
                new TxnRequest { Success = { puts.Select(put => new RequestOp { RequestPut = put }) } }.ToByteArray()),
        ]);

    /// <summary>Single puts of etcd's API.</summary>
    public static Workload Puts =>
        new("puts", "/etcdserverpb.KV/Put", [.. PutsOf(valueBytes: 256).Select(put => put.ToByteArray())]);

    /// <summary>Writes of the key-value store. Field 1 has the operations, which are encoded as etcd's puts.</summary>
    public static Workload Writes => new(
        "key-value writes",
        "/sampan.v1.Kv/Write",
        [
            .. PutsOf(valueBytes: 16).Chunk(KeysInWrite).Select(puts =>
                puts.SelectMany(put => (byte[])[0x0A, (byte)put.CalculateSize(), .. put.ToByteArray()]).ToArray()),
        ]);

    private static IEnumerable<PutRequest> PutsOf(int valueBytes) => Enumerable.Range(0, Keys).Select(key =>
        new PutRequest
        {
            Key = ByteString.CopyFromUtf8(FormattableString.Invariant($"{key:D16}")),
            Value = ByteString.CopyFrom(new byte[valueBytes]),
        });
}
