namespace Sampan.Server.Options;

/// <summary>
/// Defines how the server treats each setting of etcd 3.3 to 3.7 that is not in <see cref="Settings.All"/>, given as a
/// flag, as a variable or in a file. The server refuses a setting that protects the data or decides who is a member.
/// Without it, every client could access the data, or each member would start its own cluster. The server accepts all
/// others, and the log lists them.
/// </summary>
internal static class EtcdSettings
{
    private const string UnknownTls = "this version has no such setting for TLS. Remove it, and use those that "
        + "`sampan server --help` lists.";

    private const string NoPassword = "this version has no such password. Remove the setting; `etcdctl user add` sets "
        + "the passwords of users.";

    private const string NoDiscovery = "this version has no discovery. Remove the setting, and list all members in "
        + "--initial-cluster.";

    private const string OnlyGateway = "etcd connects to itself with it";

    private const string ServedWithClients = "/metrics and /health are at listen-client-urls";

    private const string NoInitialCheck =
        "members compare their data at the interval corrupt-check-time, not at startup";

    // Parts of names that request protection. An unknown variable may belong to a later etcd or to a container image.
    private static readonly string[] _tlsWords = ["ca", "cert", "cipher", "crl", "security", "tls"];

    // Objects of etcd's settings file, and the prefix of the flags for their values.
    private static readonly (string Name, string Prefix)[] _sections =
    [
        ("client-transport-security", ""), ("peer-transport-security", "peer-"), ("discovery-config", "discovery-"),
        ("socket-options", "socket-"),
    ];

    /// <summary>The settings, by name.</summary>
    public static IReadOnlyDictionary<string, EtcdSetting> All { get; } = new IEnumerable<EtcdSetting>[]
    {
        // Logs, metrics and traces.
        Accepted(
            "log-format", "log-level", "log-output", "log-outputs", "log-package-levels", "log-rotation-config-json",
            "logger", "metrics", "distributed-tracing-address", "distributed-tracing-instance-id",
            "distributed-tracing-sampling-rate", "distributed-tracing-service-name", "warning-apply-duration",
            "warning-unary-request-duration"),
        AcceptedSwitches("debug", "enable-distributed-tracing", "enable-log-rotation", "enable-pprof"),
        [
            new() { Name = "listen-client-http-urls", Note = ServedWithClients },
        ],

        // Details of etcd's own storage, connections and checks.
        Accepted(
            "backend-batch-interval", "backend-batch-limit",
            "backend-bbolt-freelist-type", "bcrypt-cost", "bootstrap-defrag-threshold-megabytes",
            "compact-hash-check-time", "compaction-batch-limit", "compaction-sleep-interval",
            "downgrade-check-time", "grpc-keepalive-interval", "grpc-keepalive-min-time",
            "grpc-keepalive-timeout", "max-learners", "max-snapshots", "max-wals",
            "raft-read-timeout", "raft-write-timeout", "snapshot-catchup-entries", "v2-deprecation"),
        AcceptedSwitches(
            "compact-hash-check-enabled", "enable-grpc-gateway", "enable-lease-checkpoint",
            "enable-lease-checkpoint-persist", "enable-v2", "initial-election-tick-advance",
            "memory-mlock", "next-cluster-version-compatible", "pre-vote", "socket-reuse-address", "socket-reuse-port",
            "stop-grpc-service-on-defrag", "txn-mode-write-with-shared-buffer",
            "unsafe-no-fsync"),
        Accepted("enable-v2v3"),

        // In its settings file, etcd spells this name differently from the flag.
        Accepted("snapshot-catch-up-entries"),
        [
            new() { Name = "initial-corrupt-check", IsSwitch = true, Note = NoInitialCheck },
            new() { Name = "feature-gates", Note = NoInitialCheck, NoteSubject = "InitialCorruptCheck" },
            new() { Name = "wal-dir", Note = "the log is in data-dir" },
            new() { Name = "client-cert-file", Note = OnlyGateway },
            new() { Name = "client-key-file", Note = OnlyGateway },
        ],

        // These have no effect without the settings below, which are refused.
        Accepted(
            "discovery-cacert", "discovery-cert", "discovery-dial-timeout", "discovery-fallback",
            "discovery-keepalive-time", "discovery-keepalive-timeout", "discovery-key", "discovery-proxy",
            "discovery-request-timeout", "discovery-srv-name", "proxy-dial-timeout", "proxy-failure-wait",
            "proxy-read-timeout", "proxy-refresh-interval", "proxy-write-timeout"),
        AcceptedSwitches(
            "discovery-insecure-skip-tls-verify", "discovery-insecure-transport", "peer-skip-client-san-verification"),
        [
            new() { Name = "discovery-password", IsSecret = true },
            new() { Name = "discovery-user", IsSecret = true },
        ],

        // Settings that protect the data.
        Refused("this version has --trusted-ca-file instead.", "ca-file"),
        Refused("this version has --peer-trusted-ca-file instead.", "peer-ca-file"),
        [
            new()
            {
                Name = "host-whitelist", Default = "*",
                Refusal = "this version serves requests for every host name. Remove the setting to start without the "
                    + "check.",
            },
        ],

        // Settings that decide who is a member.
        Refused(NoDiscovery, "discovery", "discovery-endpoints", "discovery-srv", "discovery-token"),
        RefusedSwitches(
            "this version cannot make a new cluster of a member's data when it starts. Remove the setting; if the "
            + "majority is lost for good, use `sampan recover`.",
            "force-new-cluster"),
        [
            new()
            {
                Name = "proxy", Default = "off",
                Refusal = "this version has no proxy. Remove the setting to start a member.",
            },
        ],
    }.SelectMany(WithExperimentalNames).ToDictionary(setting => setting.Name, StringComparer.Ordinal);

