using System.Text;
using Sampan.Base;
using Sampan.Cli.Tests;
using Sampan.Health;
using Sampan.TestClusters;
using Sampan.TestSupport;

namespace Sampan.Server.Tests.Options;

/// <summary>Purpose: one setting selects the safe behavior of a member and of its commands.</summary>
public sealed class DefaultsTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-defaults-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void A_single_setting_overrides_the_defaults()
    {
        Assert.False(TestStore.From().KafkaRequiresReplicas);
        Assert.True(TestStore.From(("defaults", "0.3")).KafkaRequiresReplicas);
        Assert.True(TestStore.From(("defaults", "0.4")).KafkaRequiresReplicas);
        Assert.False(TestStore.From(("defaults", "0.3"), ("kafka-require-replicas", "false")).KafkaRequiresReplicas);
    }

    [Theory]
    [InlineData("server")]
    [InlineData("backup save file")]
    public async Task An_unknown_release_is_refused(string command) => Assert.Contains(
        "--defaults is '3'; it must be 0.2, 0.3 or 0.4.",
        (await CommandRun.OfAsync([.. command.Split(' '), "--defaults=3"])).Error);

    [Fact]
    [Trait("Level", "Slow")]
    public async Task Each_restore_of_a_cluster_needs_its_own_token()
    {
        var settings = Path.Combine(_folder, "sampan.yaml");
        await File.WriteAllTextAsync(
            settings,
            """
            defaults: 0.3
            initial-cluster-token: earlier
            initial-cluster: default=http://localhost:2380,b=http://localhost:2381
            """);
        var backup = $"{RepositoryRoot.Path}/tests/compatibility/backup-1/cluster.backup";
        string[] restore = ["backup", "restore", backup, "--config-file", settings, $"--data-dir={_folder}/data"];

        Assert.Contains("--initial-cluster-token is missing", (await CommandRun.OfAsync(restore)).Error);
        Assert.Empty((await CommandRun.OfAsync([.. restore, "--initial-cluster-token=today"])).Error);
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_member_that_meets_an_earlier_release_holds_the_new_formats_back()
    {
        var options = TestStore.OptionsOf(2, _folder, ("defaults", "0.3"));
        await using var old = new TestStore(options[0] with { Defaults = ReleaseDefaults.Release02 });
        await using var upgraded = new TestStore(options[1]);
        var known = string.Join(',', Feature.All.SkipLast(2).Select(feature => feature.Name));
        old.Server.Host.Questions.Answer(Question.Features, _ => Encoding.UTF8.GetBytes(known));

        await Task.WhenAll(old.StartAsync(), upgraded.StartAsync());

        Assert.Equal(known, await Poll.UntilAsync(() => old.GetAsync(FeatureTable.HoldKey), hold => hold is not null));
    }
}
