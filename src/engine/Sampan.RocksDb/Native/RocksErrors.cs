using System.Runtime.InteropServices;
using Sampan.Io;

namespace Sampan.RocksDb.Native;

/// <summary>Converts RocksDB's errors, which are texts in memory that the caller must free.</summary>
internal static class RocksErrors
{
    private const string NoSpace = "IO error: No space left on device";

    /// <summary>
    /// Throws if a call has failed. Damaged data counts as a failed device, because a disk that returns other bytes
    /// than it got can no longer be trusted.
    /// </summary>
    public static void ThrowIfAny(nint error, string operation, string folder)
    {
        if (error == 0)
        {
            return;
        }

        var text = Marshal.PtrToStringUTF8(error) ?? string.Empty;
        Database.Free(error);
        var failure = text.StartsWith(NoSpace, StringComparison.Ordinal) ? FileFailure.NoSpace : FileFailure.Device;
        throw new FileSystemException(failure, operation, folder, text);
    }
}
