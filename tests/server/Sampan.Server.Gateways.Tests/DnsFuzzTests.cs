using System.Globalization;
using Sampan.Base;
using Sampan.Server.Gateways.Dns;

namespace Sampan.Server.Gateways.Tests;

/// <summary>Purpose: arbitrary messages have a well-formed answer or none.</summary>
public sealed class DnsFuzzTests
{
    private static readonly int _count = int.Parse(
        Environment.GetEnvironmentVariable("SAMPAN_FUZZ") ?? "20000", CultureInfo.InvariantCulture);

    private static readonly string[] _names =
    [
        "orders.service.sampan", "_http._tcp.orders.service.sampan", "10-0-0-7.addr.service.sampan", "service.sampan",
        "x.example",
    ];

    [Fact]
    public async Task Arbitrary_messages_have_a_valid_answer_or_none()
    {
        await using var registry = await FakeRegistry.FollowAsync(
            [.. Enumerable.Range(1, 60).Select(i => $"orders http://10.0.0.{i}:8080")]);
        var responder = new DnsResponder(new DnsZone(registry));
        var answered = 0;
        for (var seed = 0; seed < _count; seed++)
        {
            var query = Next(new Prng((ulong)seed));
            try
            {
                answered += Check(query, responder.AnswerUdp(query), DnsResponder.UdpBytesMax);
                Check(query, responder.AnswerTcp(query), DnsResponder.TcpBytesMax);
            }
            catch (Exception exception)
            {
                throw new InvalidOperationException($"seed {seed}: {Convert.ToHexString(query)}", exception);
            }
        }

        Assert.InRange(answered, _count / 4, _count);
    }

    private static int Check(byte[] query, ReadOnlyMemory<byte> answer, int bytesMax)
    {
        if (answer.IsEmpty)
        {
            return 0;
        }

        Assert.InRange(answer.Length, DnsQuery.HeaderBytes, bytesMax);
        Assert.Equal(query.AsSpan(..2), answer.Span[..2]);
        DnsMessage.Read(answer);
        return 1;
    }

    // A valid query with some changed bytes, perhaps shorter or longer, or only random bytes.
    private static byte[] Next(Prng prng)
    {
        var query = DnsMessage.Query(
            _names[prng.NextBelow(_names.Length)],
            (DnsType)prng.NextBelow(40),
            (ushort)prng.Next(),
            prng.NextBelow(2) == 0 ? null : (ushort)prng.Next());
        var bytes = prng.NextBelow(10) == 0 ? new byte[prng.NextBelow(600)] : query;
        var changes = bytes == query ? prng.NextBelow(4) : bytes.Length;
        for (var i = 0; i < changes; i++)
        {
            bytes[prng.NextBelow(bytes.Length)] = (byte)prng.Next();
        }

        return prng.NextBelow(4) switch
        {
            0 => bytes[..prng.NextBelow(bytes.Length + 1)],
            1 => [.. bytes, .. new byte[prng.NextBelow(20)]],
            _ => bytes,
        };
    }
}
