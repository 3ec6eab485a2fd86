using Sampan.Base;

namespace Sampan.Regions.Protocol;

/// <summary>The command that raises the revision of a region. It has the same effect if it arrives twice.</summary>
internal static class RevisionRaise
{
    /// <summary>The highest revision that it accepts. Later writes must not overflow a signed number.</summary>
    public const ulong RevisionMax = 1UL << 62;

    /// <summary>Encodes the command.</summary>
    public static byte[] Encode(ulong least)
    {
        var body = new ByteWriter();
        body.UInt64(least);
        return RegionFormat.Command(RegionCommandKind.RaiseRevision, body);
    }

    /// <summary>Returns the revision in the body of a command; null if the body is invalid.</summary>
    public static ulong? Decode(ReadOnlyMemory<byte> body)
    {
        var reader = new ByteReader(body);
        var least = reader.UInt64();
        return reader.IsComplete && least <= RevisionMax ? least : null;
    }
}
