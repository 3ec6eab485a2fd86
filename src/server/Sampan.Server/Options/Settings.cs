namespace Sampan.Server.Options;

/// <summary>
/// The settings of a server, from flags, environment variables (<c>SAMPAN_NAME</c>, then <c>ETCD_NAME</c>) and a
/// settings file. The first source that has a value takes precedence.
/// </summary>
internal sealed class Settings
{
    /// <summary>The prefix of Sampan's environment variables.</summary>
    public const string Prefix = "SAMPAN_";

    /// <summary>The variable that names the settings file.</summary>
    public const string FileVariable = Prefix + FileSuffix;

    private const string EtcdPrefix = "ETCD_";
    private const string FileSuffix = "CONFIG_FILE";

    // Variables of Sampan's own tests (docs/internals/testing.md). They can also be set in shells that start servers.
    private static readonly string[] _testVariables =
    [
        "ACCEPT", "CONFORMANCE", "CRASHES", "CUTS", "FUZZ", "MOVES", "POSTGRES", "RANDOM_SEEDS", "ROT", "ROUNDS",
        "SEED", "SEEDED_BUG", "SEEDS", "STRESS", "SYNCS",
    ];

    private readonly Dictionary<string, Given> _given;

    private Settings(Dictionary<string, Given> given) => _given = given;

