using System.Buffers.Binary;
using System.Text;

namespace Sampan.Server.Gateways.Dns;

/// <summary>A query, read from a message (RFC 1035, section 4).</summary>
internal sealed class DnsQuery
{
    /// <summary>The size of a message's header.</summary>
    public const int HeaderBytes = 12;

    private const int NameBytesMax = 255;
    private const int LabelBytesMax = 63;

    // The first byte of a name's part has these bits if it is a reference to another name in the message.
    private const int ReferenceBits = 0xC0;

    private const int OperationBits = 0x78;
    private const int DnssecBit = 0x8000;
    private const ushort InternetClass = 1;
    private const ushort AnyClass = 255;

    private DnsQuery(ushort id, bool wantsRecursion) => (Id, WantsRecursion) = (id, wantsRecursion);

    /// <summary>The number by which the client finds the answer.</summary>
    public ushort Id { get; }

    /// <summary>Whether the client requests that the server asks others. The answer repeats it.</summary>
    public bool WantsRecursion { get; }

    /// <summary>The bits of the kind of message: 0 is a query. The answer repeats them.</summary>
    public int Operation { get; private init; }

    /// <summary>Why the server cannot answer; <see cref="DnsCode.NoError"/> if it can.</summary>
    public DnsCode Problem { get; private set; }

    /// <summary>The name, as its labels in lower case.</summary>
    public string[] Labels { get; private set; } = [];

    /// <summary>The type, which can be an unknown number.</summary>
    public DnsType Type { get; private set; }

    /// <summary>The bytes of the name, type and class. The answer repeats them.</summary>
    public ReadOnlyMemory<byte> Question { get; private set; }

    /// <summary>Whether the query has an OPT record. Then the answer needs one too.</summary>
    public bool HasExtensions { get; private set; }

    /// <summary>Whether the client can read DNSSEC records. The answer repeats it.</summary>
    public bool WantsDnssec { get; private set; }

    /// <summary>The largest UDP message that the client accepts.</summary>
    public int PayloadBytesMax { get; private set; }

    /// <summary>Reads a message. Returns null if it must not be answered, because it is an answer itself.</summary>
    public static DnsQuery? Read(ReadOnlySpan<byte> message)
    {
        if (message.Length < HeaderBytes || (message[2] & 0x80) != 0)
        {
            return null;
        }

        var query = new DnsQuery(BinaryPrimitives.ReadUInt16BigEndian(message), (message[2] & 1) != 0)
        {
            Operation = message[2] & OperationBits,
        };
        query.Problem = query.Operation != 0 ? DnsCode.NotImplemented
            : BinaryPrimitives.ReadUInt16BigEndian(message[4..]) != 1 ? DnsCode.FormatError
            : query.ReadQuestion(message);
        return query;
    }

    private DnsCode ReadQuestion(ReadOnlySpan<byte> message)
    {
        var labels = new List<string>();
        var end = HeaderBytes;
        while (end < message.Length && message[end] is > 0 and <= LabelBytesMax and var length
            && end + length < message.Length)
        {
            labels.Add(Encoding.Latin1.GetString(message.Slice(end + 1, length)).ToLowerInvariant());
            end += 1 + length;
        }

        // The name ends with a byte 0, and type and class follow.
        if (end + 5 > message.Length || message[end] != 0 || end + 1 - HeaderBytes > NameBytesMax)
        {
            return DnsCode.FormatError;
        }

        Labels = [.. labels];
        Type = (DnsType)BinaryPrimitives.ReadUInt16BigEndian(message[(end + 1)..]);
        Question = message[HeaderBytes..(end + 5)].ToArray();
        var problem = ReadExtensions(message, end + 5);
        return problem != DnsCode.NoError ? problem
            : BinaryPrimitives.ReadUInt16BigEndian(message[(end + 3)..]) is InternetClass or AnyClass ? DnsCode.NoError
            : DnsCode.Refused;
    }

    // Searches the other records of the message for an OPT record. Queries have no other ones that matter here.
    private DnsCode ReadExtensions(ReadOnlySpan<byte> message, int offset)
    {
        var records = BinaryPrimitives.ReadUInt16BigEndian(message[6..])
            + BinaryPrimitives.ReadUInt16BigEndian(message[8..]) + BinaryPrimitives.ReadUInt16BigEndian(message[10..]);
        for (var i = 0; i < records; i++)
        {
            offset = SkipName(message, offset);
            if (offset + 10 > message.Length)
            {
                return DnsCode.FormatError;
            }

            var record = message.Slice(offset, 10);
            if ((DnsType)BinaryPrimitives.ReadUInt16BigEndian(record) == DnsType.Opt)
            {
                if (HasExtensions)
                {
                    return DnsCode.FormatError;
                }

                HasExtensions = true;
                PayloadBytesMax = BinaryPrimitives.ReadUInt16BigEndian(record[2..]);
                WantsDnssec = (BinaryPrimitives.ReadUInt16BigEndian(record[6..]) & DnssecBit) != 0;
                if (record[5] != 0)
                {
                    return DnsCode.BadVersion;
                }
            }

            offset += 10 + BinaryPrimitives.ReadUInt16BigEndian(record[8..]);
        }

        return offset <= message.Length ? DnsCode.NoError : DnsCode.FormatError;
    }

    // Returns the offset after the name, which can be after the end of the message.
    private static int SkipName(ReadOnlySpan<byte> message, int offset)
    {
        while (offset < message.Length && message[offset] != 0)
        {
            if ((message[offset] & ReferenceBits) == ReferenceBits)
            {
                return offset + 2;
            }

            offset += 1 + message[offset];
        }

        return offset + 1;
    }
}
