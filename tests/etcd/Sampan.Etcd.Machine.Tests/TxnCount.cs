using Sampan.Etcd.Machine.Messages;
using Sampan.Protocol.Etcd;

namespace Sampan.Etcd.Machine.Tests;

/// <summary>
/// Counts the compares and operations of a transaction, including nested ones, without parsing it. Two bytes are enough
/// for an operation, but its parsed object needs about sixty.
/// </summary>
internal static class TxnCount
{
    // Protobuf parsers refuse deeper messages.
    private const int DepthMax = 100;

    /// <summary>
    /// Returns the number. It stops counting above <paramref name="max"/>. The parser reports invalid messages.
    /// </summary>
    public static long Of(ReadOnlySpan<byte> txn, long max)
    {
        var rest = max;
        TakeTxn(txn, depth: 0, ref rest);
        return max - rest;
    }

    private static void TakeTxn(ReadOnlySpan<byte> txn, int depth, ref long rest)
    {
        var reader = new WireReader(txn);
        while (rest >= 0 && depth < DepthMax && reader.TryReadField(out var field))
        {
            switch (field.Number)
            {
                case TxnRequest.CompareFieldNumber:
                    rest--;
                    break;
                case TxnRequest.SuccessFieldNumber or TxnRequest.FailureFieldNumber:
                    rest--;
                    TakeOperation(field.Bytes, depth + 1, ref rest);
                    break;
                default:
                    break;
            }
        }
    }

    private static void TakeOperation(ReadOnlySpan<byte> operation, int depth, ref long rest)
    {
        var reader = new WireReader(operation);
        while (rest >= 0 && reader.TryReadField(out var field))
        {
            if (field.Number == RequestOp.RequestTxnFieldNumber)
            {
                TakeTxn(field.Bytes, depth + 1, ref rest);
            }
        }
    }
}
