using System.Text;
using Sampan.Etcd.Machine.Messages;
using Sampan.Protocol.Etcd;

namespace Sampan.Etcd.Machine.Watches;

/// <summary>
/// Encodes responses of watch streams. The events are encoded already and shared, so this writes only what precedes
/// them.
/// </summary>
internal static class WatchResponses
{
    // Clients do not accept larger messages.
    private const long ResponseBytesMax = int.MaxValue - 1024;

    /// <summary>A size that suffices for the start of any response.</summary>
    public const int StartBytesMax = 512;

    /// <summary>
    /// Writes everything before the events. Returns the number of bytes. The header has this identity and term.
    /// </summary>
    public static int WriteStart(
        in PendingResponse response, bool isFragment, ResponseHeader identity, Span<byte> into)
    {
        var headerBytes = WireWriter.NumberBytes(identity.ClusterId) + WireWriter.NumberBytes(identity.MemberId)
            + WireWriter.NumberBytes((ulong)response.Revision) + WireWriter.NumberBytes(identity.RaftTerm);
        var writer = new WireWriter(into);
        writer.WriteStart(WatchResponse.HeaderFieldNumber, headerBytes);
        writer.WriteNumber(ResponseHeader.ClusterIdFieldNumber, identity.ClusterId);
        writer.WriteNumber(ResponseHeader.MemberIdFieldNumber, identity.MemberId);
        writer.WriteNumber(ResponseHeader.RevisionFieldNumber, (ulong)response.Revision);
        writer.WriteNumber(ResponseHeader.RaftTermFieldNumber, identity.RaftTerm);
        writer.WriteNumber(WatchResponse.WatchIdFieldNumber, (ulong)response.WatchId);
        writer.WriteNumber(WatchResponse.CreatedFieldNumber, response.IsCreated ? 1UL : 0UL);
        writer.WriteNumber(WatchResponse.CanceledFieldNumber, response.IsCanceled ? 1UL : 0UL);
        writer.WriteNumber(WatchResponse.CompactRevisionFieldNumber, (ulong)response.CompactRevision);
        if (response.Reason is { } reason)
        {
            writer.WriteBytes(WatchResponse.CancelReasonFieldNumber, Encoding.UTF8.GetBytes(reason));
        }

        writer.WriteNumber(WatchResponse.FragmentFieldNumber, isFragment ? 1UL : 0UL);
        return writer.Position;
    }

    /// <summary>Returns the number of bytes of encoded events.</summary>
    public static long SizeOf(ReadOnlySpan<byte[]> events)
    {
        var bytes = 0L;
        foreach (var part in events)
        {
            bytes += part.Length;
        }

        return bytes;
    }

    /// <summary>
    /// Returns how many of the events fit into one message. At least one does; a single event is never split. Without
    /// the client's consent, only a response that no message can contain is split.
    /// </summary>
    public static int CountFitting(in PendingResponse response, ReadOnlySpan<byte[]> events, long fragmentBytes)
    {
        var max = response.CanFragment ? fragmentBytes : ResponseBytesMax;
        var bytes = (long)StartBytesMax;
        for (var i = 0; i < events.Length; i++)
        {
            bytes += events[i].Length;
            if (bytes > max && i > 0)
            {
                return i;
            }
        }

        return events.Length;
    }
}
