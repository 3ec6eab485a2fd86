using Sampan.Base;
using Sampan.Regions.Machine.Format;
using Sampan.Regions.Machine.State;

namespace Sampan.Regions.Machine.Writes;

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

    /// <summary>Executes the command. The result describes the region.</summary>
    public static RegionResult Apply(RegionState state, ReadOnlyMemory<byte> body)
    {
        var reader = new ByteReader(body);
        var least = reader.UInt64();
        if (!reader.IsComplete || least > RevisionMax)
        {
            return new RegionResult { Status = RegionStatus.Invalid };
        }

        state.Revision = Math.Max(state.Revision, least);
        return new RegionResult { Status = RegionStatus.Done, Revision = state.Revision, Region = state.Report };
    }
}
