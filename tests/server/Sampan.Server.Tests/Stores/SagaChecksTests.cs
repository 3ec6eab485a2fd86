using System.Text;
using System.Text.Json;
using Sampan.Base;
using Sampan.Mvcc;
using Sampan.Persistence;
using Sampan.Records;
using Sampan.Server.Alarms;
using Sampan.Testing;

namespace Sampan.Server.Tests.Stores;

/// <summary>Tests the alarms of sagas, and when sagas without a running program are one.</summary>
public sealed class SagaChecksTests
{
    private const string Alarm = "/sampan/alarms/sagas.transfer/instances";

    private readonly ManualTime _time = new();
    private readonly MvccStore _keys = new();
    private readonly SortedDictionary<string, string> _stored = new(StringComparer.Ordinal);
    private readonly SagaStore _sagas;
    private SagaChecks _checks;

    public SagaChecksTests()
    {
        _sagas = new SagaStore(new SagaKeys("/sampan", "transfer"), new MemorySagaStorage(_time), warnings: null);
        _checks = Lead();
    }

    [Fact]
    public async Task The_alarms_of_records_are_copied_up_to_a_limit_until_they_end()
    {
        const string Failing = "/sampan/alarms/sagas.transfer.pay/";
        const string Outbox = "/sampan/alarms/sagas.transfer.outbox/7";
        _stored[$"{Failing}earlier"] = _stored[Outbox] = "text";
        await _sagas.Storage.WriteAsync([KeyOperation.Put($"{_sagas.Keys.Runners}a", [])], default);
        await Task.WhenAll(Enumerable.Range(100, 101).Select(id => WriteAsync($"{id}", "pay", "down")));
        await WriteAsync("1", "ship", "down");
        Write("/sampan/sagas/transfer/moved", "copying");
        Assert.Empty(await RunAsync(seconds: 5));

        Write("/sampan/sagas/transfer/moved", "done");
        await RunAsync(seconds: 2);
        Assert.Equal([Outbox, .. Enumerable.Range(100, 100).Select(id => $"{Failing}{id}")], _stored.Keys.SkipLast(1));
        Assert.StartsWith("down (saga 1).", _stored["/sampan/alarms/sagas.transfer.ship/1"], StringComparison.Ordinal);

        _checks = Lead();
        Assert.Empty(await RunAsync(seconds: 5));
        await WriteAsync("100", "pay", error: null);
        await WriteAsync("101", "pay", "refused");
        Assert.Equal([$"{Failing}101", $"{Failing}200", $"-{Failing}100"], await RunAsync(seconds: 2));
    }

    [Fact]
    public async Task Records_without_an_instance_are_an_alarm_that_a_new_leader_keeps()
    {
        Write("/sampan/sagas/transfer/moved", "done");
        await WriteAsync("1", "pay", error: null);

        Assert.Empty(await RunAsync(seconds: 55));
        Assert.Equal([Alarm], await RunAsync(seconds: 4));
        _checks = Lead();
        Assert.Empty(await RunAsync(seconds: 100));

        await _sagas.Storage.WriteAsync([KeyOperation.Put($"{_sagas.Keys.Runners}a", [])], default);
        Assert.Equal([$"-{Alarm}"], await RunAsync(seconds: 2));
    }

    [Fact]
    public async Task Open_sagas_without_an_instance_are_an_alarm_after_a_minute()
    {
        Put("transfer/open/1", "transfer/open/2", "transfer/instances/7", "order/ended/1", "stock/instances/8");
        Assert.Empty(await RunAsync(seconds: 100));
        Delete("transfer/instances/7");
        Assert.Empty(await RunAsync(seconds: 55));
        Assert.Equal([Alarm], await RunAsync(seconds: 10));
        Assert.Contains("Open sagas of transfer: 2", _stored[Alarm], StringComparison.Ordinal);
        Assert.Contains("no instance", _stored[Alarm], StringComparison.Ordinal);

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

    private SagaChecks Lead() => new(StoreAlarms.Keys, _ => Task.FromResult(_keys.Freeze()), _sagas.Storage, _time);

    private async Task WriteAsync(string id, string step, string? error) => await _sagas.TryWriteAsync(
        await _sagas.ReadAsync(id, default),
        new SagaRecord { Uuid = id, Steps = [new() { Name = step }], Input = JsonElement.Parse("1"), Error = error },
        default);

    private void Put(params string[] keys) => Array.ForEach(keys, key => Write($"/sampan/sagas/{key}", "{}"));

    private void Write(string key, string value)
    {
        var transaction = _keys.Begin();
        transaction.Put(Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(value), lease: 0);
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
                Write(key, text);
            }

            _time.Advance(TimeSpan.FromSeconds(1));
        }

        return changed;
    }
}
