using System.Text.Json;
using System.Text.Json.Nodes;
using Quartz;
using Quartz.Impl.Calendar;
using Sampan.JobStorage;
using Sampan.TestClusters;

namespace Sampan.Quartz.Tests;

/// <summary>A start continues a trigger of any type whose declaration is unchanged, and applies a change.</summary>
[Collection(JobTests.Name)]
public sealed class RedeclarationTests(SharedStores stores)
{
    private static readonly TriggerKey _key = new("charge");
    private static readonly DateTimeOffset _yesterday =
        DateTimeOffset.FromUnixTimeSeconds(TimeProvider.System.GetUtcNow().AddDays(-1).ToUnixTimeSeconds());

    /// <summary>Times are minutes. The earlier declaration was at 0, and the new one is at 1000.</summary>
    [Theory]
    [InlineData(500, 500, true, true)]
    [InlineData(500, 500, false, true)]
    [InlineData(0, 1000, true, true)]
    [InlineData(0, 995, true, true)]
    [InlineData(-5000, 1000, true, true)]
    [InlineData(60, 1060.5, true, true)]
    // A run at each start.
    [InlineData(0, 1000, false, false)]
    // The user has moved the start.
    [InlineData(2000, 2005, true, false)]
    [InlineData(2000, 1000, true, false)]
    [InlineData(0, 1060, true, false)]
    [InlineData(-5000, -4500, true, false)]
    public void A_start_is_the_same_time_or_the_same_distance(double earlier, double start, bool isEndless, bool isSame)
    {
        var before = new TriggerDeclaration("{}", At(earlier), End: null, At(0));
        var declared = new TriggerDeclaration("{}", At(start), End: null, At(1000));
        Assert.Equal(isSame, declared.Repeats(before, isEndless, At(1000)));
        Assert.False((declared with { End = At(9000) }).Repeats(before, isEndless, At(1000)));
        Assert.False((declared with { Schedule = """{"RepeatInterval":2}""" }).Repeats(before, isEndless, At(1000)));

        static DateTimeOffset At(double minutes) => DateTimeOffset.UnixEpoch.AddMinutes(minutes);
    }

