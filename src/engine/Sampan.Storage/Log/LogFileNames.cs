using System.Globalization;

namespace Sampan.Storage.Log;

/// <summary>File names in the log's directory. Files with other names are ignored.</summary>
internal static class LogFileNames
{
    private const string SegmentEnd = ".log";
    private const string SpareEnd = ".spare";
    private const string UnfinishedEnd = ".tmp";

    /// <summary>Returns the name of a segment.</summary>
    public static string Segment(ulong sequence) => Of(sequence, SegmentEnd);

    /// <summary>Returns the name of a preallocated segment.</summary>
    public static string PreallocatedName(ulong number) => Of(number, SpareEnd);

    /// <summary>
    /// Returns the name of a file that is still being filled with zeros. Such files are deleted at the start.
    /// </summary>
    public static string Unfinished(ulong number) => Of(number, UnfinishedEnd);

    /// <summary>Whether the name belongs to a segment, and which number it has.</summary>
    public static bool TrySegment(string name, out ulong sequence) => TryParse(name, SegmentEnd, out sequence);

    /// <summary>Whether the name belongs to a preallocated segment.</summary>
    public static bool TryPreallocatedName(string name, out ulong number) => TryParse(name, SpareEnd, out number);

    /// <summary>Whether the name belongs to an unfinished file.</summary>
    public static bool TryUnfinished(string name, out ulong number) => TryParse(name, UnfinishedEnd, out number);

    private static string Of(ulong number, string end) => number.ToString("x16", CultureInfo.InvariantCulture) + end;

    private static bool TryParse(string name, string end, out ulong number)
    {
        number = 0;
        return name.Length == 16 + end.Length
            && name.EndsWith(end, StringComparison.Ordinal)
            && ulong.TryParse(
                name.AsSpan(0, 16), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out number)
            && string.Equals(Of(number, end), name, StringComparison.Ordinal);
    }
}
