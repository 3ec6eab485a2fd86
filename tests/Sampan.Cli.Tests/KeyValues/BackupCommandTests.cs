using System.Diagnostics;
using System.Net.Sockets;
using System.Security.Cryptography;
using Sampan.Cli.Snapshots;
using Sampan.Io;
using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;
using Sampan.Protocol.Etcd;
using Sampan.Server;
using Sampan.Server.Options;
using Sampan.TestClusters;
using Sampan.TestSupport;
using Sampan.TestSupport.Processes;

namespace Sampan.Cli.Tests.KeyValues;

/// <summary>Purpose: an administrator who has lost all machines gets everything back from one file.</summary>
public sealed class BackupCommandTests : IDisposable
{
    private static readonly string _stored =
        Path.Combine(RepositoryRoot.Path, "tests", "compatibility", "backup-1", "cluster.backup");

    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-backup-").FullName;

    private string FilePath => Path.Combine(_folder, "cluster.backup");

    private string DataPath => Path.Combine(_folder, "data");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_stored_backup_of_three_members_is_restored_on_one()
    {
        Assert.Matches(@"(?s)key-value keys\W+4.*topics\W+1.*no messages", await RunAsync("backup", "status", _stored));
        await using var member = await RestoreAsync(_stored);
        var url = member.Options.ClientUrls[0];
        using var client = Connect(url);
        var found = await client.KeyValues().ScanAsync(string.Empty).ToArrayAsync();

        // The fourth key has expired since the backup.
        Assert.Equal("a=1 lasting=2 user/1/name=ada", string.Join(' ', found.Select(one => $"{one.Key}={one.Value}")));
        Assert.Equal((1UL, 2126), (found[0].Revision, found[1].ExpiresAt?.Year));
        Assert.True(await client.KeyValues().PutAsync("z", "1") > 1_000_000_000_000_000);
        Assert.Equal("blue", await member.GetAsync("color"));
        Assert.Matches("first 2 parts", await RunAsync("rule", "list", "--endpoints", url));
        Assert.Matches("orders.*retention.ms=5000", await RunAsync("topics", "--endpoints", url));
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task Settings_with_other_members_than_the_backup_are_refused_or_reported()
    {
        var options = TestStore.OptionsOf(1, _folder)[0];
        await using (var old = await new TestStore(options).StartAsync())
        {
            await RunAsync("backup", "save", FilePath, "--endpoints", options.ClientUrls[0]);
        }

        var self = options.Members.Single();
        var (settings, outdated) = (Path.Combine(_folder, "sampan.yaml"), $"{self},gone=http://localhost:1");
        await File.WriteAllLinesAsync(
            settings,
            [$"name: {self.Name}", $"initial-advertise-peer-urls: {self.PeerUrl}", $"initial-cluster: {outdated}"]);
        string[] restore = ["backup", "restore", FilePath, "--config-file", settings, "--initial-cluster-token=new"];

        var refused = await CommandRun.OfAsync([.. restore, $"--data-dir={DataPath}"]);
        Assert.Contains($"had {self}.", refused.Error);
        Assert.False(Directory.Exists(DataPath));
        var notes = await RunAsync([.. restore, $"--data-dir={DataPath}", $"--initial-cluster={outdated}"]);
        Assert.Contains("they form several clusters", notes);
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task The_revision_can_be_raised_for_many_restores()
    {
        await using var member = await RestoreAsync(_stored, "--bump-revision", "5000000000");
        Assert.InRange(await member.PutAsync("color", "red"), 5_000_000_000, 5_000_001_000);
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_restore_ends_the_alarm_of_its_backup_and_raises_one_for_the_readers_of_secrets()
    {
        const string Overdue = "2020-01-01 00:00:00Z";
        await using (var old = await new TestStore(TestStore.OptionsOf(1, _folder)[0]).StartAsync())
        {
            string[] more = ["--alarm-after=1h", "--endpoints", old.Options.ClientUrls[0]];
            await old.PutAsync(BackupContents.DueKey, Overdue);
            await old.PutAsync("/sampan/config/orders/readers/laptop", "{}");
            Assert.Equal(1, (await CommandRun.OfAsync(["backup", "save", _folder, .. more])).Code);
            await RunAsync(["backup", "save", FilePath, .. more]);
        }

        await using var member = await RestoreAsync(FilePath);
        Assert.NotEqual(Overdue, await member.GetAsync(BackupContents.DueKey) ?? Overdue);
        var alarms = await CommandRun.OfAsync("alarms", "--endpoints", member.Options.ClientUrls[0]);
        Assert.DoesNotMatch("cluster.backup", alarms.Output);
        Assert.Matches("secrets.readers", alarms.Output);
        var rotation = await CommandRun.OfAsync("kms", "rotate", "--endpoints", member.Options.ClientUrls[0]);
        Assert.Matches("warning: A restore has brought back the readers", rotation.Error);
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_restore_names_the_users_shard_maps_and_revisions_that_go_back()
    {
        await using (var old = await new TestStore(TestStore.OptionsOf(1, _folder)[0]).StartAsync())
        {
            string[] more = ["--user=root:pw", "--endpoints", old.Options.ClientUrls[0]];
            var passwords = Directory.CreateDirectory(Path.Combine(_folder, "users")).FullName;
            await File.WriteAllTextAsync(Path.Combine(passwords, "root"), "pw");
            await old.PutAsync("/staging/config/shards-crm/current", "{}");
            await RunAsync(["users", passwords, .. more]);
            await RunAsync(["backup", "save", FilePath, .. more]);
        }

        Assert.Matches(
            "(?s)fencing tokens can repeat.*Users, passwords and roles.*`sampan shards reconcile crm`",
            await RunAsync("backup", "restore", FilePath, $"--data-dir={DataPath}", "--bump-revision=1000"));
        Assert.DoesNotMatch(
            "fencing|Users|reconcile", await RunAsync("backup", "restore", _stored, $"--data-dir={DataPath}2"));
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task The_first_logins_after_a_restore_all_get_valid_tokens()
    {
        await using (var old = await new TestStore(TestStore.OptionsOf(1, _folder)[0]).StartAsync())
        {
            var passwords = Directory.CreateDirectory(Path.Combine(_folder, "users")).FullName;
            string[] command = ["users", passwords, "--user=root:pw", "--endpoints", old.Options.ClientUrls[0]];
            Assert.Matches("must have a file named root", (await CommandRun.OfAsync(command)).Error);
            await File.WriteAllTextAsync(Path.Combine(passwords, "root"), "pw\r\n");
            Assert.Matches("root was added", await RunAsync(command));
            Assert.Matches("root is unchanged", await RunAsync(command));
            await RunAsync("backup", "save", FilePath, "--user", "root:pw", "--endpoints", old.Options.ClientUrls[0]);
        }

        await using var member = await RestoreAsync(FilePath);
        var logins = await Task.WhenAll(Enumerable.Range(0, 4).Select(_ =>
            member.CallAsync<AuthenticateRequest, AuthenticateResponse>(new() { Name = "root", Password = "pw" })));
        foreach (var login in logins)
        {
            var users = await member.CallAsync<AuthUserListRequest, AuthUserListResponse>(
                new(), new() { { "token", login.Token } });
            Assert.Equal(["root"], users.Users);
        }
    }

    [Theory]
    [InlineData("backup", "save")]
    [InlineData("snapshot", "save")]
    [InlineData("kv", "export")]
    [Trait("Level", "Slow")]
    public async Task A_save_replaces_the_target_of_a_link_and_never_a_special_file(string command, string verb)
    {
        await using var store = await RunningStore.StartAsync(DataPath);
        var (link, special) = (Path.Combine(_folder, "latest"), Path.Combine(_folder, "socket"));
        await File.WriteAllTextAsync(FilePath, "old");
        File.CreateSymbolicLink(link, Path.GetFileName(FilePath));

        await RunAsync(command, verb, link, "--endpoints", store.Endpoint);

        Assert.NotNull(new FileInfo(link).LinkTarget);
        Assert.NotEqual("old", await File.ReadAllTextAsync(FilePath));
        if (OperatingSystem.IsLinux())
        {
            using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            socket.Bind(new UnixDomainSocketEndPoint(special));
            var run = await CommandRun.OfAsync([command, verb, special, "--endpoints", store.Endpoint]);
            Assert.Contains("name a regular file", run.Error, StringComparison.Ordinal);
            Assert.Equal((1, true), (run.Code, SocketFiles.IsSocket(special)));
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(33)]
    [InlineData(1_000)]
    public async Task A_pipe_gets_the_checksum_only_if_it_is_correct(int partBytes)
    {
        byte[] body = [.. "sampan backup, format 2\n\a\0\0\0\0\0\0\0\0\n\a\0\0\0\0\0\0\0a: bad\n"u8];
        byte[] good = [.. body, .. SHA256.HashData(body)];
        foreach (var sent in (byte[][])[good, [.. body, .. new byte[32]]])
        {
            await using var pipe = new MemoryStream();
            using var output = new BackupOutput(pipe);
            foreach (var part in sent.Chunk(partBytes))
            {
                await output.WriteAsync(part, default);
            }

            var failure = await Record.ExceptionAsync(() => output.CompleteAsync(default));
            Assert.Equal(sent == good ? good : body, pipe.ToArray());
            Assert.Equal(sent != good, failure is StorageDamagedException);
            Assert.Equal((true, "a: bad"), (output.HasAllMessages, output.Omissions.Single()));
        }
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_backup_passes_through_pipes_and_a_broken_pipe_is_an_error()
    {
        await using var store = await RunningStore.StartAsync(DataPath);
        const string Script = """
            mkdir tmp; mkfifo closed; export TMPDIR=$PWD/tmp DOTNET_EnableDiagnostics=0; exec 2>&1
            "$0" backup save - --endpoints "$1" | tee whole | "$0" backup restore - --data-dir new
            head -c 100 whole | "$0" backup restore - --data-dir tmp/cut
            exec 3<> closed 4> closed 3<&-
            "$0" backup save - --endpoints "$1" >&4
            echo "code $?, left: $(ls tmp)."
            """;
        var run = await ChildProcess.RunAsync(
            new ProcessStartInfo("sh", ["-c", Script, TestedProgram.Path, store.Endpoint])
            {
                WorkingDirectory = _folder,
            });
        Assert.Matches(@"(?s)Restored .*the input is truncated.*code 1, left: \.", run.Output);
    }

    [Fact]
    public void Only_the_oldest_dated_backups_of_the_same_name_are_deleted()
    {
        var dated = Enumerable.Range(0, 4)
            .Select(day => DatedBackups.PathOf(FilePath, DateTimeOffset.UnixEpoch.AddDays(day))).ToArray();
        string[] others = [FilePath, Path.Combine(_folder, "cluster-b-19700101T000000Z.backup"), $"{dated[1]}.gz"];
        Array.ForEach([.. dated, .. others, $"{dated[1]}.abcdefgh.sampan-part"], path => File.WriteAllText(path, "a"));

        DatedBackups.DeleteParts(FilePath);
        DatedBackups.Trim(FilePath, saved: dated[0], kept: 2);

        Assert.Equivalent((string[])[dated[0], dated[3], .. others], Directory.GetFiles(_folder), strict: true);
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_restore_before_each_start_runs_only_before_the_first()
    {
        string[] restore = ["backup", "restore", _stored, "--once", "--data-dir"];
        await File.WriteAllTextAsync(
            FilePath, "initial-cluster-state: existing\ninitial-cluster: default=http://localhost:2380");
        Assert.Matches("^Nothing was restored", await RunAsync([.. restore, DataPath, "--config-file", FilePath]));
        Assert.Matches("^Restored", await RunAsync([.. restore, DataPath]));
        Assert.Matches("^Nothing was restored", await RunAsync([.. restore, DataPath]));
        Assert.Matches("not an empty directory", (await CommandRun.OfAsync([.. restore, _folder])).Error);
    }

    [Fact]
    public async Task Two_backups_of_a_key_value_store_are_not_restored_together()
    {
        File.Copy(_stored, FilePath);
        var run = await CommandRun.OfAsync(["group", "restore", _stored, FilePath, "--data-path", DataPath]);
        Assert.Contains("both have a key-value store", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_cut_or_damaged_file_is_refused_and_leaves_nothing()
    {
        var good = await File.ReadAllBytesAsync(_stored);
        foreach (var at in (int[])[0, 22, 30, good.Length / 2, good.Length - 33, good.Length - 1])
        {
            foreach (var wrong in (byte[][])[good[..at], [.. good[..at], (byte)(good[at] ^ 1), .. good[(at + 1)..]]])
            {
                await File.WriteAllBytesAsync(FilePath, wrong);
                var run = await CommandRun.OfAsync(["backup", "restore", FilePath, "--data-dir", DataPath]);
                Assert.Matches("is truncated or damaged|is not a file of", run.Error);
                Assert.Equal((1, 1), (run.Code, (await CommandRun.OfAsync(["backup", "status", FilePath])).Code));
                Assert.False(Directory.Exists(DataPath));
            }
        }
    }

    [Theory]
    [InlineData("--kafka-skip-offsets=clock", 0, "Offsets jump to the time.*never reach new messages")]
    [InlineData("--name=default", 0, "Partitions continue at their ends")]
    [InlineData("--kafka-skip-offsets=500", 0, "Each partition skips 500 offsets")]
    [InlineData("--kafka-skip-offsets=-1", 1, "kafka-skip-offsets.*-1.*a number from 0 to 1000000000000, or clock")]
    [Trait("Level", "Slow")]
    public async Task A_restore_says_where_offsets_continue(string option, int code, string expected)
    {
        var run = await CommandRun.OfAsync(["backup", "restore", _stored, $"--data-dir={DataPath}", option]);

        Assert.Matches(expected, run.Output + run.Error);
        Assert.Equal((code, code == 0), (run.Code, Directory.Exists(DataPath)));
    }

    [Theory]
    [InlineData(true, "7", false)]
    [InlineData(false, "Germany", false)]
    [InlineData(false, "7", true)]
    [Trait("Level", "Slow")]
    public async Task Only_an_import_that_replaces_a_store_changes_sequences(bool isUsed, string value, bool skips)
    {
        await using var store = await RunningStore.StartAsync(DataPath);
        using var client = new SampanClient(new SampanClientOptions
        {
            Addresses = [$"http://{store.Endpoint}"],
            RequestTimeout = TimeSpan.FromMinutes(3),
        });
        var before = isUsed ? await client.KeyValues().NextAsync("invoice") : 0;
        await File.WriteAllTextAsync(FilePath, $"country\t{value}\n# 1 key\n");

        await RunAsync("kv", "import", FilePath, "--endpoints", store.Endpoint);
        await RunAsync("kv", "import", FilePath, "--endpoints", store.Endpoint);

        Assert.True(await client.KeyValues().PutAsync("z", "1") > 1_000_000_000_000_000);
        Assert.Equal(skips, await client.KeyValues().NextAsync("invoice") != before + 1);
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task An_import_of_a_backup_names_the_right_command()
    {
        await using var store = await RunningStore.StartAsync(DataPath);

        var run = await CommandRun.OfAsync(["kv", "import", _stored, "--endpoints", store.Endpoint]);

        Assert.Equal(1, run.Code);
        Assert.Contains("`sampan backup restore`", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_failed_backup_raises_an_alarm_until_the_next_one_succeeds()
    {
        await using var member = await new TestStore(TestStore.OptionsOf(1, _folder)[0]).StartAsync();
        await member.PutAsync("color", "blue");
        string[] at = ["--endpoints", member.Options.ClientUrls[0]];

        Assert.Equal(1, (await CommandRun.OfAsync(["backup", "save", _folder, "--alarm-after=1h", .. at])).Code);
        Assert.Matches("cluster.backup", (await CommandRun.OfAsync(["alarms", .. at])).Output);

        await RunAsync(["backup", "save", FilePath, "--alarm-after=1h", .. at]);
        Assert.DoesNotMatch("cluster.backup", await RunAsync(["alarms", .. at]));
        Assert.NotNull(await member.GetAsync(BackupContents.DueKey));
        await RunAsync(["backup", "save", FilePath, "--alarm-after=never", .. at]);
        Assert.Equal("9999-12-31 23:59:59Z", await member.GetAsync(BackupContents.DueKey));
        Assert.Matches(@"""regions"": \[\]", await RunAsync(["region", "list", "-w", "json", .. at]));
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task An_export_of_a_prefix_keeps_expiry_times()
    {
        await using var store = await RunningStore.StartAsync(DataPath);
        string[] at = ["--endpoints", store.Endpoint];
        await RunAsync(["kv", "put", "other", "1", .. at]);
        await RunAsync(["kv", "put", "code/1", "1", "--ttl", "7d", .. at]);
        await RunAsync(["kv", "put", "code/2", "2", .. at]);
        await File.WriteAllTextAsync(FilePath, await RunAsync(["kv", "export", "-", "--prefix", "code/", .. at]));
        using var client = Connect($"http://{store.Endpoint}");
        await client.KeyValues().DeleteRangeAsync(default, default);

        await RunAsync(["kv", "import", FilePath, .. at]);

        Assert.Equal("2", (await RunAsync(["kv", "count", .. at])).Trim());
        var found = await client.KeyValues().ScanAsync("code/").ToArrayAsync();
        Assert.Equal([true, false], found.Select(one => one.ExpiresAt is not null));
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task An_embedded_store_gets_its_keys_and_declared_rules_back_with_higher_tokens()
    {
        var options = new SampanOptions { DataPath = DataPath, RequestTimeout = TimeSpan.FromMinutes(3) };
        var (rule, token) = (new KeyRule("user/") { KeepTogether = 2, Voters = 1 }, 0UL);
        await using (var old = await SampanStore.StartAsync(options, all => all.AddKeyValues(kv => kv.Rules.Add(rule))))
        {
            await old.KeyValues().PutAsync("a", "saved");
            await Poll.UntilAsync(async () => await CountRulesAsync(old) > 0);

            await old.SaveKeyValuesAsync(FilePath);
            token = await old.KeyValues().PutAsync("a", "lost");
        }

        Directory.Delete(DataPath, recursive: true);
        var refused = await CommandRun.OfAsync(["group", "restore", FilePath, "--data-path", DataPath]);
        Assert.Contains("Name the stores", refused.Error, StringComparison.Ordinal);
        var said = await RunAsync("group", "restore", FilePath, "--founders", "1", "--data-path", DataPath);
        options.Cluster = said.Split("Cluster = ")[1].Trim();

        await using var store = await SampanStore.StartAsync(options, all => all.AddKeyValues());
        Assert.Equal(("saved", 1), ($"{(await store.KeyValues().GetAsync("a"))?.Value}", await CountRulesAsync(store)));
        await using var held = await store.KeyValues().LockAsync("lock");
        Assert.True(held.FencingToken > token);

        static ValueTask<int> CountRulesAsync(SampanStore store) =>
            store.Group<PlacementState>().ReadAsync(state => state.Rules.Count);
    }

    private async Task<TestStore> RestoreAsync(string file, params string[] more)
    {
        var urls = Array.ConvertAll([.. Ports.Take(3)], MemberProcess.Url);
        (string Name, string Value)[] flags = [("data-dir", DataPath), ("initial-advertise-peer-urls", urls[0])];
        var said = await RunAsync(
            ["backup", "restore", file, .. flags.Select(one => $"--{one.Name}={one.Value}"), .. more]);
        Assert.Contains("consumer offsets", said, StringComparison.Ordinal);
        var all = flags.ToDictionary(StringComparer.Ordinal);
        (all["listen-peer-urls"], all["listen-client-urls"]) = (urls[0], urls[1]);
        all["listen-kafka-address"] = new Uri(urls[2]).Authority;
        var settings = Settings.Gather(all, new Dictionary<string, string>(StringComparer.Ordinal), filePath: null);
        var options = StoredStore.ReadOptions(settings, new OsFileSystem());
        return await new TestStore(options).StartAsync();
    }

    private static SampanClient Connect(string address) =>
        new(new SampanClientOptions { Addresses = [address], RequestTimeout = TimeSpan.FromMinutes(3) });

    private static async Task<string> RunAsync(params string[] command)
    {
        var run = await CommandRun.OfAsync(command);
        Assert.True(run.Code == 0, run.Error);
        return run.Output;
    }
}
