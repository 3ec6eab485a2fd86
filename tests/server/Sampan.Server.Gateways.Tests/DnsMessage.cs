using System.Buffers.Binary;
using System.Net;
using System.Text;
using Sampan.Server.Gateways.Dns;

namespace Sampan.Server.Gateways.Tests;

/// <summary>Writes queries and reads answers, independently of the server's code.</summary>
internal sealed class DnsMessage
{
    private readonly byte[] _bytes;
    private int _at = 12;

    private DnsMessage(byte[] bytes) => _bytes = bytes;

    public int Code { get; private set; }

    public bool IsTruncated => (_bytes[2] & 2) != 0;

    /// <summary>The records of the sections, as in <c>name A 10.0.0.7</c>.</summary>
    public IReadOnlyList<string>[] Sections { get; } = [[], [], []];

    /// <summary>A query. Without a payload size, it has no extensions.</summary>
    public static byte[] Query(string name, DnsType type, ushort id = 0, ushort? payload = null)
    {
        byte[] extensions = payload is { } size
            ? [0, 0, 41, (byte)(size >> 8), (byte)size, 0, 0, 0, 0, 0, 0]
            : [];
        return
        [
            (byte)(id >> 8), (byte)id, 1, 0, 0, 1, 0, 0, 0, 0, 0, (byte)(payload is null ? 0 : 1),
            .. name.Split('.', StringSplitOptions.RemoveEmptyEntries)
                .SelectMany(label => (byte[])[(byte)label.Length, .. Encoding.Latin1.GetBytes(label)]),
            0, 0, (byte)type, 0, 1, .. extensions,
        ];
    }

    /// <summary>Reads an answer completely. A wrong length or number of records fails the test.</summary>
    public static DnsMessage Read(ReadOnlyMemory<byte> answer)
    {
        var message = new DnsMessage(answer.ToArray());
        Assert.True((message._bytes[2] & 0x80) != 0);
        if (message.Number(4) == 1)
        {
            message.Name();
            message._at += 4;
        }

        message.Code = message._bytes[3] & 0xF;
        for (var i = 0; i < 3; i++)
        {
            message.Sections[i] = [.. Enumerable.Range(0, message.Number(6 + (2 * i))).Select(_ => message.Record())];
        }

        Assert.Equal(message._bytes.Length, message._at);
        return message;
    }

    private int Number(int at) => BinaryPrimitives.ReadUInt16BigEndian(_bytes.AsSpan(at));

    private string Record()
    {
        var name = Name();
        var (type, end) = ((DnsType)Number(_at), _at + 10 + Number(_at + 8));
        if (type == DnsType.Opt)
        {
            Code |= _bytes[_at + 4] << 4;
        }
        else
        {
            Assert.Equal((1, 1), (Number(_at + 2), Number(_at + 6)));
        }

        _at += 10;
        var text = type switch
        {
            DnsType.A or DnsType.Aaaa => $"{new IPAddress(_bytes.AsSpan(_at..end))}",
            DnsType.Srv => $"{Number(_at)} {Number(_at + 2)} {Number(_at + 4)} {NameAt(_at + 6)}",
            _ => string.Empty,
        };
        _at = end;
        return $"{name} {type} {text}".TrimEnd();
    }

    private string NameAt(int at)
    {
        _at = at;
        return Name();
    }

    private string Name()
    {
        var labels = new List<string>();
        var (at, end) = (_at, 0);
        while (_bytes[at] != 0)
        {
            if (_bytes[at] >= 0xC0)
            {
                end = end == 0 ? at + 2 : end;
                Assert.True((Number(at) & 0x3FFF) < at);
                at = Number(at) & 0x3FFF;
                continue;
            }

            labels.Add(Encoding.Latin1.GetString(_bytes, at + 1, _bytes[at]));
            at += 1 + _bytes[at];
        }

        _at = end == 0 ? at + 1 : end;
        return string.Join('.', labels);
    }
}
