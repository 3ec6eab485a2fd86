using System.ComponentModel;
using Sampan.Io;
using Sampan.Storage.Identity;

namespace Sampan.Server.Options;

/// <summary>
/// Adapts the settings to the store that the data directory already contains. At the first start, the IDs of the
/// cluster and its members are computed from peer URLs and token. After that, the IDs in the directory are used, as in
/// etcd.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class StoredStore
{
    /// <summary>
    /// Returns the options to start with. They differ from the given ones in two cases: 1. The directory contains the
    /// only member of a cluster, and the settings also name only one member, with another address or token. No other
    /// store knows the old IDs, so the member can keep them. 2. An earlier release created the store with a variable
    /// whose blanks or quotes are now removed. In all other cases, the start compares the IDs and refuses a directory
    /// that belongs to another store. Writes nothing.
    /// </summary>
    public static ServerOptions Fit(ServerOptions options, Settings settings, IFileSystem files)
    {
        var stored = IdentityIn(options.DataPath, files);
        if (IsOf(stored, options))
        {
            return options;
        }

        if (settings.AsWritten is { } written && TryFrom(written) is { } former
            && IsOf(IdentityIn(former.DataPath, files), former))
        {
            return former;
        }

        if (stored is null || options.Members.Count != 1)
        {
            return options;
        }

        // The cluster ID is a hash of the IDs of all initial members. If the hash of this ID alone equals the stored
        // cluster ID, this store was the only initial member.
        var self = options.Self with { Id = stored.Store.Value };
        return ClusterMember.ClusterIdOf([self]) == stored.ClusterId
            ? options with { Members = [self], Self = self }
            : options;
    }

    private static bool IsOf(StoreIdentity? stored, ServerOptions options) =>
        stored is not null && stored.ClusterId == options.ClusterId && stored.Store.Value == options.Self.Id;

    private static ServerOptions? TryFrom(Settings settings)
    {
        try
        {
            return ServerOptions.From(settings);
        }
        catch (SettingException)
        {
            return null;
        }
    }

    /// <summary>Also null if the directory cannot be read or is in use. The start reports that.</summary>
    internal static StoreIdentity? IdentityIn(string path, IFileSystem files)
    {
        try
        {
            using var directory = StoreDirectory.OpenForReading(files, Path.GetFullPath(path));
            return directory.Identity;
        }
        catch (StoreRefusedException)
        {
            return null;
        }
        catch (FileSystemException)
        {
            return null;
        }
    }
}
