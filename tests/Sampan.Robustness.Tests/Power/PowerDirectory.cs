using System.Diagnostics;

namespace Sampan.Robustness.Tests.Power;

/// <summary>
/// A directory in which disks are mounted. When its owner ends for any reason, even if it is killed, a small script
/// ends the processes that use the directory, unmounts the disks and deletes the directory. The script waits for the
/// end of its input.
/// </summary>
internal sealed class PowerDirectory : IDisposable
{
    private const string CleaningUp = """
        trap '' INT HUP TERM
        cat > /dev/null
        for process in /proc/[0-9]*; do
            [ "$process" = "/proc/$$" ] || ! grep -qsF "$ROOM" "$process/cmdline" || kill -9 "${process#/proc/}"
        done
        for image in "$ROOM"/*.image; do
            fsfreeze --unfreeze "${image%.image}"
            umount "${image%.image}" || umount -l "${image%.image}"
        done
        rm -rf "$ROOM"
        """;

    private readonly Process _cleaner;

    /// <summary>Creates an empty directory.</summary>
    public PowerDirectory()
    {
        var start = new ProcessStartInfo("bash", ["-c", CleaningUp])
        {
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardError = true,
            Environment = { ["ROOM"] = Path },
        };
        _cleaner = Process.Start(start) ?? throw new InvalidOperationException("bash could not be started");
    }

    /// <summary>The path of the directory.</summary>
    public string Path { get; } = Directory.CreateTempSubdirectory("sampan-power").FullName;

    /// <summary>Ends its processes, unmounts its disks and deletes it.</summary>
    public void Dispose()
    {
        _cleaner.StandardInput.Close();
        _cleaner.WaitForExit();
        _cleaner.Dispose();
    }
}
