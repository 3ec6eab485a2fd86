using System.Buffers.Binary;

namespace Sampan.Etcd.Machine.Maintenance;

/// <summary>
/// The hash that a member has calculated of its keys at a revision. Members replicate their reports, so that each one
/// can compare its data with that of the others.
/// </summary>
/// <param name="Member">The ID of the member.</param>
/// <param name="Revision">The revision.</param>
/// <param name="CompactRevision">
/// The last compacted revision at that time. Hashes with different ones cannot be compared.
/// </param>
/// <param name="Hash">The hash, as <c>HashKV</c> returns it.</param>
internal readonly record struct HashReport(ulong Member, long Revision, long CompactRevision, uint Hash)
{
    private const int Bytes = (3 * sizeof(long)) + sizeof(uint);

    /// <summary>Encodes the command.</summary>
    public byte[] Encode()
    {
        var bytes = new byte[1 + Bytes];
        bytes[0] = (byte)EtcdCommandKind.HashReport;
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(1), Member);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(9), Revision);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(17), CompactRevision);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(25), Hash);
        return bytes;
    }

    /// <summary>Decodes the content of the command. Returns false if it has another length.</summary>
    internal static bool TryDecode(ReadOnlySpan<byte> message, out HashReport report)
    {
        report = message.Length != Bytes
            ? default
            : new HashReport(
                BinaryPrimitives.ReadUInt64LittleEndian(message),
                BinaryPrimitives.ReadInt64LittleEndian(message[8..]),
                BinaryPrimitives.ReadInt64LittleEndian(message[16..]),
                BinaryPrimitives.ReadUInt32LittleEndian(message[24..]));
        return message.Length == Bytes;
    }
}
