using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Sampan.Mvcc;
using Sampan.Server.Alarms;
using Sampan.Server.Gateways.Registry;
using Sampan.Testing;

namespace Sampan.Server.Tests.Stores;

/// <summary>Tests which lost services the leader reports.</summary>
public sealed class ServiceChecksTests : IAsyncDisposable
{
    private const string Alarm = "/sampan/alarms/services.orders/instances";
    private const string Ready = "{\"uris\":{\"http\":\"http://10.0.0.7:80\"}}";
    private const string Draining = "{\"uris\":{\"http\":\"http://10.0.0.7:80\"},\"state\":\"draining\"}";

    private readonly ManualTime _time = new();
    private readonly ManualRegistry _registry = new();
    private readonly LostServices _lost;
    private readonly ServiceChecks _checks;
    private readonly HashSet<string> _stored = [];

    public ServiceChecksTests()
    {
        _lost = new LostServices(_registry, "/sampan", _time, NullLogger.Instance);
        _checks = new ServiceChecks(StoreAlarms.Keys, _lost);
        _lost.Start();
    }

    public ValueTask DisposeAsync() => _lost.DisposeAsync();

    [Fact]
    public async Task A_lost_service_is_an_alarm_after_a_minute_until_it_has_an_instance()
    {
        await ChangeAsync(("a", Ready), ("b", Draining), ("b", null));
        Assert.Empty(await RunAsync(seconds: 100));
        await ChangeAsync(("a", null));
        Assert.Empty(await RunAsync(seconds: 60));
        Assert.Equal([Alarm], await RunAsync(seconds: 600));
        await ChangeAsync(("c", Ready));
        Assert.Equal([$"-{Alarm}"], await RunAsync(seconds: 600));
    }

    [Fact]
    public async Task An_orderly_stop_or_a_restart_within_a_minute_is_no_alarm()
    {
        await ChangeAsync(("a", Ready), ("a", Draining), ("a", null));
        Assert.Empty(await RunAsync(seconds: 100));
        await ChangeAsync(("a", Ready), ("a", null));
        Assert.Empty(await RunAsync(seconds: 50));
        await ChangeAsync(("a", Ready));
        Assert.Empty(await RunAsync(seconds: 100));
    }

    [Fact]
    public async Task An_alarm_that_a_person_has_ended_is_not_raised_again()
    {
        await ChangeAsync(("a", Ready), ("a", null));
        Assert.Equal([Alarm], await RunAsync(seconds: 100));
        _stored.Clear();
        Assert.Empty(await RunAsync(seconds: 100));
    }

    [Theory]
    [InlineData("null")]
    [InlineData("{\"uris\":null}")]
    [InlineData("{\"uris\":{\"http\":null}}")]
    [InlineData("text")]
    public async Task Wrong_records_are_no_instances(string value)
    {
        await ChangeAsync(("a", value), ("a", null), ("a/b", value), ("", value));
        await _registry.ChangeAsync("Wrong name/a", Ready);
        await _registry.ChangeAsync("Wrong name/a", null);
        await _registry.ChangeAsync("orders", Ready);
        Assert.Empty(await RunAsync(seconds: 100));
    }

    private async Task ChangeAsync(params (string Instance, string? Value)[] changes)
    {
        foreach (var (instance, value) in changes)
        {
            await _registry.ChangeAsync($"orders/{instance}", value);
        }
    }

    // Runs the checks each second, and returns the keys that they write, or delete (with a minus).
    private async Task<List<string>> RunAsync(int seconds)
    {
        var changed = new List<string>();
        for (var second = 0; second < seconds; second++)
        {
            foreach (var (key, text) in await _checks.FindChangesAsync(_stored, default))
            {
                changed.Add(text.Length == 0 ? $"-{key}" : key);
                _ = text.Length == 0 ? _stored.Remove(key) : _stored.Add(key);
                var version = new KeyVersion { Key = Encoding.UTF8.GetBytes(key) };
                _checks.OnRevision(2, new[] { new KeyChange(version, null) });
            }

            _time.Advance(TimeSpan.FromSeconds(1));
        }

        return changed;
    }
}
