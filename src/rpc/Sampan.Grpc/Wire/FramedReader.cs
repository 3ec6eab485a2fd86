using System.Buffers;
using System.IO.Pipelines;
using Sampan.Grpc.Serving;

namespace Sampan.Grpc.Wire;

/// <summary>Reads the messages of a gRPC body.</summary>
internal sealed class FramedReader(PipeReader body, ReceiveRules rules, CallCounts counts) : BodyMessageReader(body)
{
    /// <inheritdoc/>
    private protected override bool TryTake(ref ReadOnlySequence<byte> buffer, out ReadOnlySequence<byte> message)
    {
        if (!MessageFraming.TryTake(ref buffer, rules, out message))
        {
            return false;
        }

        counts.AddReceived(message.Length);
        return true;
    }

    /// <inheritdoc/>
    private protected override bool IsEnd(in ReadOnlySequence<byte> rest) => rest.IsEmpty;
}
