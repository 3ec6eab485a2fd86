using System.Buffers.Binary;
using System.Net;
using System.Text;

namespace Sampan.Server.Gateways.Dns;

/// <summary>Writes the message of an answer.</summary>
internal sealed class DnsWriter
{
    /// <summary>
    /// How long clients may use a record. It is the shortest time with which a client does not need a query for each
    /// connection.
    /// </summary>
    public const int TtlSeconds = 1;

    /// <summary>
    /// The largest UDP message that the server recommends to clients: larger ones can be lost in some networks.
    /// </summary>
    private const ushort PayloadBytes = 1232;

    /// <summary>The size of the smallest record, which has an IPv4 address.</summary>
    public const int RecordBytesMin = ReferenceBytes + RecordHeaderBytes + sizeof(uint);

    private const int ResponseBit = 0x80;
    private const int AuthorityBit = 0x04;
    private const int TruncationBit = 0x02;
    private const ushort DnssecBit = 0x8000;
    private const ushort InternetClass = 1;
    private const int ExtensionBytes = 11;

    // Type, class, TTL and length, after the name of a record.
    private const int RecordHeaderBytes = 10;

    // The question ends with them.
    private const int TypeAndClassBytes = 4;

    // A name can be replaced by the offset of an earlier one, with these bits, if it is not above the second constant.
    private const ushort Reference = 0xC000;
    private const int OffsetMax = 0x3FFF;
    private const int ReferenceBytes = sizeof(ushort);

    private readonly DnsQuery _query;
    private readonly int _bytesMax;
    private readonly List<byte> _bytes = [];

    private DnsWriter(DnsQuery query, int bytesMax) => (_query, _bytesMax) = (query, bytesMax);

    /// <summary>
    /// Writes an answer. If it is too long, it has fewer records, and a flag lets the client repeat the query by TCP.
    /// </summary>
    public static byte[] Write(DnsQuery query, DnsAnswer answer, int bytesMax) =>
        new DnsWriter(query, bytesMax - (query.HasExtensions ? ExtensionBytes : 0)).Write(answer);

    /// <summary>Whether a written answer has fewer records than there are.</summary>
    public static bool IsTruncated(ReadOnlySpan<byte> message) => (message[2] & TruncationBit) != 0;

    private byte[] Write(DnsAnswer answer)
    {
        _bytes.AddRange(new byte[DnsQuery.HeaderBytes]);
        _bytes.AddRange(_query.Question.Span);
        var (answers, targets) = (0, new List<(IPAddress Address, int Offset)>());
        while (answers < answer.Records.Count && TryWrite(answer.Records[answers], targets))
        {
            answers++;
        }

        var isOfZone = answer.Code is DnsCode.NoError or DnsCode.NameError;
        var isEmpty = isOfZone && answer.Records.Count == 0;
        if (isEmpty)
        {
            // It says for how long resolvers may remember that there is no record.
            WriteZone();
        }

        var isTruncated = answers < answer.Records.Count;
        var additional = isTruncated ? 0 : targets.Count(target => TryWriteAddress(target.Address, target.Offset));
        if (_query.HasExtensions)
        {
            WriteExtensions(answer.Code);
            additional++;
        }

        var message = _bytes.ToArray();
        BinaryPrimitives.WriteUInt16BigEndian(message, _query.Id);
        message[2] = (byte)(ResponseBit | _query.Operation | (isOfZone ? AuthorityBit : 0)
            | (isTruncated ? TruncationBit : 0) | (_query.WantsRecursion ? 1 : 0));
        message[3] = (byte)((int)answer.Code & 0xF);
        message[5] = (byte)(_query.Question.IsEmpty ? 0 : 1);
        BinaryPrimitives.WriteUInt16BigEndian(message.AsSpan(6), (ushort)answers);
        message[9] = (byte)(isEmpty ? 1 : 0);
        BinaryPrimitives.WriteUInt16BigEndian(message.AsSpan(10), (ushort)additional);
        return message;
    }

    private bool TryWrite(DnsRecord record, List<(IPAddress Address, int Offset)> targets)
    {
        if (record.Type == DnsType.Soa)
        {
            WriteZone();
            return true;
        }

        if (record.Type != DnsType.Srv)
        {
            return record.Address is { } address && TryWriteAddress(address, DnsQuery.HeaderBytes);
        }

        var target = NameOf(record.Target);
        var dataBytes = (3 * sizeof(ushort)) + target.Length;
        if (_bytes.Count + ReferenceBytes + RecordHeaderBytes + dataBytes > _bytesMax)
        {
            return false;
        }

        WriteHeader(DnsQuery.HeaderBytes, DnsType.Srv, dataBytes);

        // The priority is the same for all instances.
        Write(0);
        Write((ushort)record.Weight);
        Write((ushort)record.Port);
        if (record.Address is { } known)
        {
            targets.Add((known, _bytes.Count));
        }

        _bytes.AddRange(target);
        return true;
    }

    private bool TryWriteAddress(IPAddress address, int nameOffset)
    {
        var data = address.GetAddressBytes();
        if (nameOffset > OffsetMax || _bytes.Count + ReferenceBytes + RecordHeaderBytes + data.Length > _bytesMax)
        {
            return false;
        }

        WriteHeader(nameOffset, DnsRecord.TypeOf(address), data.Length);
        _bytes.AddRange(data);
        return true;
    }

    // A message without answers always has space for it: with the longest name, it has less than 512 bytes.
    private void WriteZone()
    {
        // Each label of the zone follows its length, and a byte 0 ends the name.
        var labels = _query.Labels[Array.LastIndexOf(_query.Labels, DnsZone.ZoneLabel)..];
        var zoneBytes = labels.Sum(label => label.Length + 1) + 1;
        var zone = DnsQuery.HeaderBytes + _query.Question.Length - TypeAndClassBytes - zoneBytes;
        var administrator = "\nhostmaster"u8;
        WriteHeader(zone, DnsType.Soa, (2 * ReferenceBytes) + administrator.Length + (5 * sizeof(uint)));
        Write((ushort)(Reference | zone));
        _bytes.AddRange(administrator);
        Write((ushort)(Reference | zone));

        // The serial number and three times are for copies of the zone, which do not exist. The last one is for
        // resolvers.
        for (var i = 0; i < 5; i++)
        {
            Write(0);
            Write(TtlSeconds);
        }
    }

    private void WriteExtensions(DnsCode code)
    {
        _bytes.Add(0);
        Write((ushort)DnsType.Opt);
        Write(PayloadBytes);
        Write((ushort)((int)code >> 4 << 8));
        Write(_query.WantsDnssec ? DnssecBit : (ushort)0);
        Write(0);
    }

    private void WriteHeader(int nameOffset, DnsType type, int dataBytes)
    {
        Write((ushort)(Reference | nameOffset));
        Write((ushort)type);
        Write(InternetClass);
        Write(0);
        Write(TtlSeconds);
        Write((ushort)dataBytes);
    }

    private void Write(ushort number)
    {
        _bytes.Add((byte)(number >> 8));
        _bytes.Add((byte)number);
    }

    private static byte[] NameOf(string host) =>
    [
        // The empty label of a host that ends with a dot would end the name too early.
        .. host.Split('.', StringSplitOptions.RemoveEmptyEntries)
            .SelectMany(label => (byte[])[(byte)label.Length, .. Encoding.ASCII.GetBytes(label)]),
        0,
    ];
}
