using System.Buffers.Binary;
using Sampan.Etcd.Machine.Messages;

namespace Sampan.Etcd.Machine.Leases;

/// <summary>
/// The bytes of commands and queries for many leases, and of their results. All numbers are little-endian and have 8
/// bytes.
/// </summary>
internal static class LeaseCodec
{
    private const int NumberBytes = sizeof(long);
    private const int ExpiredBytes = 2 * NumberBytes;

    /// <summary>Encodes the command that renews these leases.</summary>
    public static byte[] EncodeRenewal(IReadOnlyList<long> leases) =>
        Encode((byte)EtcdCommandKind.LeaseRenewal, leases);

    /// <summary>Encodes a query for the leader about these leases.</summary>
    public static byte[] Encode(EtcdQueryKind kind, IReadOnlyList<long> leases) => Encode((byte)kind, leases);

    /// <summary>
    /// Encodes the command that ends these leases, if they were not renewed since, until it has deleted
    /// <paramref name="keysMax"/> keys. Without leases it changes nothing.
    /// </summary>
    public static byte[] EncodeExpiry(long keysMax, ReadOnlySpan<LeaseRecord> leases)
    {
        var bytes = new byte[1 + NumberBytes + (leases.Length * ExpiredBytes)];
        bytes[0] = (byte)EtcdCommandKind.LeaseExpiry;
        Write(bytes.AsSpan(1), 0, keysMax);
        for (var i = 0; i < leases.Length; i++)
        {
            Write(bytes.AsSpan(1), 1 + (2 * i), leases[i].Id);
            Write(bytes.AsSpan(1), 2 + (2 * i), (long)leases[i].RenewedAt);
        }

        return bytes;
    }

    /// <summary>Returns the number of leases in the content of a renewal.</summary>
    public static int CountRenewed(ReadOnlySpan<byte> message) => message.Length / NumberBytes;

    /// <summary>Returns the number of leases in the content of an expiry.</summary>
    public static int CountExpired(ReadOnlySpan<byte> message) => message.Length / ExpiredBytes;

    /// <summary>Decodes the response to a renewal.</summary>
    public static LeaseRenewal DecodeRenewal(ReadOnlySpan<byte> response)
    {
        var numbers = DecodeNumbers(response);
        return new LeaseRenewal(numbers[0], (ulong)numbers[1], numbers.AsMemory(2));
    }

    /// <summary>Decodes the response to a query for the remaining time.</summary>
    public static TimeSpan? DecodeRemaining(ReadOnlySpan<byte> response) =>
        DecodeNumbers(response)[0] is >= 0 and var ticks ? TimeSpan.FromTicks(ticks) : null;

    /// <summary>Encodes the result of such a query: no error and the ticks, or -1 without a lease.</summary>
    internal static byte[] EncodeRemaining(TimeSpan? remaining)
    {
        var bytes = new byte[1 + NumberBytes];
        Write(bytes.AsSpan(1), 0, remaining?.Ticks ?? -1);
        return bytes;
    }

    /// <summary>Encodes the result of a renewal: no error, the revision, the term and each time to live.</summary>
    internal static byte[] EncodeRenewed(HeaderValues header, ReadOnlySpan<long> ttls)
    {
        var bytes = new byte[1 + ((2 + ttls.Length) * NumberBytes)];
        Write(bytes.AsSpan(1), 0, header.Revision);
        Write(bytes.AsSpan(1), 1, (long)header.Term);
        for (var i = 0; i < ttls.Length; i++)
        {
            Write(bytes.AsSpan(1), 2 + i, ttls[i]);
        }

        return bytes;
    }

    /// <summary>Whether the content of a command can be a renewal.</summary>
    internal static bool IsRenewal(ReadOnlySpan<byte> message) =>
        message.Length >= NumberBytes && message.Length % NumberBytes == 0;

    /// <summary>Whether the content of a command can be an expiry.</summary>
    internal static bool IsExpiry(ReadOnlySpan<byte> message) =>
        message.Length >= NumberBytes && (message.Length - NumberBytes) % ExpiredBytes == 0;

    /// <summary>Decodes numbers.</summary>
    internal static long[] DecodeNumbers(ReadOnlySpan<byte> bytes)
    {
        var numbers = new long[bytes.Length / NumberBytes];
        for (var i = 0; i < numbers.Length; i++)
        {
            numbers[i] = BinaryPrimitives.ReadInt64LittleEndian(bytes[(i * NumberBytes)..]);
        }

        return numbers;
    }

    private static byte[] Encode(byte kind, IReadOnlyList<long> leases)
    {
        var bytes = new byte[1 + (leases.Count * NumberBytes)];
        bytes[0] = kind;
        for (var i = 0; i < leases.Count; i++)
        {
            Write(bytes.AsSpan(1), i, leases[i]);
        }

        return bytes;
    }

    private static void Write(Span<byte> bytes, int position, long number) =>
        BinaryPrimitives.WriteInt64LittleEndian(bytes[(position * NumberBytes)..], number);
}