    /// <summary>
    /// Returns the setting with this name. A name that is not in the table is accepted, unless it requests protection.
    /// </summary>
    internal static EtcdSetting Of(string name)
    {
        if (All.TryGetValue(name, out var known))
        {
            return known;
        }

        var words = name.Split('-');
        var isSecret = words.Contains("password", StringComparer.Ordinal);
        return new EtcdSetting
        {
            Name = name,
            IsSwitch = true,
            IsSecret = isSecret,
            Refusal = isSecret ? NoPassword
                : words.Intersect(_tlsWords, StringComparer.Ordinal).Any() ? UnknownTls
                : null,
        };
    }

    /// <summary>Returns the flag name of a key in etcd's settings file; null if etcd does not have the key.</summary>
    internal static string? NameOf(string key)
    {
        var end = key.IndexOf('.', StringComparison.Ordinal);
        var at = Array.FindIndex(
            _sections, section => string.Equals(section.Name, end < 0 ? key : key[..end], StringComparison.Ordinal));
        if (end < 0)
        {
            return at >= 0 || All.ContainsKey(key) ? key : null;
        }

        if (at < 0)
        {
            return null;
        }

        var prefix = _sections[at].Prefix;
        var nested = key[(end + 1)..];
        return nested.StartsWith("allowed-", StringComparison.Ordinal)
            ? $"{(prefix.Length > 0 ? prefix : "client-")}cert-{nested}"
            : prefix + nested;
    }

    // In etcd 3.3 to 3.6, many of these names have a prefix that later versions dropped.
    private static IEnumerable<EtcdSetting> WithExperimentalNames(IEnumerable<EtcdSetting> settings) => settings
        .SelectMany(IEnumerable<EtcdSetting> (setting) => setting.Refusal is null
            ? [setting, setting with { Name = $"experimental-{setting.Name}" }]
            : [setting]);

    private static IEnumerable<EtcdSetting> Accepted(params string[] names) =>
        names.Select(name => new EtcdSetting { Name = name });

    private static IEnumerable<EtcdSetting> AcceptedSwitches(params string[] names) =>
        names.Select(name => new EtcdSetting { Name = name, IsSwitch = true });

    private static IEnumerable<EtcdSetting> Refused(string refusal, params string[] names) =>
        names.Select(name => new EtcdSetting { Name = name, Refusal = refusal });

    private static IEnumerable<EtcdSetting> RefusedSwitches(string refusal, params string[] names) =>
        names.Select(name => new EtcdSetting { Name = name, IsSwitch = true, Refusal = refusal });
}
