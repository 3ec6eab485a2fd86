using System.Globalization;

namespace Sampan.Io;

/// <summary>
/// Reads how long the threads of this process's control group have waited for a CPU. That includes the effects of a
/// limit and of other containers, which the number of processors does not show.
/// </summary>
internal static class CpuPressure
{
    /// <summary>Returns the sum of the waits; zero on a system without control groups of version 2.</summary>
    public static TimeSpan ReadWaitTime() => ReadWaitTime(root: "/");

    /// <summary>The same, with the files of the kernel below another folder.</summary>
    public static TimeSpan ReadWaitTime(string root)
    {
        const string Unified = "0::/", Total = "total=";
        try
        {
            var group = File.ReadLines(Path.Combine(root, "proc/self/cgroup"))
                .FirstOrDefault(line => line.StartsWith(Unified, StringComparison.Ordinal));
            if (group is null)
            {
                return TimeSpan.Zero;
            }

            // The first line is "some avg10=0.00 avg60=0.00 avg300=0.00 total=MICROSECONDS".
            var some = File.ReadLines(Path.Combine(root, "sys/fs/cgroup", group[Unified.Length..], "cpu.pressure"));
            var total = some.FirstOrDefault()?.Split(Total)[^1];
            return long.TryParse(total, CultureInfo.InvariantCulture, out var microseconds)
                ? TimeSpan.FromMicroseconds(microseconds)
                : TimeSpan.Zero;
        }
        catch (IOException)
        {
            return TimeSpan.Zero;
        }
        catch (UnauthorizedAccessException)
        {
            return TimeSpan.Zero;
        }
    }
}
