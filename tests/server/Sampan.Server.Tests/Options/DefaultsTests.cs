using Sampan.Cli.Tests;
using Sampan.Server.Options;
using Sampan.TestClusters;
using Sampan.TestSupport;

namespace Sampan.Server.Tests.Options;

/// <summary>Purpose: a member and its commands are safe without a setting.</summary>
public sealed class DefaultsTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-defaults-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void A_topic_needs_its_replicas_unless_a_setting_says_otherwise()
    {
        Assert.True(TestStore.From().KafkaRequiresReplicas);
        Assert.False(TestStore.From(("kafka-require-replicas", "false")).KafkaRequiresReplicas);
    }

    [Fact]
    public void The_setting_defaults_is_unknown() => Assert.StartsWith(
        "--defaults: there is no such setting",
        Assert.Throws<SettingException>(() => TestStore.From(("defaults", "0.4"))).Message,
        StringComparison.Ordinal);

    [Fact]
    [Trait("Level", "Slow")]
    public async Task Each_restore_of_a_cluster_needs_its_own_token()
    {
        var settings = Path.Combine(_folder, "sampan.yaml");
        await File.WriteAllTextAsync(
            settings,
            """
            initial-cluster-token: earlier
            initial-cluster: default=http://localhost:2380,b=http://localhost:2381
            """);
        var backup = $"{RepositoryRoot.Path}/tests/compatibility/backup-1/cluster.backup";
        string[] restore = ["backup", "restore", backup, "--config-file", settings, $"--data-dir={_folder}/data"];

        Assert.Contains("--initial-cluster-token is missing", (await CommandRun.OfAsync(restore)).Error);
        Assert.Empty((await CommandRun.OfAsync([.. restore, "--initial-cluster-token=today"])).Error);
    }
}