    [Theory]
    [Trait("Level", "Slow")]
    [InlineData("monthly", false)]
    [InlineData("monthly", true)]
    [InlineData("weekly since yesterday", false)]
    [InlineData("weekly since yesterday", true)]
    [InlineData("daily after a moment", false)]
    [InlineData("daily after a moment", true)]
    [InlineData("yearly", false)]
    [InlineData("yearly", true)]
    public async Task An_equal_declaration_continues_with_new_attributes(string kind, bool isOfEarlierRelease)
    {
        var name = $"equal-{kind}-{isOfEarlierRelease}";
        var due = await FireOnceAsync(name, trigger => Declare(trigger, kind));
        var path = $"/sampan/jobs/{name}/triggers/DEFAULT/charge";
        var cluster = await stores.GetAsync(ServerKind.Sampan);
        using var connection = cluster.Connect();
        var found = await connection.ReadAsync(EtcdRange.Key(path), default);
        var stored = JsonNode.Parse(found.All[path].Text);
        Assert.True(stored?.AsObject().Remove("declaration"));
        if (isOfEarlierRelease)
        {
            await cluster.PutAsync(path, $"{stored}");
        }

        await using var next = await CreateAsync(name, trigger => Declare(trigger.WithPriority(9), kind));

        var continued = await next.Scheduler.GetTrigger(_key);
        Assert.Equal((due, 9), (continued?.NextFireTimeUtc, continued?.Priority));
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_changed_schedule_applies_after_the_last_run()
    {
        await FireOnceAsync("changed", trigger => Declare(trigger, "weekly since yesterday"));

        await using var next = await CreateAsync("changed", trigger => trigger.StartAt(_yesterday)
            .WithCalendarIntervalSchedule(every => every.WithInterval(3, IntervalUnit.Day)));

        Assert.Equal(_yesterday.AddDays(3), (await next.Scheduler.GetTrigger(_key))?.NextFireTimeUtc);
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task Another_start_in_the_past_adds_no_run()
    {
        var before = _yesterday.AddDays(-9);
        var due = await FireOnceAsync("shifted", trigger => Declare(trigger, "monthly").StartAt(before));

        await using var next = await CreateAsync("shifted", trigger => Declare(trigger, "monthly").StartAt(_yesterday));

        var shifted = await next.Scheduler.GetTrigger(_key);
        Assert.Equal((due, _yesterday), (shifted?.NextFireTimeUtc, shifted?.StartTimeUtc));
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task A_start_replaces_a_schedule_that_the_application_has_changed_at_run_time()
    {
        var start = _yesterday.AddYears(1);
        await using (var first = await CreateAsync("at-run-time", trigger => trigger.StartAt(start)))
        {
            await first.Scheduler.RescheduleJob(
                _key, TriggerBuilder.Create().WithIdentity(_key).StartAt(start.AddDays(1)).Build());
        }

        await using var next = await CreateAsync("at-run-time", trigger => trigger.StartAt(start));

        Assert.Equal(start, (await next.Scheduler.GetTrigger(_key))?.NextFireTimeUtc);
    }

    [Fact]
    [Trait("Level", "Slow")]
    public async Task An_equal_declaration_follows_changed_holidays()
    {
        foreach (var (holiday, expected) in new[] { (9, 1), (1, 2), (9, 1) })
        {
            await using var program = await JobProgram.CreateAsync(
                $"{(await stores.GetAsync(ServerKind.Sampan)).Addresses[0]}",
                "holidays",
                quartz => quartz
                    .AddCalendar("closed", new CronCalendar($"* * * {holiday} * ?") { TimeZone = TimeZoneInfo.Utc },
                        new AddCalendarOptions { Replace = true })
                    .ScheduleJob<ProbeJob>(trigger => trigger.WithIdentity(_key).WithCalendarName("closed")
                        .WithCronSchedule("0 0 6 * 1 ? 2099", cron => cron.InTimeZone(TimeZoneInfo.Utc))));
            Assert.Equal(expected, (await program.Scheduler.GetTrigger(_key))?.NextFireTimeUtc?.Day);
        }
    }

    [Fact]
    public void A_stored_declaration_matches_the_same_code()
    {
        using var stored = JsonDocument.Parse("""
            {"schedule":{"TriggerType":"SimpleTrigger","RepeatCount":-1,"RepeatIntervalTimeSpan":"1.00:00:00"},
            "start":"2027-01-04T07:00:00+00:00","at":"2027-01-04T06:00:00+00:00"}
            """);
        var now = new DateTimeOffset(2027, 2, 1, 0, 0, 0, TimeSpan.Zero);
        var trigger = TriggerBuilder.Create().ForJob("charge").StartAt(now.AddHours(1))
            .WithSimpleSchedule(TimeSpan.FromDays(1)).Build();
        var declared = TriggerDeclaration.Of(trigger, now, new QuartzJson(new()));
        Assert.True(declared.Repeats(TriggerDeclaration.Read(stored.RootElement), isEndless: true, now));
    }

    private static ITriggerConfigurator<ProbeJob> Declare(ITriggerConfigurator<ProbeJob> trigger, string kind) =>
        kind switch
        {
            "monthly" => trigger.WithCalendarIntervalSchedule(every => every.WithInterval(1, IntervalUnit.Month)),
            "weekly since yesterday" => trigger.StartAt(_yesterday)
                .WithCalendarIntervalSchedule(every => every.WithInterval(1, IntervalUnit.Week)),
            "daily after a moment" => trigger.StartAt(TimeProvider.System.GetUtcNow().AddSeconds(1))
                .WithSimpleSchedule(TimeSpan.FromDays(1)),
            _ => trigger.StartAt(_yesterday).WithRecurrenceSchedule(
                "FREQ=YEARLY", rule => rule.WithMisfireInstruction(RecurrenceTriggerMisfireInstruction.FireAndProceed)),
        };

    // Returns the next time after the first run.
    private async Task<DateTimeOffset?> FireOnceAsync(string name, Action<ITriggerConfigurator<ProbeJob>> declare)
    {
        await using var program = await CreateAsync(name, declare);
        await program.Scheduler.Start();
        var due = (await program.Probe.NextAsync()).NextFireTimeUtc;
        await program.Scheduler.Shutdown(waitForJobsToComplete: true);
        return due;
    }

    private async Task<JobProgram> CreateAsync(string name, Action<ITriggerConfigurator<ProbeJob>> declare) =>
        await JobProgram.CreateAsync(
            $"{(await stores.GetAsync(ServerKind.Sampan)).Addresses[0]}",
            name,
            quartz => quartz.ScheduleJob<ProbeJob>(trigger => declare(trigger.WithIdentity(_key))));
}
