using Sampan.Server.Options;
using Sampan.TestClusters;
using Sampan.TestSupport;

namespace Sampan.Cli.Tests.Troubleshooting;

/// <summary>
/// Purpose: messages about a data directory, with the page's answers, lead to a server that serves.
/// </summary>
[Trait("Level", "Slow")]
public sealed class DirectoryEntriesTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-directories-").FullName;
    private readonly ServerOptions _options;

    public DirectoryEntriesTests() => _options = TestStore.OptionsOf(1, _folder)[0];

    private string IdentityPath => Path.Combine(_options.DataPath, "store.json");

    private string LogPath => Path.Combine(_options.DataPath, "log");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_directory_in_use_is_free_after_its_server_has_stopped()
    {
        await using (await ServerRuns.StartAsync(_options))
        {
            var other = TestStore.OptionsOf(1, _folder)[0];
            TroubleshootingPage.Explains(
                "is in use by another process",
                "stop it",
                await ServerRuns.RefusalOfAsync(_options with
                {
                    ClientEndpoints = other.ClientEndpoints,
                    PeerEndpoint = other.PeerEndpoint,
                }));
        }

        await ServerRuns.AssertServesAsync(_options);
    }

    [Fact]
    public async Task Settings_that_have_changed_before_the_first_leader_are_changed_back()
    {
        var options = TestStore.OptionsOf(2, _folder);
        await using (await ServerRuns.StartAsync(options[0]))
        {
        }

        TroubleshootingPage.Explains(
            "has no list of members yet",
            "Change the settings back",
            await ServerRuns.RefusalOfAsync(options[0] with { Members = [options[0].Self] }));
        await using var cluster = await TestCluster.StartAsync(options);
        await cluster.Stores[0].PutAsync("healthy", "again");
    }

    [Fact]
    public async Task Directories_that_were_exchanged_are_exchanged_again()
    {
        var options = TestStore.OptionsOf(2, _folder);
        await using (var first = await TestCluster.StartAsync(options))
        {
            await ServerRuns.UntilMembersAreRecordedAsync(options);
        }

        TroubleshootingPage.Explains(
            "belongs to the member",
            "Use the member's own directory",
            await ServerRuns.RefusalOfAsync(options[0] with { DataPath = options[1].DataPath }));
        await using var cluster = await TestCluster.StartAsync(options);
        await cluster.Stores[0].PutAsync("healthy", "again");
    }

    [Fact]
    public async Task An_identity_that_was_lost_or_damaged_is_restored()
    {
        await ServerRuns.AssertServesAsync(_options);
        var identity = await File.ReadAllTextAsync(IdentityPath);
        File.Delete(IdentityPath);
        TroubleshootingPage.Explains(
            "has no store.json but holds",
            "restore the complete directory",
            await ServerRuns.RefusalOfAsync(_options));
        await File.WriteAllTextAsync(IdentityPath, identity[..^9]);
        TroubleshootingPage.Explains(
            "store.json is damaged", "restore it", await ServerRuns.RefusalOfAsync(_options));

        var other = _options with { DataPath = Path.Combine(_folder, "other") };
        await ServerRuns.AssertServesAsync(other);
        File.Copy(Path.Combine(other.DataPath, "store.json"), IdentityPath, overwrite: true);
        TroubleshootingPage.Explains(
            "another data directory than store.json",
            "restore what was replaced",
            await ServerRuns.RefusalOfAsync(_options));
        await File.WriteAllTextAsync(IdentityPath, identity);
        await ServerRuns.AssertServesAsync(_options);
    }

    [Fact]
    public async Task Data_of_another_release_needs_that_release_or_an_empty_directory()
    {
        await ServerRuns.AssertServesAsync(_options);
        var identity = await File.ReadAllTextAsync(IdentityPath);
        await WriteFormatAsync(4);
        Assert.Contains("start that version", await ServerRuns.RefusalOfAsync(_options), StringComparison.Ordinal);
        await WriteFormatAsync(3);
        await ServerRuns.AssertServesAsync(_options);

        await WriteFormatAsync(2);
        Assert.Contains("use an empty directory", await ServerRuns.RefusalOfAsync(_options), StringComparison.Ordinal);
        await ServerRuns.AssertServesAsync(_options with { DataPath = Path.Combine(_folder, "empty") });

        Task WriteFormatAsync(int format) => File.WriteAllTextAsync(
            IdentityPath, identity.Replace("\"format\": 3", $"\"format\": {format}", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_log_that_is_not_mounted_is_mounted()
    {
        await ServerRuns.AssertServesAsync(_options);
        Directory.Move(LogPath, Path.Combine(_folder, "away"));
        TroubleshootingPage.Explains(
            "has run before, but its log is gone",
            "restore the complete directory",
            await ServerRuns.RefusalOfAsync(_options));
        Directory.Move(Path.Combine(_folder, "away"), LogPath);
        await ServerRuns.AssertServesAsync(_options);
    }

    [Fact]
    public async Task Data_of_a_server_needs_the_segments_of_a_server()
    {
        var large = _options with { RequestBytesMax = 4 << 20, SegmentBytes = 32 << 20 };
        await using (var store = await ServerRuns.StartAsync(large))
        {
            await store.PutAsync("large", new string('x', 3 << 20));
        }

        TroubleshootingPage.Explains(
            "are too small for the log",
            "start it with the same command as before",
            await ServerRuns.RefusalOfAsync(_options));
        await ServerRuns.AssertServesAsync(large);
    }

    [Fact]
    public async Task Other_files_in_a_new_directory_need_nothing()
    {
        Directory.CreateDirectory(_options.DataPath);
        await File.WriteAllTextAsync(Path.Combine(_options.DataPath, ".profile"), "of the user");
        await using var store = await ServerRuns.StartAsync(_options);
        await store.Lines.WhenAsync("holds other files, which stay as they are");
        await store.PutAsync("healthy", "already");
    }
}