    /// <summary>All settings.</summary>
    public static IReadOnlyList<Setting> All { get; } =
    [
        new() { Name = "name", Default = "default", Help = "This member's name, unique in the cluster." },
        new() { Name = "data-dir", Default = "", Help = "Data directory; NAME.sampan by default." },
        new()
        {
            Name = "zone", Default = "",
            Help = "Failure domain of this member, such as a rack; the replicas of a key are in different zones.",
        },
        new()
        {
            Name = "listen-client-urls", Default = "http://localhost:2379",
            Help = "URLs to listen on for clients, with an IP address or localhost, separated by commas.",
        },
        new()
        {
            Name = "advertise-client-urls", Default = "",
            Help = "Client URLs that the member list shows, separated by commas; listen-client-urls by default.",
        },
        new()
        {
            Name = "listen-metrics-urls", Default = "",
            Help = "More URLs for /health, /livez, /readyz and /metrics, separated by commas; none by default.",
        },
        new()
        {
            Name = DnsAddress.Setting, Default = "",
            Help = "Address for DNS queries for service.sampan, such as 127.0.0.1:8600; none by default.",
        },
        new()
        {
            Name = ConsulAddress.Setting, Default = "",
            Help = "Address for Consul clients, such as 127.0.0.1:8500; none by default.",
        },
        new()
        {
            Name = QueueSettings.Listen, Default = "",
            Help = "Address for Kafka clients of the message queue, such as 127.0.0.1:9092; none by default. "
                + "Further listeners follow as ,NAME=ADDRESS.",
        },
        new()
        {
            Name = QueueSettings.Advertise, Default = "",
            Help = "Host and port at which Kafka clients reach this member; by default, the listen address. "
                + "Further listeners follow as ,NAME=HOST:PORT.",
        },
        new()
        {
            Name = QueueSettings.SessionTimeout, Default = "45s",
            Help = "Time without a heartbeat after which a consumer with group.protocol=consumer loses its partitions.",
        },
        new()
        {
            Name = QueueSettings.Partitions, Default = "3",
            Help = "Partitions of a topic that is created on first use; 0: clients must create topics explicitly.",
        },
        new()
        {
            Name = QueueSettings.RebalanceDelay, Default = "0",
            Help = "Milliseconds for which the first rebalance of a consumer group waits for another consumer.",
        },
        new()
        {
            Name = QueueSettings.RequireReplicas, Default = "true", IsSwitch = true,
            Help = "Refuse a topic that asks for more replicas than the cluster has; false: only warn.",
        },
        new()
        {
            Name = QueueSettings.SkipOffsets, Default = "0",
            Help = "Offsets to skip after a restore, recovery or rescue; clock: they jump to the time.",
        },
        new()
        {
            Name = QueueSettings.GroupRetention, Default = "7d",
            Help = "Time after which a consumer group without members and commits is deleted, with its offsets.",
        },
        new()
        {
            Name = QueueSettings.Producers, Default = "0",
            Help = "Idempotent producers that all partitions remember together. With 0, it depends on the memory.",
        },
        new()
        {
            Name = "listen-peer-urls", Default = "http://localhost:2380",
            Help = "URLs to listen on for other members, separated by commas.",
        },
        new()
        {
            Name = "initial-advertise-peer-urls", Default = "http://localhost:2380",
            Help = "URL at which other members reach this one; the same as in initial-cluster.",
        },
        new()
        {
            Name = "initial-cluster", Default = "",
            Help = "All initial members, as NAME=URL,NAME=URL; only this one by default.",
        },
        new()
        {
            Name = "initial-cluster-state", Default = "new",
            Help = "new: start a cluster; existing: join a running one, after `sampan member add`.",
        },
        new()
        {
            Name = "initial-cluster-token", Default = "sampan-cluster",
            Help = "Distinguishes clusters whose members have the same URLs.",
        },
        new()
        {
            Name = "strict-reconfig-check", Default = "true", IsSwitch = true,
            Help = "Rejects membership changes that put the quorum at risk.",
        },
        new() { Name = "heartbeat-interval", Default = "100", Help = "Time between heartbeats, in milliseconds." },
        new()
        {
            Name = "election-timeout", Default = "1000",
            Help = "Time without a leader before an election, in milliseconds; at least 5 heartbeats.",
        },
        new()
        {
            Name = "election-round-trip", Default = "10",
            Help = "Longest expected round trip of a vote request, including the disk sync, in milliseconds; "
                + "election-timeout must be more than 20 times this value.",
        },
        new()
        {
            Name = "snapshot-count", Default = "100000",
            Help = "Minimum number of log entries between two snapshots; 0: the default.",
        },
        new()
        {
            Name = "snapshot-growth", Default = "100",
            Help = "How much the log must grow before the next snapshot, as a percentage of the last snapshot's size.",
        },
        new()
        {
            Name = "snapshot-bytes-per-second", Default = "0",
            Help = "Bandwidth limit for the copies of replicas that this member sends, such as 20MiB; 0 for none.",
        },
        new() { Name = "max-request-bytes", Default = "1572864", Help = "Maximum size of a request in bytes." },
        new()
        {
            Name = "max-concurrent-streams", Default = "4096",
            Help = "Maximum number of concurrent calls on one client connection.",
        },
        new() { Name = "max-txn-ops", Default = "128", Help = "Maximum number of operations in a transaction." },
        new()
        {
            Name = "cors", Default = "",
            Help = "Origins that may use the JSON API, as http://HOST, separated by commas; *: all; none by default.",
        },
        new()
        {
            Name = "enable-ui", Default = "false", IsSwitch = true,
            Help = "Serve a web page with the state of the cluster and its keys, at /ui/ of the client URLs.",
        },
        new()
        {
            Name = "alarm-file", Default = "",
            Help = "JSON file that names the receivers of alarms; without one, they are only logged.",
        },
        new()
        {
            Name = "users-dir", Default = "",
            Help = "Folder with the passwords and permissions of users. With it, every request needs a user.",
        },
        new()
        {
            Name = "first-backup-within", Default = "",
            Help = "Alarm if no `backup save --alarm-after` succeeds in time; 0: none; not set: 26h for a cluster.",
        },
        new()
        {
            Name = AlarmRoots.Name, Default = "",
            Help = "Key prefixes besides /sampan whose alarms are sent; not set: every Root that has services.",
        },
        new()
        {
            Name = "cluster-name", Default = "",
            Help = "Name of the cluster in alarm messages; the cluster ID by default.",
        },
        new()
        {
            Name = "auto-compaction-mode", Default = "periodic",
            Help = "Unit of auto-compaction-retention: periodic for an age, revision for a number of revisions.",
        },
        new()
        {
            Name = "auto-compaction-retention", Default = "0",
            Help = "History to keep, such as 30m, 10 (hours) or 1000 (revisions); 0: all; not set: all that fits.",
        },
        new()
        {
            Name = "auth-token", Default = "simple",
            Help = "Type of user tokens: simple, or jwt,sign-method=RS256,pub-key=FILE,priv-key=FILE,ttl=5m.",
        },
        new()
        {
            Name = "auth-token-ttl", Default = "0",
            Help = "Seconds for which a simple token is valid; 0: no limit; not set: until it is unused for an hour.",
        },
        new()
        {
            Name = "quota-backend-bytes", Default = "0",
            Help = "Bytes of data above which puts are refused; 0: a quarter of memory, at most 2 GiB; -1: no limit.",
        },
        new()
        {
            Name = "watch-progress-notify-interval", Default = "10m",
            Help = "Time between progress notifications of idle watchers, such as 30s or 1h; at least 100ms.",
        },
        new()
        {
            Name = "file-check-time", Default = "24h",
            Help = "Time between checks of all files for damage; at least 10s; 0: none.",
        },
        new()
        {
            Name = "corrupt-check-time", Default = "1h",
            Help = "Time between comparisons of the members' data; at least 10s; 0: none.",
        },
        new()
        {
            Name = "experimental-corrupt-check-time", Default = "",
            Help = "The name of the same setting in etcd 3.5.",
        },
        new()
        {
            Name = "experimental-watch-progress-notify-interval", Default = "",
            Help = "The name of the same setting in etcd 3.5.",
        },
        .. TlsFlags.All,
    ];

