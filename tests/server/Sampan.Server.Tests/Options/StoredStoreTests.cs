using Microsoft.Extensions.Logging.Abstractions;
using Sampan.Io;
using Sampan.Server.Options;
using Sampan.TestClusters;
using Sampan.TestSupport;

namespace Sampan.Server.Tests.Options;

/// <summary>Purpose: a store keeps its IDs and its data when only settings of its first start have changed.</summary>
public sealed class StoredStoreTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-stored-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    [Trait("Level", "Slow")]
    public async Task The_only_member_goes_on_at_another_address()
    {
        var first = Flags();
        await using (var store = await new TestStore(Options(first)).StartAsync())
        {
            await store.PutAsync("key", "value");
        }

        var settings = Gather([.. Flags(), ("initial-cluster-token", "other")], []);
        var given = ServerOptions.From(settings);
        var options = await FitAsync(settings);
        Assert.NotEqual(given.ClusterId, options.ClusterId);
        Assert.Equal(Options(first).ClusterId, options.ClusterId);
        Assert.Equal(given.Self.PeerUrl, options.Self.PeerUrl);
        await using var again = await new TestStore(options with { SegmentBytes = 8 << 20 }).StartAsync();
        Assert.Equal("value", await again.GetAsync("key"));
    }

    /// <summary>Its cluster has never had a leader, so the settings of its first start were probably wrong.</summary>
    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_founder_that_has_recorded_no_members_is_refused_with_other_founders()
    {
        var first = TestStore.OptionsOf(2, _folder)[0];
        await using (await new TestStore(first).StartAsync())
        {
        }

        foreach (var settings in (Settings[])[Gather(Flags("store0"), []), Gather(Flags("store0", members: 2), [])])
        {
            var refusal = await Assert.ThrowsAsync<ServerFailedException>(() => FitAsync(settings));
            Assert.Contains("set --initial-cluster-state to existing", refusal.Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task The_only_member_does_not_become_one_of_several()
    {
        await using (await new TestStore(Options(Flags("store0"))).StartAsync())
        {
        }

        var options = await FitAsync(Gather(Flags("store0", members: 2), []));
        Assert.Equal([options.Self], options.Members);
    }

    [Fact]
    public async Task An_empty_directory_changes_nothing()
    {
        var settings = Gather(Flags(), []);
        var given = ServerOptions.From(settings);
        var options = await FitAsync(settings);
        Assert.Equal((given.ClusterId, given.Self, true), (options.ClusterId, options.Self, options.IsNewCluster));
        Assert.Empty(Directory.EnumerateFileSystemEntries(_folder));
    }

    /// <summary>Earlier releases used blanks and quotes of variables as part of path and token.</summary>
    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_store_that_was_begun_with_quotes_in_a_variable_is_found()
    {
        var flags = Flags().Where(flag => flag.Name is not "data-dir").ToArray();
        var directory = Path.Combine(_folder, "data");
        var former = Options([.. flags, ("data-dir", $"{directory}\r"), ("initial-cluster-token", "\"t\"")]);
        await using (await new TestStore(former).StartAsync())
        {
        }

        var settings = Gather(
            flags, [("SAMPAN_DATA_DIR", $"{directory}\r"), ("SAMPAN_INITIAL_CLUSTER_TOKEN", "\"t\"")]);
        var given = ServerOptions.From(settings);
        Assert.Equal(directory, given.DataPath);
        var options = await FitAsync(settings);
        Assert.Equal((former.DataPath, former.ClusterId), (options.DataPath, options.ClusterId));

        // A store in the directory that the current setting names takes precedence.
        await using (await new TestStore(given with { SegmentBytes = 8 << 20 }).StartAsync())
        {
        }

        options = await FitAsync(settings);
        Assert.Equal((given.DataPath, given.ClusterId), (options.DataPath, options.ClusterId));
    }

    private static Task<ServerOptions> FitAsync(Settings settings)
    {
        var given = StoredStore.ReadOptions(settings, new OsFileSystem());
        return new MemberStart(given, new OsFileSystem(), TimeProvider.System, NullLogger.Instance).FitAsync(default);
    }

    private static ServerOptions Options((string Name, string Value)[] flags) => TestStore.From(flags);

    private static Settings Gather((string Name, string Value)[] flags, (string Name, string Value)[] variables) =>
        Settings.Gather(
            flags.ToDictionary(flag => flag.Name, flag => flag.Value, StringComparer.Ordinal),
            variables.ToDictionary(variable => variable.Name, variable => variable.Value, StringComparer.Ordinal),
            filePath: null);

    // Each call uses other ports.
    private (string Name, string Value)[] Flags(string name = "store0", int members = 1)
    {
        var ports = Ports.Take(1 + members);
        var urls = ports.Select(port => FormattableString.Invariant($"http://127.0.0.1:{port}")).ToArray();
        return
        [
            ("name", name), ("data-dir", Path.Combine(_folder, name)), ("listen-client-urls", urls[0]),
            ("listen-peer-urls", urls[1]), ("initial-advertise-peer-urls", urls[1]),
            ("initial-cluster", string.Join(',', urls.Skip(1).Select((url, i) => $"store{i}={url}"))),
        ];
    }
}
