using Sampan.Base;
using Sampan.Sessions;

namespace Sampan.Regions.Protocol;

/// <summary>The limits and the query of the frozen views that a region keeps for scans that are snapshots.</summary>
internal static class ViewFormat
{
    /// <summary>How long a view is kept without a renewal.</summary>
    public const long LifeTicks = 5 * TimeSpan.TicksPerMinute;

    /// <summary>How many ranges a get of single keys freezes at most.</summary>
    public const int RangesOfGetMax = 16;

    /// <summary>How many snapshots a region keeps. A get displaces no more of them than a scan does.</summary>
    public const int SnapshotsMax = 1024;

    /// <summary>Encodes the query for a page of a view. Without the view, the answer is <c>NotHere</c>.</summary>
    public static byte[] EncodeScan(UInt128 snapshot, in KeyRange range, RegionQueryKind kind, int keysMax)
    {
        var body = new ByteWriter();
        body.UInt128(snapshot);
        body.Range(range);
        body.Byte((byte)kind);
        body.Int32(keysMax);
        return RequestFormat.EncodeQuery([RegionFormat.Version, (byte)RegionQueryKind.ScanView], body.Written);
    }

    /// <summary>Returns the keys of such a query; null if it has none.</summary>
    public static KeyRange? RangeOf(ByteReader body)
    {
        body.UInt128();
        return body.Range();
    }
}
