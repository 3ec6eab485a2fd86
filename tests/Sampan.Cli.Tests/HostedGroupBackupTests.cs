using System.Text;
using Sampan.Io;
using Sampan.Model;
using Sampan.MultiRaft.Abstractions;
using Sampan.Protocol.Etcd;
using Sampan.Server;
using Sampan.Server.Options;
using Sampan.TestClusters;

namespace Sampan.Cli.Tests;

/// <summary>Purpose: the further groups of a server are saved and restored like those of programs.</summary>
[Trait("Level", "Slow")]
public sealed class HostedGroupBackupTests : IDisposable
{
    private static readonly GroupId _id = new(3);

    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-hosted-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("2")]
    [InlineData("8589934593")]
    public async Task The_groups_of_the_message_queue_have_no_backup(string group)
    {
        await using var store = await new TestStore(TestStore.OptionsOf(1, _folder)[0]).StartAsync();
        var refused = await CommandRun.OfAsync(
            "group", group, "save", Path.Combine(_folder, "backup"), "--endpoint", store.Options.ClientUrls[0]);
        Assert.Contains("the message queue: use `sampan backup`", refused.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_group_beside_etcds_is_saved_and_restored_with_it()
    {
        var (keys, notes) = (Path.Combine(_folder, "keys.db"), Path.Combine(_folder, "notes.backup"));
        var options = TestStore.OptionsOf(1, Path.Combine(_folder, "old"))[0];
        await using (var store = await StartAsync(
            options, async group => await group.ProposeAsync("a"u8.ToArray(), default)))
        {
            await store.PutAsync("key", "value");
            var url = options.ClientUrls[0];
            var saved = await CommandRun.OfAsync("group", "3", "save", notes, "--endpoint", url);
            Assert.Equal((0, string.Empty), (saved.Code, saved.Error));
            var etcds = await CommandRun.OfAsync("group", "1", "save", notes, "--endpoint", url);
            Assert.Contains("use `sampan snapshot save`", etcds.Error, StringComparison.Ordinal);
            Assert.Equal(0, (await CommandRun.OfAsync("snapshot", "save", keys, "--endpoints", url)).Code);
        }

        var restored = options with { DataPath = Path.Combine(_folder, "new") };
        string[] command =
        [
            "snapshot", "restore", keys, "--group", notes, "--name", options.Name, "--data-dir", restored.DataPath,
            "--initial-advertise-peer-urls", ClusterMember.Text(options.Self.PeerUrl),
            "--initial-cluster", $"{options.Self}",
        ];
        var run = await CommandRun.OfAsync(command);
        Assert.Equal((0, string.Empty), (run.Code, run.Error));
        restored = InitialMember.Fit(restored, "sampan-cluster", new OsFileSystem());
        await using var again = await StartAsync(restored, async group =>
        {
            await group.ProposeAsync("b"u8.ToArray(), default);
            var read = await group.ReadAsync(default, ReadConsistency.Linearizable, default);
            Assert.Equal("ab", Encoding.ASCII.GetString(read.Answer.Span));
            Assert.InRange(read.Applied.Term, 1_000_000_000UL, ulong.MaxValue);
        });
        Assert.Equal("value", await again.GetAsync("key"));
    }

    /// <summary>As for etcd's data.</summary>
    [Fact]
    public async Task Only_root_may_save_a_group_of_a_server_with_users()
    {
        var options = TestStore.OptionsOf(1, _folder)[0];
        await using var store = await StartAsync(
            options, async group => await group.ProposeAsync("a"u8.ToArray(), default));
        foreach (var name in (string[])["root", "other"])
        {
            await store.CallAsync<AuthUserAddRequest, AuthUserAddResponse>(new() { Name = name, Password = name });
        }

        await store.CallAsync<AuthUserGrantRoleRequest, AuthUserGrantRoleResponse>(
            new() { User = "root", Role = "root" });
        await store.CallAsync<AuthEnableRequest, AuthEnableResponse>(new());
        Assert.Contains("user name is empty", await SaveAsync([]), StringComparison.Ordinal);
        Assert.Contains("permission denied", await SaveAsAsync("other"), StringComparison.Ordinal);
        Assert.Equal(string.Empty, await SaveAsAsync("root"));

        async Task<string> SaveAsAsync(string name)
        {
            var login = await store.CallAsync<AuthenticateRequest, AuthenticateResponse>(
                new() { Name = name, Password = name });
            return await SaveAsync(["--header", $"token: {login.Token}"]);
        }

        async Task<string> SaveAsync(string[] header) => (await CommandRun.OfAsync(
            ["group", "3", "save", Path.Combine(_folder, "x"), "--endpoint", options.ClientUrls[0], .. header])).Error;
    }

    // Starts a server whose further group is used when it has a leader.
    private static async Task<TestStore> StartAsync(ServerOptions options, Func<GroupClient, Task> use)
    {
        GroupClient? client = null;
        var notes = new HostedGroup
        {
            Id = _id,
            Machines = new Machines(),
            BuildServices = groups =>
            {
                client = new GroupClient(_id, groups, TimeSpan.FromMinutes(1), new BootTimeProvider());
                return [];
            },
        };
        var store = await new TestStore(options, moreGroups: [notes]).StartAsync();
        Assert.NotNull(client);
        await use(client);
        return store;
    }

    private sealed class Machines : IStateMachineFactory
    {
        public IStateMachine Create(GroupId group) => new Notes();

        public void Delete(GroupId group)
        {
        }
    }

    /// <summary>The bytes of all commands.</summary>
    private sealed class Notes : IStateMachine
    {
        private byte[] _all = [];

        public ulong AppliedIndex => 0;

        public int Apply(ApplyContext context, ReadOnlySpan<Command> commands)
        {
            foreach (var command in commands)
            {
                _all = [.. _all, .. command.Payload.Span];
            }

            return commands.Length;
        }

        public void Read(ReadContext context, ReadOnlyMemory<byte> query) => context.Return(_all);

        public ISnapshotWriter BeginSnapshot() => new Frozen(_all);

        public void Install(ISnapshotSource snapshot)
        {
            _all = new byte[snapshot.Files[0].LengthBytes];
            snapshot.Read("notes", 0, _all);
        }

        private sealed class Frozen(byte[] all) : ISnapshotWriter
        {
            public bool WriteNext(ISnapshotSink sink)
            {
                sink.BeginFile("notes");
                sink.Write(all);
                return false;
            }

            public void Dispose()
            {
            }
        }
    }
}
