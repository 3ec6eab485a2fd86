using Microsoft.Win32.SafeHandles;
using Sampan.Cli.Commands;

namespace Sampan.Cli.Snapshots;

/// <summary>Standard input and output in the place of a backup file.</summary>
internal static class BackupPipes
{
    /// <summary>The file name that stands for them.</summary>
    public const string Name = "-";

    /// <summary>The error if the stream is a terminal.</summary>
    public const string NoPipe = "FILE is \"-\", but a terminal cannot carry a backup; use a pipe, or name a file.";

    /// <summary>Opens standard output. The console's own stream would hide that its reader has exited.</summary>
    public static Stream OpenOutput() => OperatingSystem.IsWindows()
        ? Console.OpenStandardOutput()
        : new FileStream(new SafeFileHandle(1, ownsHandle: false), FileAccess.Write, bufferSize: 0);

    /// <summary>
    /// Runs an action on a backup, and returns why it failed, or null. Standard input is copied to a temporary file
    /// that only its owner can read, because the checksum at the end must be verified before anything is used.
    /// </summary>
    public static async Task<string?> UseAsync(string path, Action<string> use, CancellationToken cancellation)
    {
        if (path is not Name)
        {
            return DirectoryFailures.Of(path, () => use(path)) is not { } failure ? null
                : File.Exists(path) ? failure
                : $"{failure} {DatedBackups.Describe(path)}".TrimEnd();
        }

        if (!Console.IsInputRedirected)
        {
            return NoPipe;
        }

        string? copy = null;
        try
        {
            copy = Path.GetTempFileName();
            var (input, file) = (Console.OpenStandardInput(), File.OpenWrite(copy));
            await using (file)
            {
                // The stream ignores the token while it waits.
                await input.CopyToAsync(file, cancellation).WaitAsync(cancellation);
            }

            return DirectoryFailures.Of(copy, () => use(copy))?.Replace(copy, "the input", StringComparison.Ordinal);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return $"The input cannot be copied to {Path.GetTempPath()} (TMPDIR): {exception.Message}";
        }
        catch (OperationCanceledException)
        {
            return "The input was canceled, so nothing was changed.";
        }
        finally
        {
            if (copy is not null)
            {
                File.Delete(copy);
            }
        }
    }
}
