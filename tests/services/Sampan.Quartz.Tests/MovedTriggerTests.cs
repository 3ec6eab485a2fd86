using Microsoft.Extensions.DependencyInjection;
using Quartz;
using Sampan.Jobs;
using Sampan.JobStorage;
using Sampan.TestClusters;
using Sampan.TestSupport;

namespace Sampan.Quartz.Tests;

/// <summary>A trigger that moves from <c>AddQuartz</c> into other code keeps firing, or raises an alarm.</summary>
[Collection(JobTests.Name)]
[Trait("Level", "Slow")]
public sealed class MovedTriggerTests(SharedStores stores)
{
    private static readonly TriggerKey _daily = new("daily");
    private static readonly DateTimeOffset _later = new(2099, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private readonly string _name = $"moved-{Guid.NewGuid():N}";

    private string Path => $"/sampan/jobs/{_name}/triggers/DEFAULT/daily";

    [Theory]
    [InlineData(false, false, false, false)]
    [InlineData(false, false, true, false)]
    [InlineData(false, true, false, true)]
    [InlineData(false, true, true, false)]
    [InlineData(true, false, false, true)]
    [InlineData(true, false, true, true)]
    [InlineData(true, true, false, true)]
    [InlineData(true, true, true, true)]
    public void Each_combination_has_its_result(bool wasTakenOver, bool isDeclared, bool isOwn, bool expected) =>
        Assert.Equal(expected, Declarations.IsTakenOver(wasTakenOver, isDeclared, isOwn));

    [Theory]
    [InlineData("replaced", false)]
    [InlineData("kept", false)]
    [InlineData("deleted first", false)]
    [InlineData("marked by version 0.4", false)]
    [InlineData("replaced by the declaring version", true)]
    [InlineData("declared again", true)]
    [InlineData("declared again and kept", true)]
    public async Task A_trigger_needs_no_declaration_after_another_version_has_scheduled_it(string how, bool isHeld)
    {
        await using var old = await CreateAsync(_later);
        await MarkAsync(old);
        await using var next = await CreateAsync(declared: null);
        var scheduler = how is "replaced by the declaring version" ? old.Scheduler : next.Scheduler;
        if (how is "deleted first")
        {
            await scheduler.UnscheduleJob(_daily);
        }

        await scheduler.ScheduleTrigger(
            TriggerBuilder.Create().WithIdentity(_daily).ForJob("report").StartAt(_later).Build(),
            how is "kept" ? TriggerConflict.Keep : TriggerConflict.Replace);
        await scheduler.PauseTrigger(_daily);
        await scheduler.ResumeTrigger(_daily);
        if (how is "marked by version 0.4")
        {
            await MarkDirectlyAsync();
        }
        else if (how.StartsWith("declared again", StringComparison.Ordinal))
        {
            await (await CreateAsync(_later, keepsStored: how is "declared again and kept")).DisposeAsync();
        }

        await MarkAsync(old);
        await old.Scheduler.Shutdown(waitForJobsToComplete: true);
        await old.Services.GetRequiredService<EtcdSharedSession>().DisposeAsync();
        await MarkAsync(next);

        Assert.Equal(isHeld, (await FindAsync(next)).IsUndeclared);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_undeclared_trigger_is_an_alarm_while_it_is_overdue(bool isResumed)
    {
        await (await CreateAsync(TimeProvider.System.GetUtcNow())).DisposeAsync();
        await MarkDirectlyAsync();
        await using var next = await CreateAsync(declared: null);
        var connection = next.Services.GetRequiredService<EtcdConnection>();

        await next.Scheduler.Start();

        var raised = await Poll.UntilAsync(ReadAlarmAsync, items => items.All.Count > 0);
        Assert.Contains("DEFAULT.daily has missed", Assert.Single(raised.All.Values).Text, StringComparison.Ordinal);
        var editor = new JobEditor(connection, TimeProvider.System);
        var held = await FindAsync(next);
        Assert.True(await (isResumed ? editor.ResumeAsync(held, default) : editor.DeleteAsync(held, default)));
        await Poll.UntilAsync(ReadAlarmAsync, items => items.All.Count == 0);

        Task<EtcdKeys> ReadAlarmAsync() =>
            connection.ReadAsync(EtcdRange.Prefix($"/sampan/alarms/jobs.{_name}/"), default);
    }

    // A node marks its triggers in the transaction that changes its record.
    private async Task MarkAsync(JobProgram program)
    {
        var connection = program.Services.GetRequiredService<EtcdConnection>();

        // A change, even one without effect, brings the instance's copy of the trigger up to date.
        await program.Scheduler.ResumeTrigger(_daily);
        await program.Scheduler.Start();
        await WaitAsync(isStandby: false);
        await program.Scheduler.Standby();
        await WaitAsync(isStandby: true);

        async Task WaitAsync(bool isStandby)
        {
            var session = await program.Services.GetRequiredService<EtcdSharedSession>().GetAsync(default);
            var path = new JobPaths("/sampan", _name).OfNode(session.LeaseId);
            await Poll.UntilAsync(
                async () => (await connection.ReadAsync(EtcdRange.Key(path), default)).Find(path) is { } node
                    && node.Text.Contains("standby", StringComparison.Ordinal) == isStandby);
        }
    }

    private async Task MarkDirectlyAsync()
    {
        var cluster = await stores.GetAsync(ServerKind.Sampan);
        using var observer = cluster.Connect();
        var stored = (await observer.ReadAsync(EtcdRange.Key(Path), default)).Find(Path)!.Text;
        await cluster.PutAsync(Path, $$"""{{stored[..^1]}},"declared":true}""");
    }

    private async Task<ScheduledJob> FindAsync(JobProgram program)
    {
        var editor = new JobEditor(program.Services.GetRequiredService<EtcdConnection>(), TimeProvider.System);
        return Assert.Single(
            await editor.ReadAsync(default), job => job.Scheduler == _name && _daily.Equals(job.TriggerKey));
    }

    private async Task<JobProgram> CreateAsync(DateTimeOffset? declared, bool keepsStored = false) =>
        await JobProgram.CreateAsync(
            $"{(await stores.GetAsync(ServerKind.Sampan)).Addresses[0]}",
            _name,
            quartz =>
            {
                quartz.Services.Configure<QuartzOptions>(options => options.Scheduling.IgnoreDuplicates = keepsStored);
                quartz.AddJob<ProbeJob>(job => job.WithIdentity("report").StoreDurably());
                if (declared is { } start)
                {
                    quartz.AddTrigger(trigger => trigger.WithIdentity(_daily).ForJob("report").StartAt(start));
                }
            },
            store => store.MisfireThreshold = TimeSpan.FromSeconds(1));
}
