using System.Diagnostics;
using System.Globalization;

namespace Sampan.Load.Queues;

/// <summary>Counts what all programs write to the disk of the temporary directory. Needs Linux.</summary>
/// <remarks>
/// The counter of a process cannot be used. When a byte changes, it counts a whole folio of the page cache, up to
/// 2 MiB, although only the changed block is written.
/// </remarks>
internal static class DiskCounter
{
    private const int SectorBytes = 512;
    private const int WrittenSectorsField = 6;

    /// <summary>Syncs the file system, and returns the written bytes; NaN if it is not on a disk.</summary>
    public static double ReadWrittenBytes()
    {
        Run("sync", "--file-system", Path.GetTempPath());
        var counters = Path.Combine("/sys/dev/block", Run("stat", "--format=%Hd:%Ld", Path.GetTempPath()), "stat");
        return File.Exists(counters)
            ? SectorBytes * double.Parse(
                File.ReadAllText(counters).Split(' ', StringSplitOptions.RemoveEmptyEntries)[WrittenSectorsField],
                CultureInfo.InvariantCulture)
            : double.NaN;
    }

    private static string Run(string program, params string[] arguments)
    {
        using var process = Process.Start(
            new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true, UseShellExecute = false })!;
        return process.StandardOutput.ReadToEnd().Trim();
    }
}
