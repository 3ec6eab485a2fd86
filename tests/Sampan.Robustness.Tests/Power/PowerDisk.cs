using System.Diagnostics;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Sampan.Robustness.Tests.Power;

/// <summary>
/// A file system in a file that simulates power failures: all unsynced data and names are lost, and every call fails
/// until it is mounted again.
/// </summary>
internal sealed class PowerDisk
{
    // The minimum size of mkfs.xfs. The file is sparse, so it uses only the space of the written data.
    private const long SizeBytesMin = 320L << 20;

    // _IOR('X', 125, u32), which exists in XFS and ext4. The flag means that the journal is not written either.
    private const nuint GoingDown = 0x8004587D;
    private const uint WithoutJournal = 2;

    private readonly string _image;
    private readonly string _kind;
    private int _cuts;

    /// <summary>
    /// Creates and mounts an empty file system ("ext4" or "xfs") in a subdirectory of <paramref name="room"/>.
    /// </summary>
    public PowerDisk(PowerDirectory room, string name, string kind, long sizeBytes = SizeBytesMin)
    {
        Path = System.IO.Path.Combine(room.Path, name);
        _image = $"{Path}.image";
        _kind = kind;
        using (var image = File.Create(_image))
        {
            image.SetLength(sizeBytes);
        }

        Run($"mkfs.{kind}", "-q", kind == "xfs" ? "-f" : "-F", _image);
        Directory.CreateDirectory(Path);
        Mount();
    }

    /// <summary>The mount point.</summary>
    public string Path { get; }

    /// <summary>
    /// The number of power failures after which unsynced data was lost that was written immediately before.
    /// </summary>
    public int Forgotten { get; private set; }

    /// <summary>Simulates a power failure.</summary>
    public void Cut()
    {
        using var unsynced = File.OpenHandle(NameOfUnsynced(++_cuts), FileMode.CreateNew, FileAccess.Write);
        RandomAccess.Write(unsynced, "unsynced"u8, 0);
        var flags = WithoutJournal;
        if (Control(unsynced, GoingDown, ref flags) != 0)
        {
            throw new IOException($"{Path} cannot be shut down: error {Marshal.GetLastPInvokeError()}");
        }
    }

    /// <summary>Uses all space but these bytes.</summary>
    public void Fill(long leftBytes)
    {
        // Smaller and smaller parts, because a large one needs some blocks for its description.
        for (var part = new FileInfo(_image).Length; part >= 1024; part /= 2)
        {
            if (leftBytes == 0 || new DriveInfo(Path).AvailableFreeSpace - part >= leftBytes)
            {
                // It fails if there is less space.
                Run("sh", "-c", $"fallocate -l {part} \"$(mktemp \"$0/filler.XXXXXX\")\" || true", Path);
            }
        }
    }

    /// <summary>Makes all writes wait until <see cref="Thaw"/>.</summary>
    public void Freeze() => Run("fsfreeze", "--freeze", Path);

    /// <summary>Lets the writes continue.</summary>
    public void Thaw() => Run("fsfreeze", "--unfreeze", Path);

    /// <summary>Frees the space that <see cref="Fill"/> used.</summary>
    public void Free() => Array.ForEach(Directory.GetFiles(Path, "filler.*"), File.Delete);

    /// <summary>Mounts the file system again. No process may have open files on it.</summary>
    public void Restore()
    {
        try
        {
            Run("umount", Path);
        }
        catch (IOException exception)
        {
            throw new IOException($"{exception.Message} Open are: {OpenFiles()}", exception);
        }

        // A mount namespace that was created meanwhile has a copy of the mount, which keeps the failed file system
        // alive. Deleting the mount point removes all copies.
        Directory.Delete(Path);
        Directory.CreateDirectory(Path);
        Mount();
        var unsynced = new FileInfo(NameOfUnsynced(_cuts));
        Forgotten += unsynced is { Exists: true, Length: > 0 } ? 0 : 1;
        unsynced.Delete();
    }

    // The C function is variadic, but on Linux this does not matter for these argument types.
    [DllImport("libc", EntryPoint = "ioctl", SetLastError = true)]
    private static extern int Control(SafeFileHandle file, nuint request, ref uint argument);

    private static void Run(string program, params string[] arguments)
    {
        using var process = Process.Start(new ProcessStartInfo(program, arguments)
        {
            UseShellExecute = false,
            RedirectStandardError = true,
            RedirectStandardOutput = true,
        }) ?? throw new IOException($"{program} could not be started");
        var said = process.StandardError.ReadToEnd();
        process.WaitForExit();
        if (process.ExitCode != 0)
        {
            throw new IOException($"{program}: {said.Trim()}");
        }
    }

    // Lists the open files that prevent the unmount. A stopped store must have closed all its files (I-61).
    private string OpenFiles() => string.Join(
        ", ",
        Directory.EnumerateDirectories("/proc")
            .Where(process => char.IsAsciiDigit(System.IO.Path.GetFileName(process)[0]))
            .SelectMany(process => Directory.EnumerateFiles($"{process}/fd"))
            .Select(link => new FileInfo(link).LinkTarget)
            .Where(target => target?.StartsWith(Path, StringComparison.Ordinal) == true));

    private string NameOfUnsynced(int cut) => System.IO.Path.Combine(Path, $"unsynced.{cut}");

    private void Mount() => Run("mount", "-t", _kind, "-o", "loop", _image, Path);
}
