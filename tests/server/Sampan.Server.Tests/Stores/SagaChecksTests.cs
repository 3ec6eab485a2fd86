using System.Text;
using Sampan.Base;
using Sampan.Mvcc;
using Sampan.Server.Alarms;
using Sampan.Testing;

namespace Sampan.Server.Tests.Stores;

/// <summary>Tests when sagas without a running program are an alarm.</summary>
public sealed class SagaChecksTests
{
    private const string Alarm = "/sampan/alarms/sagas.transfer/instances";

    private readonly ManualTime _time = new();
    private readonly MvccStore _keys = new();
    private readonly SortedDictionary<string, string> _stored = new(StringComparer.Ordinal);
    private SagaChecks _checks;

    public SagaChecksTests() => _checks = Lead();

    [Fact]
    public async Task Open_sagas_without_an_instance_are_an_alarm_after_a_minute()
    {
        Put("transfer/open/1", "transfer/open/2", "transfer/instances/7", "order/ended/1", "stock/instances/8");
        Assert.Empty(await RunAsync(seconds: 100));
        Delete("transfer/instances/7");
        Assert.Empty(await RunAsync(seconds: 55));
        Assert.Equal([Alarm], await RunAsync(seconds: 10));
        Assert.Equal(
            "Open sagas of transfer: 2. They wait, because no instance of their program runs: start one. "
            + "`sampan sagas` lists them.",
            _stored[Alarm]);

        // The next leader notices only now that there is no instance.
        _checks = Lead();
        Assert.Empty(await RunAsync(seconds: 100));
        Put("transfer/instances/9");
        Assert.Equal([$"-{Alarm}"], await RunAsync(seconds: 10));
    }

    [Theory]
    [InlineData(100)]
    [InlineData(101)]
    [InlineData(102)]
    public async Task The_checks_delay_the_alarm_by_less_than_four_seconds(int end)
    {
        Put("transfer/open/1", "transfer/instances/7");
        Assert.Empty(await RunAsync(end));
        Delete("transfer/instances/7");
        Assert.Equal([Alarm], await RunAsync(seconds: 59));
    }

    [Fact]
    public async Task The_alarm_ends_with_the_last_saga_and_leaves_those_of_steps()
    {
        _stored["/sampan/alarms/sagas.transfer.withdraw/instances"] = "the account is closed";
        Put("transfer/open/1");
        Assert.Equal([Alarm], await RunAsync(seconds: 100));
        Delete("transfer/open/1");
        Assert.Equal([$"-{Alarm}"], await RunAsync(seconds: 10));
    }

    [Fact]
    public async Task Keys_that_are_no_sagas_are_ignored()
    {
        Put("", "/", "/open/1", "a", "a\0", "b/", "Ü/open/1", "c d/open/1", "e/open", "z/open/1", "\uffff/open/1");
        Assert.Equal(["/sampan/alarms/sagas.z/instances"], await RunAsync(seconds: 100));
    }

    private SagaChecks Lead() => new(StoreAlarms.Keys, _ => Task.FromResult(_keys.Freeze()), _time);

    private void Put(params string[] keys)
    {
        var transaction = _keys.Begin();
        foreach (var key in keys)
        {
            transaction.Put(Encoding.UTF8.GetBytes($"/sampan/sagas/{key}"), "{}"u8, lease: 0);
        }

        transaction.Commit();
    }

    private void Delete(string key)
    {
        var transaction = _keys.Begin();
        transaction.Delete(KeyRange.Of(Encoding.UTF8.GetBytes($"/sampan/sagas/{key}")), deleted: null);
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
