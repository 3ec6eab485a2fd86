using Sampan.Server.Alarms;
using Sampan.Server.Health;
using Sampan.Testing;

namespace Sampan.Server.Tests.Health;

/// <summary>Tests which problems are listed, and which alarms the leader raises and ends for them.</summary>
public sealed class ProblemAlarmsTests
{
    private readonly ManualTime _time = new();
    private readonly SortedDictionary<string, string> _stored = new(StringComparer.Ordinal);
    private readonly ProblemList _list;
    private ProblemAlarms _alarms;
    private Problem[] _found = [];
    private bool _isUnreported;

    public ProblemAlarmsTests()
    {
        _list = new ProblemList(_time);
        _alarms = Lead();
    }

    [Theory]
    [InlineData("member_down", "cluster.members/b", 60)]
    [InlineData("unavailable", "cluster.regions/placement", 60)]
    [InlineData("placement", "cluster.regions/placement", 60)]
    [InlineData("member_failed", "cluster.members/b", 60)]
    [InlineData("part_missing", "cluster.regions/placement", 60)]
    [InlineData("outbox_blocked", "cluster.outbox/b", 60)]
    [InlineData("messages_overdue", "cluster.retention/b", 60)]
    [InlineData("keys_blocked", "cluster.regions/placement", 60)]
    [InlineData("etcd_alarm", "cluster.space/quota", 0)]
    [InlineData("quota", "cluster.space/quota", 0)]
    [InlineData("root_unwatched", "cluster.roots/b", 60)]
    [InlineData("limit", "cluster.limits/b", 60)]
    [InlineData("memory", "cluster.memory/b", 0)]
    [InlineData("disk_low", "cluster.disk/b", 0)]
    [InlineData("disk_stalled", "cluster.disk/b", 0)]
    [InlineData("file_damaged", "cluster.damage/b", 60)]
    [InlineData("keys_damaged", "cluster.damage/b", 60)]
    [InlineData("certificate", "cluster.certificates/b", 0)]
    public async Task A_problem_raises_one_alarm_that_a_restarted_leader_keeps(string code, string alarm, int delay)
    {
        _found = [Of(code)];
        Assert.Empty(await RunAsync(delay));
        Assert.Equal([$"/sampan/alarms/{alarm}"], await RunAsync(seconds: 1));
        Assert.Empty(await RunAsync(seconds: 600));

        (_alarms, _found) = (Lead(), []);
        Assert.Empty(await RunAsync(seconds: 10));
        _found = [Of(code)];
        Assert.Empty(await RunAsync(seconds: 100));
        _found = [];
        Assert.Equal([$"-/sampan/alarms/{alarm}"], await RunAsync(seconds: 16));
    }

    [Fact]
    public async Task The_alarm_of_a_disk_follows_its_severity_and_stays_while_the_member_is_silent()
    {
        _found = [Of("disk_low")];
        await RunAsync(seconds: 1);
        _found = [Of("disk_low"), Of("disk_full") with { Severity = Severity.Critical }];
        Assert.Single(await RunAsync(seconds: 10));
        Assert.Equal("disk_full advice", Assert.Single(_stored).Value);

        (_found, _isUnreported) = ([], true);
        Assert.Empty(await RunAsync(seconds: 600));
        _isUnreported = false;
        await RunAsync(seconds: 16);
        Assert.Empty(_stored);
    }

    [Fact]
    public async Task A_problem_that_may_pass_is_listed_only_if_it_lasts_and_with_its_beginning()
    {
        var begun = _time.GetUtcNow();
        _found = [Of("unavailable") with { MayPass = true }];
        await RunAsync(seconds: 3);
        Assert.Empty(_list.Current);
        await RunAsync(seconds: 2);
        Assert.Equal(begun, Assert.Single(_list.Current).Since);
    }

    [Fact]
    public void Data_near_the_quota_is_a_problem_until_there_is_space()
    {
        var bytes = 0L;
        var etcd = new Etcd.EtcdObservers { Leases = new(_time), Watches = new(new() { Seed = 1 }) };
        var problems = new EtcdProblems(etcd, TestClusters.TestStore.From() with { QuotaBytes = 100 }, () => bytes);
        Assert.Equal(
            [null, Severity.Warning, Severity.Critical, Severity.Warning, null],
            Array.ConvertAll([79, 81, 100, 76, 74], size =>
            {
                bytes = size;
                return problems.Find().SingleOrDefault()?.Severity;
            }));
    }

    [Fact]
    public void A_limit_is_a_problem_from_80_percent_and_names_its_largest_user()
    {
        var problem = Assert.Single(Server.Queue.QueueLimits.FindProblems(
            [new("offsets", 79, 100, null, "wait"), new("partitions", 80, 100, "topic t", "delete it")]));
        Assert.Matches("80 of 100 .* partitions.* topic t. .*delete it", $"{problem.Text} {problem.Advice}");
    }

    private static Problem Of(string code) => new(code, Severity.Warning, "b", code, "advice");

    private ProblemAlarms Lead() => new(_list, _ => _isUnreported, _time);

    // Runs the checks each second, and returns the keys that they write, or delete (with a minus).
    private async Task<List<string>> RunAsync(int seconds)
    {
        var changed = new List<string>();
        for (var second = 0; second < seconds; second++)
        {
            _list.Update(_found);
            foreach (var (key, text) in await _alarms.FindChangesAsync(_stored.Keys.ToHashSet(), default))
            {
                changed.Add(text.Length == 0 ? $"-{key}" : key);
                _stored.Remove(key);
                _ = text.Length > 0 && _stored.TryAdd(key, text);
            }

            _time.Advance(TimeSpan.FromSeconds(1));
        }

        return changed;
    }
}
