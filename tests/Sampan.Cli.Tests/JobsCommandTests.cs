using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Quartz;
using Sampan.TestClusters;
using Sampan.TestSupport;

namespace Sampan.Cli.Tests;

/// <summary>Purpose: <c>sampan jobs</c> shows and changes the jobs of a running program, and explains errors.</summary>
[Collection(ClusterTests.Name)]
[Trait("Level", "Slow")]
public sealed class JobsCommandTests(SharedClusters clusters)
{
    private string _endpoint = string.Empty;

    [Theory]
    [OnServer(ServerKind.Sampan)]
    [OnServer(ServerKind.Etcd)]
    public async Task Jobs_are_shown_paused_and_started(ServerKind kind)
    {
        var cluster = await clusters.GetAsync(kind);
        _endpoint = cluster.Addresses[0].Authority;
        Assert.Equal("No job is scheduled.\n", await RunAsync());
        Assert.Equal("[]\n", await RunAsync("-w", "json"));
        var started = new TaskCompletionSource<IJobExecutionContext>();
        var end = new TaskCompletionSource();
        using var host = HostOf(cluster, new JobSteps(started, end));
        await host.StartAsync();
        Assert.Matches(
            "│ reports +│ DEFAULT.yearly +│ DEFAULT.report +│ normal +│ 2099-01-01T06:00:00.000Z +│ +│ +│\n",
            await RunAsync());

        Assert.Equal(
            "DEFAULT.yearly starts no jobs, until `sampan jobs resume` is called.\n",
            await RunAsync("pause", "yearly"));
        Assert.Equal("DEFAULT.yearly is already paused.\n", await RunAsync("pause", "DEFAULT.yearly"));
        Assert.Matches("│ paused +│", await RunAsync("list"));
        Assert.Equal("DEFAULT.yearly starts jobs again.\n", await RunAsync("resume", "yearly"));
        Assert.Equal("DEFAULT.yearly is not paused.\n", await RunAsync("resume", "yearly"));

        // The instance joins the scheduler in the background.
        using var connection = cluster.Connect();
        var nodes = EtcdRange.Prefix("/sampan/jobs/reports/nodes/");
        await Poll.UntilAsync(async () => (await connection.ReadAsync(nodes, default)).All.Keys.Any());
        Assert.Equal("DEFAULT.report starts now.\n", await RunAsync("run", "report", "--data", "a=1=2", "--data=b="));
        var context = await started.Task;
        Assert.StartsWith("MT_", context.Trigger.Key.Name, StringComparison.Ordinal);
        Assert.Equal(("1=2", ""), (context.MergedJobDataMap.GetString("a"), context.MergedJobDataMap.GetString("b")));
        using var json = JsonDocument.Parse(await RunAsync("list", "-w", "json"));
        var run = json.RootElement.EnumerateArray().Single(
            job => job.GetProperty("trigger").GetString()?.StartsWith("DEFAULT.MT_", StringComparison.Ordinal) == true);
        Assert.Equal("executing", run.GetProperty("state").GetString());
        Assert.Equal("here", run.GetProperty("running")[0].GetProperty("instance").GetString());
        end.SetException(new InvalidOperationException("no paper"));
        await host.StopAsync();
        await ShowsFailureAsync();
        Assert.Equal(
            "DEFAULT.report starts as soon as an instance of the application runs.\n", await RunAsync("run", "report"));
        Assert.Equal("DEFAULT.yearly is deleted.\n", await RunAsync("delete", "yearly"));
        Assert.DoesNotContain("yearly", await RunAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("There is no trigger weekly. `sampan jobs` shows all.", "pause", "weekly")]
    [InlineData("There is no job weekly. `sampan jobs` shows all.", "run", "weekly")]
    [InlineData("Several have the name a: x.a of one, y.a of one. Write the group too, or --scheduler.", "pause", "a")]
    [InlineData("Required argument 'JOB' miss", "run")]
    [InlineData("--data has 'day'; it must be NAME=VALUE", "run", "b", "--data", "day")]
    [InlineData("--data has 'a'; it must be NAME=VALUE, with each name only", "run", "b", "--data=a=1", "--data=a=2")]
    [InlineData("The data has sampan.tenant, which only Sampan may set.", "run", "b", "--data", "sampan.tenant=a")]
    [InlineData("Argument 'xml' not recognized. Must be one of:", "list", "-w", "xml")]
    [InlineData("there is no command 'paus'; did you mean pause?", "paus", "a")]
    public async Task What_is_wrong_is_explained(string sentence, params string[] arguments)
    {
        var cluster = await clusters.GetAsync(ServerKind.Sampan);
        foreach (var group in new[] { "x", "y" })
        {
            await cluster.PutAsync(
                $"/wrong/jobs/one/triggers/{group}/a",
                "{\"status\":\"waiting\",\"trigger\":{\"Key\":{\"Name\":\"a\",\"Group\":\"" + group
                    + "\"},\"JobKey\":{\"Name\":\"b\",\"Group\":\"c\"},\"Priority\":5}}");
        }

        var run = await CommandRun.OfAsync(
            ["jobs", .. arguments, "--root", "/wrong", "--endpoints", cluster.Addresses[0].Authority]);
        Assert.Equal((1, string.Empty), (run.Code, run.Output));
        Assert.StartsWith($"sampan: {sentence}", run.Error, StringComparison.Ordinal);
    }

    private static IHost HostOf(Cluster cluster, JobSteps steps)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.Services.AddSingleton(steps).AddPatientEtcdClient(cluster.Addresses[0].ToString()).AddQuartz(quartz =>
        {
            quartz.ConfigureScheduler(
                scheduler => (scheduler.InstanceName, scheduler.InstanceId) = ("reports", "here"));
            quartz.UseSampanStore();
            quartz.AddJob<Report>(job => job.WithIdentity("report").StoreDurably());
            quartz.AddTrigger(trigger => trigger.WithIdentity("yearly").ForJob("report").StartAt(
                new DateTimeOffset(2099, 1, 1, 6, 0, 0, TimeSpan.Zero)));
        }).AddQuartzHostedService(options => options.WaitForJobsToComplete = true);
        return builder.Build();
    }

    private async Task ShowsFailureAsync()
    {
        Assert.Matches(
            @"│ DEFAULT.report .*│ here +│ [0-9.]+ s +│ failed: InvalidOperationException: no paper",
            await RunAsync("history"));
        var run = Assert.Single(JsonElement.Parse(await RunAsync("history", "report", "-w", "json")).EnumerateArray());
        Assert.Equal("InvalidOperationException: no paper", run.GetProperty("error").GetString());
        Assert.Equal("No run of weekly is recorded.\n", await RunAsync("history", "weekly"));
    }

    private async Task<string> RunAsync(params string[] arguments)
    {
        var run = await CommandRun.OfAsync(["jobs", .. arguments, "--endpoints", _endpoint]);
        Assert.Equal((0, string.Empty), (run.Code, run.Error));
        return run.Output;
    }

    private sealed record JobSteps(TaskCompletionSource<IJobExecutionContext> Started, TaskCompletionSource End);

    private sealed class Report(JobSteps steps) : IJob
    {
        public async ValueTask Execute(IJobExecutionContext context, CancellationToken cancellationToken = default)
        {
            steps.Started.SetResult(context);
            await steps.End.Task;
        }
    }
}
