namespace Sampan.Server.Gateways.Dns;

/// <summary>Answers messages. Any thread.</summary>
internal sealed class DnsResponder(DnsZone zone)
{
    /// <summary>
    /// The largest UDP message, for clients that accept as much. Networks split it into packets, and it is lost if one
    /// of them is.
    /// </summary>
    public const int UdpBytesMax = 8192;

    /// <summary>The largest message by TCP.</summary>
    public const int TcpBytesMax = ushort.MaxValue;

    // Each client accepts this much.
    private const int UdpBytesDefault = 512;

    /// <summary>Returns the answer to a message by UDP. It is empty if the message must not be answered.</summary>
    public ReadOnlyMemory<byte> AnswerUdp(ReadOnlySpan<byte> message) =>
        DnsQuery.Read(message) is { } query
            ? Answer(query, Math.Clamp(query.PayloadBytesMax, UdpBytesDefault, UdpBytesMax))
            : default;

    /// <summary>Returns the answer to a message by TCP. It is empty if the message must not be answered.</summary>
    public ReadOnlyMemory<byte> AnswerTcp(ReadOnlySpan<byte> message) =>
        DnsQuery.Read(message) is { } query ? Answer(query, TcpBytesMax) : default;

    // Many programs use only the first record, so it is another one for each query. But HAProxy uses what it finds in a
    // truncated answer. If these were others each time, it would replace its servers again and again.
    private ReadOnlyMemory<byte> Answer(DnsQuery query, int bytesMax)
    {
        // One record more than can fit, so that a longer answer is marked as truncated.
        var answer = zone.Answer(query, (bytesMax / DnsWriter.RecordBytesMin) + 1);
        var message = DnsWriter.Write(query, answer.BeginningAt(query.Id), bytesMax);
        return DnsWriter.IsTruncated(message) ? DnsWriter.Write(query, answer, bytesMax) : message;
    }
}
