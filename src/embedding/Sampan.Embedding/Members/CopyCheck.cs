using System.Text;
using Sampan.Composition;
using Sampan.Io;
using Sampan.Model;

namespace Sampan.Members;

/// <summary>Refuses to start a copy of a data directory, before it connects to the original cluster.</summary>
internal static class CopyCheck
{
    // An administrator writes the store's next address into this file.
    private const string AnnouncementName = "new-address";

    /// <summary>Throws a <see cref="SampanException"/> if an open store is a copy.</summary>
    public static void Check(SampanOptions options, IFileSystem files, StoreHost host)
    {
        // A store without an address connects to no other store.
        if (!options.Stores.TryGetValue(options.Store, out var text))
        {
            return;
        }

        var given = AddressText.Read(text);
        var recorded = host.Statuses.SelectMany(status => status.Configuration.Members.ToArray())
            .Where(member => member.Address is not null)
            .ToLookup(member => member.Store == host.Self, member => member.Address ?? string.Empty);
        var own = recorded[true].Distinct(StringComparer.Ordinal).ToArray();
        var peers = recorded[false].Distinct(StringComparer.Ordinal).ToArray();
        var path = Path.Combine(options.FullDataPath, AnnouncementName);
        var facts = new CopyFacts(
            HasPeers: peers.Length > 0,
            HasUnannouncedAddress: own.Length > 0 && !Contains([.. own, ReadAnnouncement(files, path)], given),
            ListsPeer: EmbeddedSettings.PeersOf(options).Any(one => Contains(peers, new(one.Host, one.Port))));
        if (facts.IsCopy)
        {
            throw new SampanException(
                $"The data directory {options.FullDataPath} belongs to store {options.Store} at {own[0]}, but this "
                + $"store has the address {given}, and Stores lists none of the other members "
                + $"({string.Join(", ", peers)}). A copy of a store would corrupt the original cluster, so create a "
                + "second cluster from backups. To move the store, list the present members. If all stores have "
                + $"moved, write {given} into the file {path}.");
        }
    }

    private static bool Contains(string[] texts, StoreAddress address) => Array.Exists(
        texts,
        text => AddressText.TryRead(text, out var one) && one.Port == address.Port
            && string.Equals(one.Host, address.Host, StringComparison.OrdinalIgnoreCase));

    private static string ReadAnnouncement(IFileSystem files, string path)
    {
        if (!files.FileExists(path))
        {
            return string.Empty;
        }

        // Some shells and editors write a byte order mark.
        using var file = files.Open(path, FileOpenMode.Read);
        var bytes = new byte[4 * StoreAddress.BytesMax];
        using var reader = new StreamReader(new MemoryStream(bytes, 0, file.Read(0, bytes)), Encoding.UTF8);
        return reader.ReadToEnd();
    }
}
