using System.Net;
using System.Text.Json;
using Microsoft.Extensions.Logging.Abstractions;
using Sampan.Alarms.Tests.Fixture;
using Sampan.Receivers;
using Sampan.Sending;
using Sampan.Testing;

namespace Sampan.Alarms.Tests.Receivers;

/// <summary>Purpose: no single message to Alertmanager matters, and neither does a small error of a clock.</summary>
public sealed class AlertStatesTests : IDisposable
{
    private readonly ManualTime _time = new();
    private readonly MemoryStore _store = new();
    private readonly HttpStub _stub = new();
    private readonly HttpClient _http;
    private readonly AlertmanagerReceiver _receiver;
    private readonly SortedDictionary<string, Alarm> _active = new(StringComparer.Ordinal);
    private AlarmDelivery _delivery;

    public AlertStatesTests()
    {
        _http = new HttpClient(_stub);
        var settings = new ReceiverSettings { Url = "http://127.0.0.1/" };
        _receiver = new AlertmanagerReceiver("pager", settings, new AlarmOrigin("shop", string.Empty), _http, _time);
        _delivery = NewLeader();
    }

    public void Dispose()
    {
        _http.Dispose();
        _stub.Dispose();
    }

    [Fact]
    public async Task An_end_has_its_real_time_and_is_repeated_also_by_the_next_leader()
    {
        var endedAt = await RaiseAndEndAsync();
        var first = (await RunAsync(seconds: 61))[^1];
        _delivery = NewLeader();
        var repeated = await RunAsync(seconds: 3600);

        Assert.Equal(14, repeated.Count);
        Assert.All([first, .. repeated], alert => Assert.Equal(endedAt, EndOf(alert)));
    }

    [Fact]
    public async Task An_alarm_that_returns_is_not_ended_again()
    {
        await RaiseAndEndAsync();
        await RunAsync(seconds: 61);
        Raise();

        Assert.All(await RunAsync(seconds: 300), alert => Assert.True(EndOf(alert) > _time.GetUtcNow()));
    }

    [Fact]
    public async Task A_failed_repetition_does_not_leave_the_receiver_broken_for_ever()
    {
        await RaiseAndEndAsync();
        await RunAsync(seconds: 61);
        _stub.Answer = () => (HttpStatusCode.BadGateway, string.Empty);
        await RunAsync(seconds: 1200);
        Assert.NotNull(_delivery.Health?.Failure);

        _stub.Answer = () => (HttpStatusCode.OK, string.Empty);
        await RunAsync(seconds: 61);
        Assert.Equal(ReceiverHealth.Working, _delivery.Health);
    }

    [Fact]
    public async Task Each_test_is_a_new_alert_that_fires_for_five_minutes()
    {
        var keys = new AlarmKeys("/sampan");
        var deliveries = new Dictionary<string, AlarmDelivery> { ["pager"] = _delivery };
        var tests = new TestMessages(keys, _store, () => [_receiver], deliveries, _time);
        var labels = new HashSet<string>();
        foreach (var id in (string[])["a", "b"])
        {
            var end = _time.GetUtcNow().AddMinutes(5);
            Assert.Single(await tests.FindChangesAsync(new HashSet<string> { keys.TestRequests + id }, default));
            var alerts = await RunAsync(seconds: 600);

            Assert.InRange(alerts.Count, 5, 6);
            Assert.All(alerts, alert => Assert.Equal(end, EndOf(alert)));
            labels.UnionWith(alerts.Select(alert => alert.GetProperty("labels").GetRawText()));
        }

        Assert.Equal(2, labels.Count);
    }

    private static DateTimeOffset EndOf(JsonElement alert) => alert.GetProperty("endsAt").GetDateTimeOffset();

    private AlarmDelivery NewLeader() => new(_store, "/announced", _time, NullLogger.Instance);

    private void Raise() =>
        _active["backup"] = new Alarm { Name = "backup", Count = 1, Items = [new("default", "text")] };

    private async Task<DateTimeOffset> RaiseAndEndAsync()
    {
        Raise();
        await RunAsync(seconds: 30);
        _active.Clear();
        return _time.GetUtcNow();
    }

    // Returns the alerts that were posted since the last call.
    private async Task<List<JsonElement>> RunAsync(int seconds)
    {
        for (var second = 0; second < seconds; second++)
        {
            await _delivery.ContinueAsync(_receiver, _active, CancellationToken.None);
            _time.Advance(TimeSpan.FromSeconds(1));
        }

        var alerts = _stub.Requests.SelectMany(request => JsonElement.Parse(request.Body).EnumerateArray()).ToList();
        _stub.Requests.Clear();
        return alerts;
    }
}
