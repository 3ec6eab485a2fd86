using System.Net;
using Sampan.Io;
using Sampan.Model;
using Sampan.Sessions;

namespace Sampan.Composition;

/// <summary>
/// The rules for <see cref="SampanOptions"/>. Each message names the setting, its value and what is allowed.
/// </summary>
internal static class OptionRules
{
    /// <summary>Short enough for a local network, and long enough for a disk write.</summary>
    public static readonly TimeSpan ElectionTimeoutMin = TimeSpan.FromMilliseconds(100);

    // A file of the log has at most 1 GiB.
    private const int GroupsLimit = 90_000;

    private static readonly TimeSpan _electionTimeoutMax = TimeSpan.FromMinutes(1);

    /// <summary>Throws an <see cref="ArgumentException"/> for the first setting that breaks a rule.</summary>
    public static void Check(SampanOptions options)
    {
        Require(options.Cluster.Trim().Length > 0, nameof(options.Cluster), options.Cluster, "a name");
        Require(options.Store > 0, nameof(options.Store), $"{options.Store}", "above 0");
        CheckStores(options);
        Require(
            options.DataPath.Trim().Length > 0 && FileNames.IsPath(options.DataPath),
            nameof(options.DataPath),
            options.DataPath,
            "a path; JSON needs two backslashes for one");
        Require(
            options.ElectionTimeout >= ElectionTimeoutMin && options.ElectionTimeout <= _electionTimeoutMax,
            nameof(options.ElectionTimeout),
            $"{options.ElectionTimeout}",
            $"from {ElectionTimeoutMin} to {_electionTimeoutMax}");
        Require(
            options.GroupsMax is > 0 and <= GroupsLimit,
            nameof(options.GroupsMax),
            $"{options.GroupsMax}",
            $"from 1 to {GroupsLimit}");
        // The group recognizes a repeated command as long as it knows its session.
        var longest = SessionTable.Lifetime / 4;
        Require(
            options.RequestTimeout > TimeSpan.Zero && options.RequestTimeout <= longest,
            nameof(options.RequestTimeout),
            $"{options.RequestTimeout}",
            $"above 0 and at most {longest}");
        Require(
            options.SnapshotBytesPerSecond is 0 or >= 64 * 1024,
            nameof(options.SnapshotBytesPerSecond),
            $"{options.SnapshotBytesPerSecond}",
            "at least 64KiB, or 0 for no limit");
        Require(
            options.SnapshotLogBytes is 0 or >= 64 * 1024,
            nameof(options.SnapshotLogBytes),
            $"{options.SnapshotLogBytes}",
            "at least 64KiB, or 0 for the default");
        Require(
            options.SnapshotInterval == TimeSpan.Zero || options.SnapshotInterval.TotalSeconds is >= 1 and <= 2_592_000,
            nameof(options.SnapshotInterval),
            $"{options.SnapshotInterval}",
            "from a second to 30 days, or 0 for no snapshots by time");
        Require(
            string.IsNullOrWhiteSpace(options.AcceptChanges)
                || Guarding.BuildId.TryParse(options.AcceptChanges) is not null,
            nameof(options.AcceptChanges),
            $"{options.AcceptChanges}",
            "the eight hexadecimal digits that a refusal has printed");
        foreach (var (store, priority) in options.Priorities)
        {
            Require(
                priority >= 0 && (store == options.Store || options.Stores.ContainsKey(store)),
                $"{nameof(options.Priorities)}:{store}",
                $"{priority}",
                "0 or more, and belong to one of Stores");
        }

        if (options.Certificates is { IsNone: false } files)
        {
            CheckFile(files.Certificate, nameof(files.Certificate));
            CheckFile(files.Key, nameof(files.Key));
            CheckFile(files.Authority, nameof(files.Authority));
        }
    }

    /// <summary>Checks the new <see cref="SampanOptions.Stores"/> of a store that runs.</summary>
    public static void CheckChange(SampanOptions before, SampanOptions after)
    {
        Require(
            after.Stores.Count > 0 || before.Stores.Count == 0,
            nameof(after.Stores),
            string.Empty,
            "the addresses of all stores, including this one");
        CheckStores(after);
    }

    /// <summary>Checks that a port beyond loopback has certificates, or a decision against them.</summary>
    public static void CheckPort(SampanOptions options)
    {
        if (options.Certificates is null && options.Stores.TryGetValue(options.Store, out var own))
        {
            Require(
                IPAddress.IsLoopback(AddressText.EndpointOf(AddressText.Read(own)).Address),
                nameof(options.Certificates),
                string.Empty,
                $"the files Certificate, Key and Authority, because any machine that reaches {own} could connect as a "
                + "store. If only your stores can reach that port, set Sampan:Certificates to None, or use "
                + "SampanCertificates.None");
        }
    }

    /// <summary>The stores that create the groups.</summary>
    public static ICollection<ulong> FoundersOf(SampanOptions options) => options.Founders.Count > 0 ? options.Founders
        : options.Stores.Count > 0 ? options.Stores.Keys
        : [options.Store];

    /// <summary>
    /// Checks that a store without data knows its cluster, and can create the groups if it is a founder. Later the
    /// other founders may have left the cluster.
    /// </summary>
    public static void CheckFirstStart(SampanOptions options)
    {
        Require(
            options.Stores.Count > 0 || !options.RequiresStores,
            nameof(options.Stores),
            string.Empty,
            "the addresses of all stores outside the environment Development. Check the spelling of the section "
            + $"Sampan. To run this store alone, list it, as in Stores:{options.Store} = 127.0.0.1:7001");

        // Otherwise, enough stores that are meant to join could begin a second history among themselves.
        Require(
            options.Founders.Count > 0 || options.Stores.Count <= 1,
            nameof(options.Founders),
            string.Empty,
            "the IDs of the stores that create the groups, because this store has no data. For a new cluster, list all "
            + $"stores, as in Founders = {string.Join(',', options.Stores.Keys.Order())}. To join a cluster, list only "
            + "stores that it already has");
        var stores = options.Stores.Keys.Append(options.Store).Distinct().Order().ToArray();
        foreach (var founder in options.Founders.Contains(options.Store) ? options.Founders : [])
        {
            Require(
                stores.Contains(founder),
                nameof(options.Founders),
                $"{founder}",
                $"one of Stores ({string.Join(", ", stores)})");
        }
    }

    private static void CheckStores(SampanOptions options)
    {
        var addresses = new Dictionary<StoreAddress, ulong>();
        foreach (var (store, text) in options.Stores)
        {
            var setting = $"{nameof(options.Stores)}:{store}";
            Require(store > 0, setting, text, "named by an ID above 0");
            Require(AddressText.TryRead(text, out var address), setting, text, "an address like 10.0.0.1:7001");
            Require(
                addresses.TryAdd(address, store),
                setting,
                text,
                $"another address than that of store {addresses[address]}");
        }

        var known = string.Join(", ", options.Stores.Keys.Order());
        Require(
            options.Stores.Count == 0 || options.Stores.ContainsKey(options.Store),
            nameof(options.Store),
            $"{options.Store}",
            $"one of Stores ({known})");
    }

    private static void CheckFile(string path, string name) => Require(
        path.Length > 0 && File.Exists(path),
        $"{nameof(SampanOptions.Certificates)}:{name}",
        path,
        "the path of an existing PEM file");

    private static void Require(bool condition, string setting, string value, string allowed)
    {
        if (!condition)
        {
            throw new ArgumentException($"{setting} is \"{value}\"; it must be {allowed}.", setting);
        }
    }
}
