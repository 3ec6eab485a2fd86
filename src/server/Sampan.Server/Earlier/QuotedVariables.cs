using Sampan.Io;
using Sampan.Server.Members;
using Sampan.Server.Options;

namespace Sampan.Server.Earlier;

/// <summary>Finds a store that was created with the blanks or quotes of a variable in its path or token.</summary>
internal static class QuotedVariables
{
    /// <summary>Returns the options to start with; null if there is no such store.</summary>
    public static ServerOptions? Find(Settings settings, IFileSystem files)
    {
        if (settings.AsWritten is not { } written || TryRead(written, files) is not { } former)
        {
            return null;
        }

        if (!HasStore(former, files))
        {
            return null;
        }

        return TryRead(settings, files) is { } present && HasStore(present, files) ? present : former;
    }

    private static bool HasStore(ServerOptions options, IFileSystem files) =>
        StoredStore.ReadIdentity(options.DataPath, files) is { } stored
        && (stored.ClusterId == options.ClusterId || KnownMembers.Read(files, options.DataPath).Length > 0);

    private static ServerOptions? TryRead(Settings settings, IFileSystem files)
    {
        try
        {
            return StoredStore.Read(settings, files);
        }
        catch (SettingException)
        {
            return null;
        }
    }
}
