using System.Globalization;

namespace Sampan.TestSupport.Processes;

/// <summary>
/// Limits the memory of a process as a container does, with a control group inside that of the test. Version 2 of
/// control groups allows no such group, so there the process only gets the heap limit that a container causes.
/// </summary>
public sealed class MemoryLimit : IDisposable
{
    private readonly string[] _groups;
    private readonly long _bytes;

    /// <summary>Creates separate limits for so many processes.</summary>
    public MemoryLimit(int processes, long bytes)
    {
        _bytes = bytes;
        _groups =
        [
            .. from line in File.ReadLines("/proc/self/cgroup")
               let fields = line.Split(':', 3)
               where fields[1] is "memory"
               from number in Enumerable.Range(0, processes)
               select $"/sys/fs/cgroup/memory{fields[2]}/sampan-{Environment.ProcessId}-{number}",
        ];
        foreach (var group in _groups)
        {
            Directory.CreateDirectory(group);
            File.WriteAllText($"{group}/memory.limit_in_bytes", bytes.ToString(CultureInfo.InvariantCulture));
        }
    }

    /// <summary>Whether the kernel kills a process above the limit.</summary>
    public bool IsEnforced => _groups.Length > 0;

    /// <summary>Returns the words that precede the command of the process with this number.</summary>
    public string[] PrefixOf(int number) => IsEnforced
        ? ["sh", "-c", "echo $$ > \"$0/cgroup.procs\" && exec \"$@\"", _groups[number]]
        : ["env", $"DOTNET_GCHeapHardLimit={_bytes / 4 * 3:X}"];

    /// <summary>Deletes the groups. Their processes must have ended.</summary>
    public void Dispose() => Array.ForEach(_groups, group => Directory.Delete(group));
}
