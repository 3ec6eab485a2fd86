using Sampan.Server.Alarms;
using Sampan.Testing;

namespace Sampan.Server.Tests.KeyValues;

public sealed class BackupChecksTests
{
    [Fact]
    public async Task The_first_backup_is_due_even_if_its_job_never_starts()
    {
        var time = new ManualTime();
        var checks = new BackupChecks((_, _) => Task.FromResult<string?>(null), time)
        {
            FirstWithin = TimeSpan.FromHours(2),
        };

        Assert.Equal(
            [new(BackupContents.DueKey, $"{time.GetUtcNow().AddHours(2):u}")],
            await checks.FindChangesAsync(new HashSet<string>(StringComparer.Ordinal), CancellationToken.None));
    }

    [Theory]
    [InlineData(null, 25, false, false)]
    [InlineData(null, 26, false, true)]
    [InlineData(null, 0, true, true)]
    [InlineData(null, null, false, false)]
    [InlineData(null, null, true, false)]
    [InlineData("9999-12-31 23:59:59Z", 99, true, false)]
    public async Task Several_members_expect_a_backup_without_a_setting(
        string? due, int? hours, bool wasRaised, bool isRaised)
    {
        const string Alarm = "/sampan/alarms/cluster.backup/missing";
        var checks = new BackupChecks((_, _) => Task.FromResult(due), new ManualTime())
        {
            ExpectedFor = () => hours * TimeSpan.FromHours(1),
        };

        var changes = await checks.FindChangesAsync(
            new HashSet<string>(wasRaised ? [Alarm] : [], StringComparer.Ordinal), CancellationToken.None);

        Assert.Equal(
            wasRaised == isRaised ? [] : [(Alarm, isRaised)], changes.Select(one => (one.Key, one.Value.Length > 0)));
    }

    [Fact]
    public async Task An_overdue_backup_or_a_wrong_time_is_an_alarm()
    {
        var (time, stored) = (new ManualTime(), new HashSet<string>(StringComparer.Ordinal));
        var due = (string?)$"{time.GetUtcNow().AddMinutes(90):u}";
        var checks = new BackupChecks((_, _) => Task.FromResult<string?>(due), time);
        Assert.Empty(await AfterAnHourAsync());

        stored.Add(Assert.Single(await AfterAnHourAsync()).Key);
        Assert.Empty(await AfterAnHourAsync());
        due = null;
        Assert.Equal([new("/sampan/alarms/cluster.backup/missing", string.Empty)], await AfterAnHourAsync());

        (due, stored) = ("\e[2J", []);
        Assert.Matches(@"^\P{Cc}*no valid time\P{Cc}*$", Assert.Single(await AfterAnHourAsync()).Value);

        Task<IReadOnlyList<KeyValuePair<string, string>>> AfterAnHourAsync()
        {
            time.Advance(TimeSpan.FromHours(1));
            return checks.FindChangesAsync(stored, CancellationToken.None);
        }
    }
}
