using System.Text;
using Sampan.Mvcc;
using Sampan.Server.Alarms;
using Sampan.Testing;

namespace Sampan.Server.Tests.Stores;

/// <summary>Tests when the triggers of a scheduler without instances are an alarm.</summary>
public sealed class JobChecksTests
{
    private const string Alarm = "/sampan/alarms/jobs.reports/instances";

    private readonly ManualTime _time = new();
    private readonly MvccStore _keys = new();
    private readonly SortedDictionary<string, string> _stored = new(StringComparer.Ordinal);
    private JobChecks _checks;

    public JobChecksTests() => _checks = Lead();

    [Theory]
    [InlineData("reports/nodes/7f")]
    [InlineData("reports/triggers/DEFAULT/daily")]
    public async Task A_due_trigger_without_an_instance_is_an_alarm_until_either_changes(string changed)
    {
        _stored["/sampan/alarms/jobs.reports/DEFAULT.instances"] = "no paper";
        Put("reports/triggers/DEFAULT/daily", Trigger("waiting", seconds: 100));
        Assert.Empty(await RunAsync(seconds: 160));
        Assert.Equal([Alarm], await RunAsync(seconds: 20));
        Assert.Contains("scheduler reports are due", _stored[Alarm], StringComparison.Ordinal);

        _checks = Lead();
        Assert.Empty(await RunAsync(seconds: 100));
        Put(changed, Trigger("paused", seconds: 0));
        Assert.Equal([$"-{Alarm}"], await RunAsync(seconds: 20));
    }

    [Fact]
    public async Task Wrong_keys_and_values_hide_no_scheduler()
    {
        foreach (var key in new[] { "", "/", "/triggers/a/b", "a", "a\0", "a%history/00", "z%2F\u00dc/triggers/a/z" })
        {
            Put(key, Trigger("waiting", seconds: 0));
        }

        string[] values =
        [
            "", "{", "1", "{}", """{"status":1,"trigger":[]}""",
            """{"status":"waiting","trigger":{"NextFireTimeUtc":null}}""",
            """{"status":"waiting","trigger":{"NextFireTimeUtc":"noon"}}""",
        ];
        foreach (var (index, value) in values.Index())
        {
            Put($"b/triggers/a/{index}", value);
        }

        Assert.Equal(["/sampan/alarms/jobs.z--/instances"], await RunAsync(seconds: 100));
    }

    private JobChecks Lead() => new(StoreAlarms.Keys, _ => Task.FromResult(_keys.Freeze()), _time);

    private string Trigger(string status, int seconds)
    {
        var next = _time.GetUtcNow().AddSeconds(seconds);
        return $$$"""{"status":"{{{status}}}","trigger":{"NextFireTimeUtc":"{{{next:O}}}"}}""";
    }

    private void Put(string key, string value)
    {
        var transaction = _keys.Begin();
        transaction.Put(Encoding.UTF8.GetBytes($"/sampan/jobs/{key}"), Encoding.UTF8.GetBytes(value), lease: 0);
        transaction.Commit();
    }

    // Runs the checks each second, and returns the keys that they write, or delete (with a minus).
    private async Task<List<string>> RunAsync(int seconds)
    {
        var changed = new List<string>();
        for (var second = 0; second < seconds; second++)
        {
            foreach (var (key, text) in await _checks.FindChangesAsync(_stored.Keys.ToHashSet(), default))
            {
                changed.Add(text.Length == 0 ? $"-{key}" : key);
                _ = text.Length == 0 ? _stored.Remove(key) : _stored.TryAdd(key, text);
            }

            _time.Advance(TimeSpan.FromSeconds(1));
        }

        return changed;
    }
}