    /// <summary>
    /// Collects all settings. Throws <see cref="SettingException"/> for an unknown name, for a flag without a value
    /// (often an unset variable of a script), for a file that cannot be read, and for a setting of etcd that the server
    /// refuses (<see cref="EtcdSettings"/>).
    /// </summary>
    /// <param name="flags">Flags by name, without dashes.</param>
    /// <param name="environment">
    /// All environment variables. A variable without a value counts as unset. Blanks, line ends and quotes around a
    /// value are removed, because files of variables often contain them, and not every program that reads such files
    /// removes them.
    /// </param>
    /// <param name="filePath">
    /// The settings file. If null, SAMPAN_CONFIG_FILE or ETCD_CONFIG_FILE names it; if neither is set, there is none.
    /// </param>
    public static Settings Gather(
        IReadOnlyDictionary<string, string> flags,
        IReadOnlyDictionary<string, string> environment,
        string? filePath)
    {
        var settings = new Settings(new Dictionary<string, Given>(StringComparer.Ordinal));
        RefuseEmpty(filePath, "--config-file");
        filePath ??= FileOf(environment, Prefix) ?? FileOf(environment, EtcdPrefix);
        if (filePath is not null)
        {
            settings.AddFile(filePath);
        }

        settings.AddVariables(environment, EtcdPrefix);
        settings.AddVariables(environment, Prefix);
        foreach (var (name, value) in flags)
        {
            settings.AddFlag(name, value);
        }

        settings.Ignored = settings.WithoutEffect();
        return settings;
    }

    /// <summary>Settings of etcd that were given but have no effect, for the log.</summary>
    public IReadOnlyList<string> Ignored { get; private set; } = [];

    /// <summary>
    /// The settings with the original values of variables, including blanks and quotes, with which old stores were
    /// created. Null if no variable has blanks or quotes around its value.
    /// </summary>
    internal Settings? AsWritten => _given.Values.All(given => given.Written is null)
        ? null
        : new Settings(_given.ToDictionary(
            pair => pair.Key,
            pair => pair.Value with { Value = pair.Value.Written ?? pair.Value.Value },
            StringComparer.Ordinal))
        { Ignored = Ignored };

    /// <summary>Returns the value of a setting, or its default.</summary>
    public string this[string name] => _given.TryGetValue(name, out var given)
        ? given.Value
        : All.Single(setting => string.Equals(setting.Name, name, StringComparison.Ordinal)).Default;

    /// <summary>Whether a setting was given.</summary>
    public bool IsGiven(string name) => _given.ContainsKey(name);

    /// <summary>
    /// Creates the exception for a value that is not allowed. Its message names the source of the value.
    /// </summary>
    public SettingException Wrong(string name, string allowed) =>
        new($"{SourceOf(name)} is '{VisibleText.Of(this[name])}'; it must be {allowed}.");

    /// <summary>Returns the flag, the variable, or the key with its file, that has given a setting.</summary>
    public string SourceOf(string name) => _given.TryGetValue(name, out var given) ? given.Source : $"--{name}";

    private static void RefuseEmpty(string? value, string source)
    {
        if (value is not null && string.IsNullOrWhiteSpace(value))
        {
            throw new SettingException($"{source} is empty; give it a value, or leave it out.");
        }
    }

    private static bool IsOwn(string name) => Find(name) is not null;

    private static Setting? Find(string name) =>
        All.FirstOrDefault(setting => string.Equals(setting.Name, name, StringComparison.Ordinal));

