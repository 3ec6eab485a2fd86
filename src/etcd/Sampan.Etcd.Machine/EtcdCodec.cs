using System.Buffers.Binary;
using Sampan.Etcd.Machine.Keys;

namespace Sampan.Etcd.Machine;

/// <summary>Encodes commands, queries and results: one byte for the kind, then a protobuf message.</summary>
internal static class EtcdCodec
{
    private const int KeysMaxBytes = sizeof(long);

    /// <summary>Encodes a command.</summary>
    public static byte[] Encode(EtcdCommandKind kind, ReadOnlySpan<byte> message) => Encode((byte)kind, message);

    /// <summary>
    /// Encodes the command of a transaction with the maximum number of keys that its compares and ranges may read.
    /// </summary>
    public static byte[] EncodeTxn(long keysMax, ReadOnlySpan<byte> message)
    {
        var bytes = new byte[1 + KeysMaxBytes + message.Length];
        bytes[0] = (byte)EtcdCommandKind.BoundedTxn;
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(1), keysMax);
        message.CopyTo(bytes.AsSpan(1 + KeysMaxBytes));
        return bytes;
    }

    /// <summary>Decodes such a command without its first byte. Returns false if it is too short.</summary>
    public static bool TryDecodeTxn(ReadOnlySpan<byte> bytes, out BoundedTxn txn)
    {
        txn = bytes.Length < KeysMaxBytes
            ? default
            : new BoundedTxn(BinaryPrimitives.ReadInt64LittleEndian(bytes), bytes[KeysMaxBytes..]);
        return bytes.Length >= KeysMaxBytes;
    }

    /// <summary>Encodes a query.</summary>
    public static byte[] Encode(EtcdQueryKind kind, ReadOnlySpan<byte> message) => Encode((byte)kind, message);

    /// <summary>Decodes a result. An empty one is malformed.</summary>
    public static EtcdError Decode(ReadOnlyMemory<byte> result, out ReadOnlyMemory<byte> response)
    {
        response = result.IsEmpty ? default : result[1..];
        return result.IsEmpty ? EtcdError.Malformed : (EtcdError)result.Span[0];
    }

    private static byte[] Encode(byte kind, ReadOnlySpan<byte> message)
    {
        var bytes = new byte[message.Length + 1];
        bytes[0] = kind;
        message.CopyTo(bytes.AsSpan(1));
        return bytes;
    }
}
