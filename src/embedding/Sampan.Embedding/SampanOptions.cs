using System.Globalization;
using Sampan.Composition;
using Sampan.Io;

namespace Sampan;

/// <summary>
/// The settings of a store. With a host they are the section <c>Sampan</c> of its configuration. They are checked
/// before a port or a file is opened.
/// </summary>
public sealed record SampanOptions
{
    private const string StoreMark = "{Store}";

    /// <summary>The name of the cluster. Stores of other clusters are refused.</summary>
    public string Cluster { get; set; } = "sampan";

    /// <summary>
    /// The ID of this store, above 0. It belongs to the data directory and is never given to another store.
    /// </summary>
    public ulong Store { get; set; } = 1;

    /// <summary>
    /// The stores of the cluster, including this one: ID and address (<c>host:port</c>) for connections between stores.
    /// Without an entry, this store is alone and opens no port. A host creates such a store only in the environment
    /// Development, so that a misspelled section cannot begin a separate cluster on each instance.
    /// </summary>
    public IDictionary<ulong, string> Stores { get; set; } = new Dictionary<ulong, string>();

    /// <summary>
    /// The stores that create the groups together at their first start. Every other store waits until a
    /// membership change adds it. A store without data needs this setting if <see cref="Stores"/> has several entries.
    /// It has no effect on a store that has been in use, so it may name stores that have left the cluster.
    /// </summary>
    public IList<ulong> Founders { get; set; } = [];

    /// <summary>
    /// The data directory. It is created if it does not exist. <c>{Store}</c> stands for the ID of this store, so that
    /// stores can share their settings.
    /// </summary>
    public string DataPath { get; set; } = "sampan-data/{Store}";

    /// <summary>
    /// How long a leader can be silent before the other stores elect a new one. It must be more than 20 times the
    /// round trip between stores, including a disk write.
    /// </summary>
    public TimeSpan ElectionTimeout { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// How many groups this store can have. Each file of the log has 11 KB for every one, and there are at least three
    /// files. After an increase, restart the store.
    /// </summary>
    public int GroupsMax { get; set; } = 1400;

    /// <summary>How long a request may take, with all its repetitions.</summary>
    public TimeSpan RequestTimeout { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Whether a leader answers reads without asking the other stores, for a limited time after it has heard from them.
    /// This is faster, but returns old data if the clock of a store runs at a wrong speed.
    /// </summary>
    public bool LeaseReads { get; set; }

    /// <summary>
    /// The priorities of stores in the elections of the application's groups, by store ID; by default 1. Each store
    /// applies its own entry when it starts or joins a group, and the store with the highest entry then takes over.
    /// A store with 0 leads only while no other store can.
    /// </summary>
    public IDictionary<ulong, int> Priorities { get; set; } = new Dictionary<ulong, int>();

    /// <summary>
    /// Whether this store, after a restart, spreads the leaders of the groups in <see cref="Groups{TState}"/> evenly.
    /// </summary>
    public bool SpreadLeaders { get; set; } = true;

    /// <summary>
    /// The time between snapshots of the application's groups that have changed, from a second to 30 days; zero for no
    /// snapshots by time.
    /// </summary>
    public TimeSpan SnapshotInterval { get; set; }

    /// <summary>
    /// The size of a group's new log entries at which it takes a snapshot, at least 65,536. If its last snapshot is
    /// larger, that size counts. With 0, the store chooses. A state on disk compacts its log instead.
    /// </summary>
    public long SnapshotLogBytes { get; set; }

    /// <summary>The bandwidth of all snapshots that this store sends, at least 65,536; 0: no limit.</summary>
    public long SnapshotBytesPerSecond { get; set; }

    /// <summary>
    /// Lets one build of the application continue although it changes a stored state, drops a part of it, or begins a
    /// group that a restore lacks. The value is the ID of that build, which the refusal prints. It has no effect on any
    /// other build.
    /// </summary>
    public string? AcceptChanges { get; set; }

    /// <summary>
    /// Certificates for the connections between stores. All stores of a cluster use TLS, or none does. A store whose
    /// address is no loopback address needs them, or <see cref="SampanCertificates.None"/>.
    /// </summary>
    public SampanCertificates? Certificates { get; set; }

    /// <summary>Whether a store without data needs <see cref="Stores"/>, as in a host outside Development.</summary>
    internal bool RequiresStores { get; set; }

    /// <summary>The full path of the data directory.</summary>
    internal string FullDataPath => FullPathOf(DataPath.Trim().Replace(
        StoreMark, Store.ToString(CultureInfo.InvariantCulture), StringComparison.OrdinalIgnoreCase));

    /// <summary>The full path of the folder with the data of all stores that share these settings.</summary>
    internal string SharedDataPath
    {
        get
        {
            var path = DataPath.Trim();
            var mark = path.IndexOf(StoreMark, StringComparison.OrdinalIgnoreCase);
            // The rest of the name keeps the folder before the mark apart from a part of a name.
            var folder = mark < 0 ? null : Path.GetDirectoryName(path[..mark] + "_");
            return folder is null ? FullDataPath : FullPathOf(Path.Combine(".", folder));
        }
    }

    /// <summary>
    /// Throws an <see cref="ArgumentException"/> that names the setting, its value and what is allowed.
    /// </summary>
    public void Validate() => OptionRules.Check(this);

    private static string FullPathOf(string path) =>
        Path.TrimEndingDirectorySeparator(Path.GetFullPath(FileNames.Resolve(path)));
}
