using Sampan.Server.Options;
using Sampan.TestSupport;

namespace Sampan.Server.Tests.Options;

/// <summary>Purpose: settings are accepted from every source, and an error for a wrong one names it.</summary>
public sealed class SettingsTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-settings-").FullName;

    [Fact]
    public void Without_a_word_it_is_a_store_of_its_own_on_loopback()
    {
        var options = ServerOptions.From(Gather([], [], file: null));
        Assert.Equal(("default", "default.sampan"), (options.Name, options.DataPath));
        Assert.Equal("127.0.0.1:2379", Assert.Single(options.ClientEndpoints).ToString());
        Assert.Equal("127.0.0.1:2380", options.PeerEndpoint.ToString());
        Assert.Equal(options.Self, Assert.Single(options.Members));
        Assert.Equal("http://localhost:2379", Assert.Single(options.ClientUrls));
        Assert.True(options.IsNewCluster);
        Assert.Equal((100.0, 1000.0), Milliseconds(options));
        Assert.Equal(
            (100_000UL, 1_572_864, 128),
            (options.SnapshotEntries, options.RequestBytesMax, options.TxnOperationsMax));
        Assert.Equal(2L * 1024 * 1024 * 1024, options.QuotaBytes);
    }

    [Fact]
    public void Every_setting_arrives()
    {
        var options = ServerOptions.From(Gather(
            [
                "name=b", "data-dir=/data/b", "listen-client-urls=http://10.0.0.2:1,http://127.0.0.1:2",
                "advertise-client-urls=http://b.example:1/", "listen-peer-urls=http://0.0.0.0:3",
                "initial-advertise-peer-urls=http://b.example:3",
                "initial-cluster=a=http://a.example:3,b=http://b.example:3", "initial-cluster-state=existing",
                "initial-cluster-token=t", "heartbeat-interval=50", "election-timeout=250",
            "election-round-trip=12", "snapshot-count=7",
            "snapshot-growth=30",
                "max-request-bytes=8", "max-txn-ops=9", "quota-backend-bytes=-1",
            ],
            [],
            file: null));
        Assert.Equal(("b", "/data/b"), (options.Name, options.DataPath));
        Assert.Equal(["10.0.0.2:1", "127.0.0.1:2"], options.ClientEndpoints.Select(endpoint => endpoint.ToString()));
        Assert.Equal("http://b.example:1", Assert.Single(options.ClientUrls));
        Assert.Equal("0.0.0.0:3", options.PeerEndpoint.ToString());
        Assert.Equal(["a", "b"], options.Members.Select(member => member.Name));
        Assert.Equal("b", options.Self.Name);
        Assert.False(options.IsNewCluster);
        Assert.Equal((50.0, 250.0), Milliseconds(options));
        Assert.Equal(TimeSpan.FromMilliseconds(12), options.ElectionRoundTrip);
        Assert.Equal((7UL, 8, 9), (options.SnapshotEntries, options.RequestBytesMax, options.TxnOperationsMax));
        Assert.Equal(long.MaxValue, options.QuotaBytes);
    }

    [Theory]
    [InlineData("", 600_000)]
    [InlineData("watch-progress-notify-interval=1m30s", 90_000)]
    [InlineData("watch-progress-notify-interval=1.5s", 1_500)]
    [InlineData("watch-progress-notify-interval=200ms", 200)]
    [InlineData("watch-progress-notify-interval=0", 600_000)]
    [InlineData("experimental-watch-progress-notify-interval=5000000000", 5_000)]
    public void Durations_are_written_as_for_etcd(string flag, int milliseconds)
    {
        var options = ServerOptions.From(Gather(flag.Length > 0 ? [flag] : [], [], file: null));
        Assert.Equal(TimeSpan.FromMilliseconds(milliseconds), options.WatchProgressInterval);
    }

    [Theory]
    [InlineData(true, true, true, "flag")]
    [InlineData(false, true, true, "variable")]
    [InlineData(false, false, true, "file")]
    [InlineData(false, false, false, "default")]
    public void A_flag_counts_before_a_variable_and_that_before_the_file(
        bool isFlag, bool isVariable, bool isFile, string expected)
    {
        var settings = Gather(
            isFlag ? ["name=flag"] : [],
            isVariable ? ["SAMPAN_NAME=variable", "HOME=/root"] : ["HOME=/root"],
            isFile ? File("{ \"name\": \"file\" }") : null);
        Assert.Equal(expected, ServerOptions.From(settings).Name);
    }

    [Fact]
    public void Etcds_variables_count_where_no_own_one_says_something()
    {
        var settings = Gather(
            [],
            ["ETCD_NAME=etcd", "ETCD_MAX_TXN_OPS=9", "SAMPAN_NAME=own", "ETCD_UNKNOWN=x"],
            file: null);
        var options = ServerOptions.From(settings);
        Assert.Equal(("own", 9, "own.sampan"), (options.Name, options.TxnOperationsMax, options.DataPath));
        Assert.Equal(["ETCD_UNKNOWN"], options.IgnoredVariables);
    }

    [Theory]
    [InlineData("ca-file", "/ca.crt", "--trusted-ca-file instead")]
    [InlineData("host-whitelist", "a.example", "every host name")]
    [InlineData("discovery", "https://discovery.example/1", "list all members in --initial-cluster")]
    [InlineData("discovery-srv", "a.example", "no discovery")]
    [InlineData("discovery-endpoints", "http://a:1", "no discovery")]
    [InlineData("discovery-token", "a", "no discovery")]
    [InlineData("proxy", "on", "no proxy")]
    [InlineData("proxy", "readonly", "no proxy")]
    [InlineData("force-new-cluster", "true", "sampan recover")]
    public void What_asks_for_protection_or_other_members_is_refused_wherever_it_comes_from(
        string name, string value, string reason)
    {
        var variable = $"ETCD_{name.Replace('-', '_').ToUpperInvariant()}";
        var path = File($"{name}: {value}");
        AssertRefused($"--{name} is '{value}', but ", () => Gather([$"{name}={value}"], [], file: null));
        AssertRefused($"{variable} is '{value}', but ", () => Gather([], [$"{variable}={value}"], file: null));
        AssertRefused($"{name} in {path} is '{value}', but ", () => Gather([], [], path));

        void AssertRefused(string start, Func<Settings> gather)
        {
            var message = Assert.Throws<SettingException>(gather).Message;
            Assert.StartsWith(start, message, StringComparison.Ordinal);
            Assert.Contains(reason, message, StringComparison.Ordinal);
        }
    }

    /// <summary>Container images use such variables, and a later etcd may have them.</summary>
    [Theory]
    [InlineData("ETCD_ROOT_PASSWORD=secret", "ETCD_ROOT_PASSWORD is set, but this version has no such password")]
    [InlineData("ETCD_NEW_CERT_DIR=/certs", "ETCD_NEW_CERT_DIR is '/certs', but this version has no such setting")]
    public void An_unknown_variable_whose_name_asks_for_protection_is_refused(string variable, string message) =>
        Assert.StartsWith(
            message,
            Assert.Throws<SettingException>(() => Gather([], [variable], file: null)).Message,
            StringComparison.Ordinal);

    [Theory]
    [InlineData("auth-token=simple")]
    [InlineData("auto-compaction-retention=0")]
    [InlineData("auto-tls=f")]
    [InlineData("client-cert-auth=false")]
    [InlineData("discovery=")]
    [InlineData("force-new-cluster=False")]
    [InlineData("host-whitelist=*")]
    [InlineData("peer-auto-tls=0")]
    [InlineData("proxy=off")]
    public void What_asks_for_nothing_is_not_mentioned(string setting)
    {
        Assert.Empty(Gather([setting], [], file: null).Ignored);
        var variable = setting.Split('=');
        Assert.Empty(Gather(
            [], [$"ETCD_{variable[0].Replace('-', '_').ToUpperInvariant()}={variable[1]}"], file: null).Ignored);
    }

    [Fact]
    public void Settings_without_effect_are_listed()
    {
        var settings = Gather(
            ["log-level=info", "logger=zap", "pre-vote=false"],
            [
                "ETCD_ENABLE_V2=true", "ETCD_METRICS=basic", "ETCD_NAME=a",
                "ETCD_SELF_SIGNED_CERT_VALIDITY=1", "ETCD_TLS_MIN_VERSION=TLS1.2", "ETCD_UNKNOWN=x", "ETCDCTL_CERT=a",
            ],
            File("enable-pprof: true\nwal-dir: /wal\nlog-outputs: [stderr]\n"));
        Assert.Equal(
            [
                "enable-pprof", "ETCD_ENABLE_V2", "--log-level", "log-outputs", "--logger", "ETCD_METRICS",
                "--pre-vote", "ETCD_UNKNOWN",
                "wal-dir (the log is in data-dir)",
            ],
            settings.Ignored);
        Assert.Equal(settings.Ignored, ServerOptions.From(settings).IgnoredVariables);
    }

    [Theory]
    [InlineData("experimental-compaction-sleep-interval", "10000000")]
    [InlineData("experimental-snapshot-catch-up-entries", "5000")]
    [InlineData("experimental-stop-grpc-service-on-defrag", "true")]
    [InlineData("feature-gates", "StopGRPCServiceOnDefrag=true")]
    public void A_file_may_tune_the_storage_of_etcd(string key, string value) =>
        Assert.Equal([key], Gather([], [], File($"{key}: {value}")).Ignored);

    /// <summary>
    /// As for all settings, a flag takes precedence over a variable: it disables what the variable requests.
    /// </summary>
    [Fact]
    public void A_flag_counts_before_a_variable_for_settings_of_etcd_too() =>
        Assert.Empty(Gather(
            ["force-new-cluster=false"], ["ETCD_FORCE_NEW_CLUSTER=true"], File("force-new-cluster: true")).Ignored);

    [Fact]
    public void A_variable_without_a_value_is_unset()
    {
        var options = ServerOptions.From(Gather(
            [],
            [
                "ETCD_NAME=", "SAMPAN_DATA_DIR=", "ETCD_INITIAL_CLUSTER= ", "SAMPAN_CONFIG_FILE=", "ETCD_CONFIG_FILE=",
                "SAMPAN_NAMES=", "ETCD_CERT_FILE=", "ETCD_DISCOVERY=\"\"",
            ],
            file: null));
        Assert.Equal(("default", "default.sampan"), (options.Name, options.DataPath));
        Assert.Empty(options.IgnoredVariables);
    }

    /// <summary>
    /// The values come from a file with Windows line ends, or from a program that does not remove quotes.
    /// </summary>
    [Theory]
    [InlineData("new\r")]
    [InlineData(" new ")]
    [InlineData("\"new\"")]
    [InlineData("'new'\r")]
    public void Blanks_and_quotes_around_a_variables_value_do_no_harm(string value)
    {
        var settings = Gather([], [$"ETCD_INITIAL_CLUSTER_STATE={value}", $"SAMPAN_NAME={value}"], file: null);
        Assert.Equal(("new", "new"), (settings["initial-cluster-state"], settings["name"]));
        Assert.Equal(value, settings.AsWritten?["name"]);
        Assert.Null(Gather([], ["SAMPAN_NAME=new"], file: null).AsWritten);
    }

    [Fact]
    public void An_error_shows_invisible_characters()
    {
        var thrown = Assert.Throws<SettingException>(() => ServerOptions.From(
            Gather([], ["ETCD_INITIAL_CLUSTER_STATE=\"new\r\u00A0\u200B"], file: null)));
        Assert.Equal(
            "ETCD_INITIAL_CLUSTER_STATE is '\"new\\r\\u00a0\\u200b'; it must be new or existing.", thrown.Message);
    }

    /// <summary>The variables of Debian's unit file, and of the file beside it as many people write it.</summary>
    [Fact]
    public void The_variables_of_debians_etcd_are_taken()
    {
        var options = ServerOptions.From(Gather(
            [],
            [
                "DAEMON_ARGS=", "ETCD_NAME=db1.example", "ETCD_DATA_DIR=/var/lib/etcd/default",
                "ETCD_LISTEN_CLIENT_URLS=\"http://127.0.0.1:2379\"",
                "ETCD_ADVERTISE_CLIENT_URLS=http://db1.example:2379",
                "ETCD_INITIAL_CLUSTER=\"\"", "ETCD_ENABLE_V2=\"true\"",
            ],
            file: null));
        Assert.Equal(("db1.example", "/var/lib/etcd/default"), (options.Name, options.DataPath));
        Assert.Equal(["ETCD_ENABLE_V2"], options.IgnoredVariables);
    }

    [Fact]
    public void A_variable_names_the_file()
    {
        var own = $"SAMPAN_CONFIG_FILE={File("{ \"name\": \"f\" }")}";
        Assert.Equal("f", Gather([], [own, "ETCD_CONFIG_FILE=/nowhere"], file: null)["name"]);
        Assert.Equal("f", Gather([], [$"ETCD_{own["SAMPAN_".Length..]}"], file: null)["name"]);
    }

    /// <summary>Kubernetes sets such variables in a pod for each service of its namespace.</summary>
    [Theory]
    [InlineData("SAMPAN")]
    [InlineData("SAMPAN_CLIENT")]
    [InlineData("SAMPAN_0_PORT")]
    [InlineData("ETCD")]
    [InlineData("ETCD_NP02")]
    [InlineData("ETCD_TLS")]
    [InlineData("ETCD_CA_CERT")]
    public void Variables_that_kubernetes_makes_for_a_service_say_nothing(string service) => Assert.Empty(Gather(
        [],
        [
            $"{service}_SERVICE_HOST=10.0.0.7", $"{service}_SERVICE_PORT=2379", $"{service}_SERVICE_PORT_HTTP_API=2379",
            $"{service}_PORT=tcp://10.0.0.7:2379", $"{service}_PORT_2379_TCP=tcp://10.0.0.7:2379",
            $"{service}_PORT_2379_TCP_PROTO=tcp", $"{service}_PORT_2379_TCP_PORT=2379",
            $"{service}_PORT_2379_TCP_ADDR=10.0.0.7", $"{service}_PORT_53_UDP_ADDR=10.0.0.7",
        ],
        file: null).Ignored);

    [Theory]
    [InlineData("SAMPAN_CLIENT_PORT=2379")]
    [InlineData("SAMPAN_CLIENT_SERVICE_PORT=http")]
    [InlineData("SAMPAN_CLIENT_PORT_HTTP=2379")]
    [InlineData("SAMPAN_name=a")]
    public void Variables_that_a_person_wrote_are_refused(string variable) => Assert.Contains(
        "there is no such setting",
        Assert.Throws<SettingException>(() => Gather([], [variable], file: null)).Message,
        StringComparison.Ordinal);

    /// <summary>
    /// All variables that the tests read, found in their sources. A developer who runs tests also starts servers in the
    /// same shell.
    /// </summary>
    [Fact]
    public void Variables_that_set_up_tests_say_nothing()
    {
        const string Reads = "GetEnvironmentVariable(\"";
        var tests = Path.Combine(RepositoryRoot.Path, "tests");
        var variables = Directory.EnumerateFiles(tests, "*.cs", SearchOption.AllDirectories)
            .SelectMany(path => System.IO.File.ReadAllText(path).Split(Reads).Skip(1))
            .Select(text => text[..text.IndexOf('"', StringComparison.Ordinal)])
            .Where(name => name.StartsWith(Settings.Prefix, StringComparison.Ordinal))
            .ToHashSet(StringComparer.Ordinal);
        Assert.Superset(new HashSet<string>(["SAMPAN_FUZZ", "SAMPAN_ROT"], StringComparer.Ordinal), variables);
        Assert.Equal("default", Gather([], [.. variables.Select(name => $"{name}=30")], file: null)["name"]);
    }

    [Fact]
    public void A_file_takes_strings_numbers_comments_and_trailing_commas()
    {
        // The file starts with a byte order mark, which some editors write.
        var path = File(
            "\uFEFF{ \"name\": \"f\", // whose\n \"election-timeout\": 2000, \"heartbeat-interval\": \"200\", }");
        var options = ServerOptions.From(Gather([], [], path));
        Assert.Equal(("f", 2000.0), (options.Name, options.ElectionTimeout.TotalMilliseconds));
    }

    /// <summary>
    /// Equal members and tokens result in equal IDs on all machines. Another token results in another cluster.
    /// </summary>
    [Fact]
    public void Ids_follow_from_members_and_token()
    {
        var a = Member("a", "t");
        var b = Member("b", "t");
        Assert.Equal(a.ClusterId, b.ClusterId);
        Assert.Equal(a.Members, b.Members);
        Assert.NotEqual(a.Self.Id, b.Self.Id);
        Assert.NotEqual(a.ClusterId, Member("a", "u").ClusterId);

        static ServerOptions Member(string name, string token) => ServerOptions.From(Gather(
            [
                $"name={name}", $"initial-advertise-peer-urls=http://{name}:1",
                "initial-cluster=a=http://a:1,b=http://b:1",
                $"initial-cluster-token={token}",
            ],
            [],
            file: null));
    }

    [Theory]
    [InlineData("names=a", "--names: there is no such setting")]
    [InlineData("name=", "--name is empty; give it a value, or leave it out.")]
    [InlineData("data-dir=", "--data-dir is empty;")]
    [InlineData("initial-cluster-token= ", "--initial-cluster-token is empty;")]
    [InlineData("name=a b", "--name is 'a b'; it must be a name without")]
    [InlineData("name=a\nb", "--name is 'a\\nb'; it must be a name without")]
    [InlineData("data-dir=a\0b", "--data-dir is 'a\\u0000b'; it must be the path of a directory; "
        + "JSON needs two backslashes for one.")]
    [InlineData("name=../a", "--name is '../a'; it must be a name without")]
    [InlineData("listen-client-urls=,", "--listen-client-urls is ','; it must be at least one URL")]
    [InlineData("listen-client-urls=127.0.0.1:2379", "--listen-client-urls is '127.0.0.1:2379'; it must be URLs like")]
    [InlineData("listen-client-urls=http://127.0.0.1:1/path", "it must be URLs like")]
    [InlineData("listen-client-urls=http://127.0.0.1:0", "it must be URLs like")]
    [InlineData("listen-client-urls=http://127.0.0.1:70000", "it must be URLs like")]
    [InlineData("listen-client-urls=unix:///run/sampan", "it must be URLs like")]
    [InlineData("listen-client-urls=http://db.example:1", "it must be URLs with an IP address of this machine")]
    [InlineData("listen-client-urls=http://0.0.0.0:1", "--advertise-client-urls is ''; it must be given when")]
    [InlineData("listen-client-urls=http://[::]:1", "--advertise-client-urls is ''; it must be given when")]
    [InlineData("listen-peer-urls=http://127.0.0.1:1,http://0.0.0.0:1", "it must be a list without duplicate")]
    [InlineData("listen-peer-urls=http://a.example:1", "it must be URLs with an IP address of this machine")]
    [InlineData("initial-advertise-peer-urls=http://a:1,http://b:1", "it must be exactly one URL")]
    [InlineData("initial-cluster=a=http://a:1", "a list that contains this member, 'default', once")]
    [InlineData(
        "initial-cluster=default=http://a:1",
        "--initial-advertise-peer-urls is 'http://localhost:2380'; it must be the URL that "
        + "--initial-cluster gives 'default', http://a:1")]
    [InlineData("initial-cluster=default", "--initial-cluster is 'default'; it must be a list like")]
    [InlineData("initial-cluster==http://localhost:2380", "it must be a list like")]
    [InlineData(
        "initial-cluster=default=http://localhost:2380,default=http://b:1",
        "('default=http://b:1' occurs twice)")]
    [InlineData("initial-cluster=default=http://localhost:2380,b=http://localhost:2380", "occurs twice)")]
    [InlineData("initial-cluster-state=old", "--initial-cluster-state is 'old'; it must be new or existing.")]
    [InlineData("heartbeat-interval=0", "--heartbeat-interval is '0'; it must be a number from 1 to 60000 (milli")]
    [InlineData("heartbeat-interval=1.5", "--heartbeat-interval is '1.5'; it must be a number")]
    [InlineData(
        "heartbeat-interval=201",
        "--election-timeout is '1000'; it must be at least 5 times --heartbeat-interval, which is 201.")]
    [InlineData("election-timeout=499", "it must be at least 5 times --heartbeat-interval, which is 100.")]
    [InlineData("election-timeout=49", "--election-timeout is '49'; it must be a number from 50 to 600000 (milli")]
    [InlineData("election-timeout=600001", "it must be a number from 50 to 600000 (milliseconds), or a time")]
    [InlineData(
        "election-round-trip=50",
        "--election-timeout is '1000'; it must be above 20 times --election-round-trip, which is 50.")]
    [InlineData("election-round-trip=0", "--election-round-trip is '0'; it must be a number from 1 to 10000 (")]
    [InlineData(
        "snapshot-bytes-per-second=20",
        "--snapshot-bytes-per-second is '20'; it must be a size of at least 64KiB, or 0 for no limit.")]
    [InlineData("snapshot-count=-1", "--snapshot-count is '-1'; it must be a number from 0.")]
    [InlineData("max-request-bytes=0", "--max-request-bytes is '0'; it must be a number from 1 to 15728640 (bytes)")]
    [InlineData("max-request-bytes=15728641", "it must be a number from 1 to 15728640 (bytes), or a size")]
    [InlineData("max-request-bytes=1e6", "--max-request-bytes is '1e6'; it must be a number")]
    [InlineData("max-txn-ops=0", "--max-txn-ops is '0'; it must be a number from 1 to 1000000.")]
    [InlineData("quota-backend-bytes=-2", "--quota-backend-bytes is '-2'; it must be a number from -1 (bytes)")]
    [InlineData("quota-backend-bytes=2G", "--quota-backend-bytes is '2G'; it must be a number from -1 (bytes)")]
    [InlineData("watch-progress-notify-interval=10", "it must be a time such as 30s, 10m or 1h, from 100ms to 720h.")]
    [InlineData("watch-progress-notify-interval=5 minutes", "it must be a time such as")]
    [InlineData("watch-progress-notify-interval=", "is empty")]
    [InlineData("experimental-watch-progress-notify-interval=99999999999999999999h", "it must be a time such as")]
    public void A_flag_that_makes_no_sense_is_refused_by_its_name(string flag, string expected)
    {
        var thrown = Assert.Throws<SettingException>(() => ServerOptions.From(Gather([flag], [], file: null)));
        Assert.Contains(expected, thrown.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("SAMPAN_NAMES=a", "the environment variable SAMPAN_NAMES: there is no such setting")]
    [InlineData("SAMPAN_MAX_TXN_OPS=many", "SAMPAN_MAX_TXN_OPS is 'many'; it must be a number from 1 to 1000000.")]
    public void A_variable_that_makes_no_sense_is_refused_by_its_name(string variable, string expected)
    {
        var thrown = Assert.Throws<SettingException>(() => ServerOptions.From(Gather([], [variable], file: null)));
        Assert.Contains(expected, thrown.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("{ \"names\": \"a\" }", "names in ", "there is no such setting")]
    [InlineData("{ \"max-txn-ops\": 0 }", "max-txn-ops in ", " is '0'; it must be a number from 1 to 1000000.")]
    [InlineData("{ \"name\": [\"a\"] }", "name in ", "must be a string or a number")]
    [InlineData("{ \"name\": true }", "name in ", "must be a string or a number")]
    [InlineData("{ \"name\": \"a\", \"name\": \"b\" }", "name in ", "is given twice.")]
    [InlineData("{ \"name\": \"a\" \"data-dir\": \"b\" }", "settings.json", "is not valid JSON: ")]
    [InlineData("{ \"data-dir\": \"C:\\data\" }", "settings.json", "JSON needs two backslashes for one.")]
    [InlineData("[]", "settings.json", "must hold settings")]
    [InlineData("", "settings.json", "is empty; a settings file holds lines like 'name: a'.")]
    [InlineData(" \r\n", "settings.json", "is empty;")]
    [InlineData("name: a\0", "settings.json", "line 1 has NUL characters")]
    [InlineData("name: a\nname: b", "name in ", "is given twice.")]
    [InlineData("names: a", "names in ", "there is no such setting")]
    [InlineData("name: [a]", "name in ", "must be a string or a number")]
    [InlineData("name: { first: a }", "name.first in ", "there is no such setting")]
    [InlineData("name:a", "settings.json", "is neither JSON nor YAML with lines like 'name: a' (line 1): ")]
    [InlineData("name: a\n  b: c", "settings.json", "(line 2): ")]
    [InlineData("name: a\ndata-dir:\u00A0b", "settings.json", "The file holds non-breaking spaces (U+00A0);")]
    [InlineData("name: a\n---\nname: b", "settings.json", "is neither JSON nor YAML")]
    [InlineData("name: &a b\ndata-dir: *a", "settings.json", "is neither JSON nor YAML")]
    [InlineData("log-outputs: [\na,\nb\n]", "settings.json", "is neither JSON nor YAML")]
    [InlineData("name: \"\\U99999999\"", "settings.json", "is neither JSON nor YAML")]
    [InlineData("client-transport-security:\n  cert-file: [a]", ".cert-file in ", "must be a string or a number")]
    [InlineData("client-transport-security: yes", "client-transport-security in ", "no such setting for TLS")]
    [InlineData("discovery-config:\n  endpoints: [http://a:1]", "discovery-config.endpoints in ", "no discovery")]
    [InlineData("{ \"discovery-config\": { \"token\": \"a\" } }", "discovery-config.token in ", "no discovery")]
    public void A_file_that_makes_no_sense_is_refused_with_its_name(string text, string first, string second)
    {
        var thrown = Assert.Throws<SettingException>(() => ServerOptions.From(Gather([], [], File(text))));
        Assert.Contains(first, thrown.Message, StringComparison.Ordinal);
        Assert.Contains(second, thrown.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_file_that_is_not_there_or_too_large_is_refused()
    {
        var absent = Assert.Throws<SettingException>(() => Gather([], [], Path.Combine(_folder, "none.json")));
        Assert.Contains("cannot be read", absent.Message, StringComparison.Ordinal);
        var large = Assert.Throws<SettingException>(() => Gather([], [], File(new string(' ', (1024 * 1024) + 1))));
        Assert.Contains("at most 1048576", large.Message, StringComparison.Ordinal);
        Assert.Throws<SettingException>(() => Gather([], [], _folder));
        var endless = Assert.Throws<SettingException>(() => Gather([], [], "/dev/zero"));
        Assert.Equal("/dev/zero is too large; it may have at most 1048576 bytes.", endless.Message);
    }

    /// <summary>The sample file of etcd's releases, without its comments.</summary>
    [Fact]
    public void The_settings_file_of_etcd_is_read()
    {
        var settings = Gather([], [], File("""
            name: 'node1'
            data-dir:
            wal-dir:
            snapshot-count: 10000
            quota-backend-bytes: 0
            listen-peer-urls: http://localhost:2380
            max-snapshots: 5
            cors:
            discovery:
            discovery-fallback: 'proxy'
            initial-cluster: ""
            initial-cluster-token: 'etcd-cluster' # a comment
            strict-reconfig-check: false
            proxy: 'off'
            client-transport-security:
              cert-file:
              client-cert-auth: false
              auto-tls: false
            peer-transport-security:
              trusted-ca-file: ~
              allowed-cn: []
            log-outputs: [stderr]
            auto-compaction-retention: "1"
            cipher-suites: [
              TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,
              TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384
            ]
            tls-min-version: 'TLS1.2'
            """));
        var options = ServerOptions.From(settings);
        Assert.Equal(("node1", "node1.sampan", 10_000UL), (options.Name, options.DataPath, options.SnapshotEntries));
        Assert.Equal("etcd-cluster", settings["initial-cluster-token"]);
        Assert.False(options.IsStrict);
        Assert.Equal(
            [
                "discovery-fallback", "log-outputs", "max-snapshots",
            ],
            settings.Ignored);
        Assert.Equal(TimeSpan.FromHours(1), options.Retention?.Age);
    }

    /// <summary>Names and numbers keep their text.</summary>
    [Theory]
    [InlineData("name: 1.10", "1.10")]
    [InlineData("name: off", "off")]
    [InlineData("name: 'null'", "null")]
    [InlineData("name: null", "default")]
    [InlineData("{ name: flow }", "flow")]
    [InlineData("{ \"name\": null }", "default")]
    [InlineData("{ \"name\": \"\" }", "default")]
    [InlineData("# only a comment", "default")]
    [InlineData("name: a\r\n", "a")]
    [InlineData("/* whose */ { \"name\": 7 }", "7")]
    public void Values_of_a_file_are_read_as_text(string text, string expected) =>
        Assert.Equal(expected, ServerOptions.From(Gather([], [], File(text))).Name);

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    [InlineData("utf-16BE")]
    public void A_file_is_read_in_the_encoding_of_its_byte_order_mark(string name)
    {
        var encoding = System.Text.Encoding.GetEncoding(name);
        var path = Path.Combine(_folder, "settings.yml");
        foreach (var text in (string[])["name: m\u00FCnchen\r\n", "{ \"name\": \"m\u00FCnchen\" }"])
        {
            System.IO.File.WriteAllText(path, text, encoding);
            Assert.Equal("m\u00FCnchen", Gather([], [], path)["name"]);
        }
    }

    [Fact]
    public void A_file_in_a_legacy_code_page_is_refused()
    {
        var path = Path.Combine(_folder, "settings.yml");
        System.IO.File.WriteAllBytes(path, System.Text.Encoding.Latin1.GetBytes("data-dir: d\nname: m\u00FCnchen"));
        var thrown = Assert.Throws<SettingException>(() => Gather([], [], path));
        Assert.Equal($"{path}: line 2 is not valid UTF-8; save the file as UTF-8.", thrown.Message);
    }

    /// <summary>
    /// An empty value is an error for every setting, so `--data-dir "$UNSET"` cannot select another directory.
    /// </summary>
    [Fact]
    public void An_empty_flag_of_any_setting_is_refused()
    {
        foreach (var name in Settings.All.Select(setting => setting.Name))
        {
            var thrown = Assert.Throws<SettingException>(() => Gather([$"{name}="], [], file: null));
            Assert.Equal($"--{name} is empty; give it a value, or leave it out.", thrown.Message);
        }

        var file = Assert.Throws<SettingException>(() => Gather([], [], string.Empty));
        Assert.Contains("--config-file", file.Message, StringComparison.Ordinal);
    }

    /// <inheritdoc/>
    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private static (double Heartbeat, double Election) Milliseconds(ServerOptions options) =>
        (options.HeartbeatInterval.TotalMilliseconds, options.ElectionTimeout.TotalMilliseconds);

    private static Settings Gather(string[] flags, string[] variables, string? file) =>
        Settings.Gather(Pairs(flags), Pairs(variables), file);

    private static Dictionary<string, string> Pairs(string[] texts) => texts
        .Select(text => text.Split('=', count: 2))
        .ToDictionary(pair => pair[0], pair => pair[1], StringComparer.Ordinal);

    private string File(string text)
    {
        var path = Path.Combine(_folder, "settings.json");
        System.IO.File.WriteAllText(path, text);
        return path;
    }
}
