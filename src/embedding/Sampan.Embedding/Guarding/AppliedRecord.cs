using Sampan.Base;
using Sampan.Model;

namespace Sampan.Guarding;

/// <summary>
/// What a replica has applied, and with which code. It is written before any caller gets a result, but rarely synced.
/// </summary>
/// <remarks>See docs/internals/disk-format.md. The head has its own checksum, so it outlasts a torn write.</remarks>
/// <param name="Build">The <see cref="GuardRules.Build"/> that has applied the last command.</param>
/// <param name="IsOutvoted">Whether the majority had another state.</param>
/// <param name="AgreedIndex">See <see cref="ReplicaFacts.AgreedIndex"/>.</param>
/// <param name="CopiedIndex">See <see cref="ReplicaFacts.CopiedIndex"/>.</param>
internal readonly record struct AppliedRecord(uint Build, bool IsOutvoted, ulong AgreedIndex, ulong CopiedIndex)
{
    private const byte Format = 1;

    /// <summary>The <see cref="GuardRules.BootTicks"/> of that store; 0 if only the head above is intact.</summary>
    public long BootTicks { get; init; }

    /// <summary>Whether that store was about to stop in an orderly way, or a command had failed.</summary>
    public bool IsClosed { get; init; }

    /// <summary>The last command.</summary>
    public LogId Last { get; init; }

    /// <summary>The <see cref="ResultTotals"/> after it.</summary>
    public ReadOnlyMemory<byte> Results { get; init; }

    /// <summary>The index of the command after which the state had the digest <see cref="State"/>.</summary>
    public ulong StateIndex { get; init; }

    /// <summary>The bytes of a <see cref="Json.StateDigest"/>.</summary>
    public ReadOnlyMemory<byte> State { get; init; }

    /// <summary>Whether the replicas differed, and no state had a majority.</summary>
    public bool IsDisputed { get; init; }

    /// <inheritdoc cref="ReplicaFacts.IsCheckpointUntried"/>
    public bool IsCheckpointUntried { get; init; }

    /// <summary>Decodes a record; null if its head is damaged, or has another format.</summary>
    public static AppliedRecord? TryDecode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        var format = reader.Byte();
        var build = reader.UInt32();
        var isOutvoted = reader.Flag();
        _ = reader.Flag(); // Reserved.
        var head = new AppliedRecord(build, isOutvoted, reader.UInt64(), reader.UInt64());
        if (format != Format || !IsIntact(ref reader, bytes.Span))
        {
            return null;
        }

        var whole = head with
        {
            BootTicks = reader.Int64(),
            IsClosed = reader.Flag(),
            Last = new LogId(reader.UInt64(), reader.UInt64()),
            Results = reader.Bytes(),
            StateIndex = reader.UInt64(),
            State = reader.Bytes(),
        };
        if (!IsIntact(ref reader, bytes.Span))
        {
            return head;
        }

        var flagged = whole with { IsDisputed = reader.Flag(), IsCheckpointUntried = reader.Flag() };
        return !reader.IsDamaged && ChecksumOfFlags(bytes.Span[..^reader.Left]) == reader.UInt32() ? flagged : whole;
    }

    /// <summary>Encodes the record.</summary>
    public void Write(ByteWriter writer)
    {
        writer.Clear();
        writer.Byte(Format);
        writer.UInt32(Build);
        writer.Flag(IsOutvoted);
        writer.Byte(0); // Reserved.
        writer.UInt64(AgreedIndex, CopiedIndex);
        writer.UInt32(Crc32C.Of(writer.Written));
        writer.Int64(BootTicks);
        writer.Flag(IsClosed);
        writer.UInt64(Last.Term, Last.Index);
        writer.Bytes(Results.Span);
        writer.UInt64(StateIndex);
        writer.Bytes(State.Span);
        writer.UInt32(Crc32C.Of(writer.Written));
        writer.Flag(IsDisputed);
        writer.Flag(IsCheckpointUntried);
        writer.UInt32(ChecksumOfFlags(writer.Written));
    }

    // It ties the flags to the previous checksum. One over all bytes would be the same for each intact record.
    private static uint ChecksumOfFlags(ReadOnlySpan<byte> bytes) => Crc32C.Of(bytes[^(sizeof(uint) + 2)..]);

    private static bool IsIntact(ref ByteReader reader, ReadOnlySpan<byte> all) =>
        Crc32C.Of(all[..^reader.Left]) == reader.UInt32() && !reader.IsDamaged;
}
