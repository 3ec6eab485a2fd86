using System.Globalization;
using System.Text;
using Sampan.Base;
using Sampan.Model;

namespace Sampan.Placement.Tests.Fixture;

/// <summary>
/// A region of a <see cref="SimulatedCluster"/>. Its keys are numbers, and all have the same size and load.
/// </summary>
internal sealed class SimulatedRegion
{
    /// <summary>The number of the region.</summary>
    public required ulong Region { get; init; }

    /// <summary>The first key.</summary>
    public int Start { get; set; }

    /// <summary>The first key after the range; equal to <see cref="Start"/> if the region is empty.</summary>
    public int End { get; set; }

    /// <summary>The version of the range.</summary>
    public ulong Version { get; set; } = 1;

    /// <summary>The members.</summary>
    public required Configuration Members { get; set; }

    /// <summary>The store of the leader.</summary>
    public required ulong Leader { get; set; }

    /// <summary>The size.</summary>
    public long Bytes { get; set; }

    /// <summary>The load.</summary>
    public long Requests { get; set; }

    /// <summary>The range; null if the region is empty.</summary>
    public KeyRange? Range => Start == End ? null : KeyRange.Between(KeyOf(Start), KeyOf(End));

    /// <summary>Whether it is a queue region, which never has a range.</summary>
    public bool IsQueue => RegionNumber.IsQueue(Region);

    /// <summary>Moves keys at one end to another region.</summary>
    public void MoveTo(SimulatedRegion target, bool isAtEnd, int keys)
    {
        var (bytes, requests) = (Bytes * keys / (End - Start), Requests * keys / (End - Start));
        var first = isAtEnd ? End - keys : Start;
        (target.Start, target.End) = target.Start == target.End
            ? (first, first + keys)
            : (Math.Min(target.Start, first), Math.Max(target.End, first + keys));
        (Start, End) = isAtEnd ? (Start, first) : (first + keys, End);
        (Bytes, target.Bytes) = (Bytes - bytes, target.Bytes + bytes);
        (Requests, target.Requests) = (Requests - requests, target.Requests + requests);
        Version = target.Version = Math.Max(Version, target.Version) + 1;
    }

    private static byte[] KeyOf(int key) => Encoding.ASCII.GetBytes(key.ToString("d9", CultureInfo.InvariantCulture));
}