    private static SettingException Unknown(string source) =>
        new($"{VisibleText.Of(source)}: there is no such setting; `sampan server --help` lists them.");

    private static string? FileOf(IReadOnlyDictionary<string, string> environment, string prefix) =>
        environment.TryGetValue(prefix + FileSuffix, out var written) && Clean(written) is { Length: > 0 } path
            ? path
            : null;

    private static string Clean(string written)
    {
        var value = written.Trim();
        return value.Length > 1 && value[0] is '"' or '\'' && value[^1] == value[0] ? value[1..^1].Trim() : value;
    }

    // A variable with lower-case letters is not one of etcd's, so it keeps its name.
    private static string NameOf(string variable, string prefix) => variable.Any(char.IsAsciiLetterLower)
        ? variable
        : variable[prefix.Length..].Replace('_', '-').ToLowerInvariant();

    private void AddFile(string path)
    {
        var keys = new HashSet<string>(StringComparer.Ordinal);
        foreach (var setting in SettingsFile.Read(path))
        {
            var source = $"{setting.Key} in {path}";
            if (!keys.Add(setting.Key))
            {
                throw new SettingException($"{VisibleText.Of(source)} is given twice.");
            }

            var name = IsOwn(setting.Key)
                ? setting.Key
                : EtcdSettings.NameOf(setting.Key) ?? throw Unknown(source);
            if (Find(name) is { IsSwitch: false, IsList: false } && !setting.IsText)
            {
                throw new SettingException($"{source} must be a string or a number.");
            }

            if (!string.IsNullOrWhiteSpace(setting.Value))
            {
                _given[name] = new Given(setting.Value, source, setting.Key);
            }
        }
    }

    private void AddVariables(IReadOnlyDictionary<string, string> environment, string prefix)
    {
        foreach (var (variable, written) in environment.OrderBy(pair => pair.Key, StringComparer.Ordinal))
        {
            if (!variable.StartsWith(prefix, StringComparison.Ordinal)
                || string.Equals(variable, prefix + FileSuffix, StringComparison.Ordinal))
            {
                continue;
            }

            var value = Clean(written);
            var name = NameOf(variable, prefix);
            if (value.Length == 0 || (!IsOwn(name) && ServiceVariables.Contains(variable, value)))
            {
                continue;
            }

            var isOfEtcd = string.Equals(prefix, EtcdPrefix, StringComparison.Ordinal);
            if (isOfEtcd || IsOwn(name))
            {
                _given[name] = new Given(value, variable, variable)
                {
                    Written = string.Equals(value, written, StringComparison.Ordinal) ? null : written,
                };
            }
            else if (!_testVariables.Contains(variable[prefix.Length..], StringComparer.Ordinal))
            {
                throw Unknown($"the environment variable {variable}");
            }
        }
    }

    private void AddFlag(string name, string value)
    {
        var source = $"--{name}";
        if (IsOwn(name))
        {
            RefuseEmpty(value, source);
        }
        else if (!EtcdSettings.All.ContainsKey(name))
        {
            throw Unknown(source);
        }

        _given[name] = new Given(value, source, source);
    }

    private List<string> WithoutEffect()
    {
        var found = new List<string>();
        foreach (var (name, given) in _given.OrderBy(pair => pair.Key, StringComparer.Ordinal))
        {
            var setting = EtcdSettings.Of(name);
            if (IsOwn(name) || !setting.IsAskedBy(given.Value))
            {
                continue;
            }

            if (setting.Refusal is not null)
            {
                var value = setting.IsSecret ? "set" : $"'{VisibleText.Of(given.Value)}'";
                throw new SettingException($"{given.Source} is {value}, but {setting.Refusal}");
            }

            found.Add(setting.Note is not null && given.Value.Contains(setting.NoteSubject, StringComparison.Ordinal)
                ? $"{given.Label} ({setting.Note})"
                : given.Label);
        }

        return found;
    }

    /// <summary>A value and its source.</summary>
    /// <param name="Value">The effective value.</param>
    /// <param name="Source">The flag, the variable, or the key with its file.</param>
    /// <param name="Label">The source without the file.</param>
    private sealed record Given(string Value, string Source, string Label)
    {
        /// <summary>The original value of a variable, if blanks or quotes were removed; else null.</summary>
        public string? Written { get; init; }
    }
}
