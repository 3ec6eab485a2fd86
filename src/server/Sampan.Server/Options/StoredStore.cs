using Sampan.Io;
using Sampan.Server.Earlier;
using Sampan.Server.Logging;
using Sampan.Server.Members;
using Sampan.Storage.Identity;
using Sampan.Store;

namespace Sampan.Server.Options;

/// <summary>Reads the settings for the data directory that they name, which may already contain a store.</summary>
internal static class StoredStore
{
    /// <summary>
    /// Returns the options for <see cref="MemberStart"/>. Throws <see cref="SettingException"/> for a wrong setting,
    /// and <see cref="ServerFailedException"/> for an unusable directory. Writes nothing.
    /// </summary>
    public static ServerOptions ReadOptions(Settings settings, IFileSystem files) =>
        QuotedVariables.Find(settings, files) ?? Read(settings, files);

    /// <summary>Like <see cref="ReadOptions"/>, but does not try the original values of variables.</summary>
    internal static ServerOptions Read(Settings settings, IFileSystem files)
    {
        var path = ServerOptions.DataPathOf(settings, ServerOptions.NameOf(settings));
        var options = ServerOptions.From(settings, hasMembers: KnownMembers.Read(files, path).Length > 0);
        return InitialMember.Fit(options, settings["initial-cluster-token"], files);
    }

    /// <summary>
    /// Returns null if the directory contains no store. Throws <see cref="ServerFailedException"/> if the directory
    /// cannot be read or is in use.
    /// </summary>
    internal static StoreIdentity? ReadIdentity(string path, IFileSystem files)
    {
        try
        {
            using var directory = StoreDirectory.OpenForReading(files, Path.GetFullPath(path));
            return directory.Identity;
        }
        catch (StoreRefusedException exception) when (exception.Reason == StoreRefusal.NoStore)
        {
            return null;
        }
        catch (StoreRefusedException exception) when (exception.Reason == StoreRefusal.Locked)
        {
            throw Unusable(StoreDirectory.InUse(Path.GetFullPath(path)));
        }
        catch (StoreRefusedException exception)
        {
            throw Unusable(exception);
        }
        catch (FileSystemException exception)
        {
            throw Unusable(exception);
        }
    }

    private static ServerFailedException Unusable(Exception cause)
    {
        var text = new OperatorText([]);
        return new(FailureTexts.OfStart(cause, text.AfterDamage, text.Of) ?? cause.Message, cause);
    }
}
