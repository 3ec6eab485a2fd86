using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging.Abstractions;
using Sampan.Documents;
using Sampan.Following;
using Sampan.TestClusters;
using Sampan.TestSupport;

namespace Sampan.Configuration.Tests;

/// <summary>
/// Purpose: when a program gets its first values, the log, the last-good file and the health check agree with them.
/// </summary>
[Trait("Level", "Slow")]
public sealed class StartTests(SharedClusters clusters) : IDisposable, IClassFixture<SharedClusters>
{
    // Another thread does the work, and it could be early by chance in a single start.
    private const int Starts = 10;

    private readonly string _folder = Directory.CreateTempSubdirectory("sampan-start-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("tools/ef.dll migrations add First", true)]
    [InlineData("tools/ef.dll database update", false)]
    [InlineData("shop.dll migrations add First", false)]
    public async Task Only_the_commands_of_EF_Core_that_use_no_database_start_without_values(string line, bool starts)
    {
        var options = new SampanConfigurationOptions
        {
            Cluster = new() { Endpoints = [$"127.0.0.1:{Ports.Take(1)[0]}"] },
            Documents = ["shop"],
            LastGoodFile = string.Empty,
        };
        var time = new Testing.ManualTime();
        await using var follower = new ConfigurationFollower(
            options, Instance.Of(options, "shop", null), _ => null, time, NullLogger.Instance)
        {
            CommandLine = line.Split(' '),
        };

        var failure = Record.ExceptionAsync(() => follower.StartAsync(_ => { }, default));
        await time.AdvanceUntilAsync(failure, TimeSpan.FromSeconds(5));

        Assert.Equal(starts ? null : typeof(EtcdException), (await failure)?.GetType());
    }

    [Fact]
    public async Task The_start_returns_after_the_log_the_file_and_the_health_are_up_to_date()
    {
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        using var connection = cluster.Connect();
        var publisher = new DocumentPublisher(connection, "start", "ann", TimeProvider.System);
        await publisher.PublishAsync(values => values["Color"] = "red", null, null, default);
        await publisher.PublishAsync(values => values["Color"] = "7", null, null, default);
        var file = Path.Combine(_folder, "one.json");
        for (var i = 0; i < Starts; i++)
        {
            File.Delete(file);
            using var program = TestProgram.Start(cluster.Addresses[0].ToString(), _folder, ["start"], RejectSeven);
            var (lines, isSaved) = (program.Lines.All, File.Exists(file));
            var providers = ((IConfigurationRoot)program.Configuration).Providers;
            var problem = providers.OfType<SampanConfigurationProvider>().Single().Problem;

            Assert.Equal(["release 1 of start is in use", "release 2 of start was rejected: no color"], lines);
            Assert.True(isSaved);
            Assert.Contains("Release 2 of start", problem, StringComparison.Ordinal);
            Assert.Contains("rejected: no color", problem, StringComparison.Ordinal);
        }

        static void RejectSeven(SampanConfigurationOptions options) =>
            options.FindMistake = values => values["Color"] == "7" ? "no color" : null;
    }
}
