using Microsoft.Extensions.Logging.Abstractions;
using Sampan.Alarms.Tests.Fixture;
using Sampan.Plan;
using Sampan.Receivers;
using Sampan.Sending;
using Sampan.Testing;

namespace Sampan.Alarms.Tests.Sending;

/// <summary>Tests when a receiver that fails is tried again.</summary>
public sealed class AlarmDeliveryTests
{
    private readonly ManualTime _time = new();
    private readonly MemoryStore _store = new();
    private readonly TestReceiver _chat = new("chat") { Refusal = "it answered 500" };
    private readonly SortedDictionary<string, Alarm> _active = new(StringComparer.Ordinal);

    public AlarmDeliveryTests() => Delivery = NewLeader();

    private AlarmDelivery Delivery { get; set; }

    [Fact]
    public async Task A_receiver_that_fails_is_tried_less_and_less_often()
    {
        Raise("backup");
        var attempts = new List<int>();
        for (var second = 0; second <= 2000; second++)
        {
            var before = _chat.Count;
            await Delivery.ContinueAsync(_chat, _active, CancellationToken.None);
            attempts.AddRange(_chat.Count > before ? [second] : []);
            Assert.Equal(new ReceiverHealth("it answered 500", IsLasting: second >= 630), Delivery.Health);
            _time.Advance(TimeSpan.FromSeconds(1));
        }

        Assert.Equal([0, 10, 30, 70, 150, 310, 630, 1230, 1830], attempts);
    }

    [Fact]
    public async Task A_receiver_that_forgets_gets_its_active_alarms_again_also_from_the_next_leader()
    {
        _chat.Refusal = null;
        _chat.RenewalInterval = TimeSpan.FromMinutes(1);
        Raise("backup");
        Assert.Equal(["New backup"], await RunAsync(seconds: 50));
        _active["backup"] = _active["backup"] with { Acknowledgement = new() { By = "ann" } };
        Assert.Equal(["Reminder backup", "Reminder backup"], await RunAsync(seconds: 120));

        Delivery = NewLeader();
        Assert.Equal(["Reminder backup"], await RunAsync(seconds: 70));

        _active.Clear();
        Assert.Equal(["Over backup"], (await RunAsync(seconds: 1000)).Distinct());
        Assert.Empty(await RunAsync(seconds: 600));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(4)]
    [InlineData(9)]
    public async Task An_alarm_that_is_always_refused_blocks_neither_its_neighbors_nor_later_ones(int refused)
    {
        _chat.Refusal = null;
        _chat.Check = report => report.Alarm.Name.Equals($"a{refused}", StringComparison.Ordinal)
            ? new DeliveryException("it answered 500")
            : null;
        Raise([.. Enumerable.Range(0, 10).Select(i => $"a{i}")]);
        Assert.Equal(
            _active.Keys.Where((_, i) => i != refused).Select(name => $"New {name}"),
            (await RunAsync(seconds: 180)).Order(StringComparer.Ordinal));
        Assert.Empty(await RunAsync(seconds: 3000));
        Raise("later");
        Assert.Equal(["New later"], await RunAsync(seconds: 11));
        Assert.Equal("it answered 500", Delivery.Health?.Failure);

        _active.Remove($"a{refused}");
        await RunAsync(seconds: 4300);
        Raise("last");
        Assert.Equal(["New last"], await RunAsync(seconds: 11));
        Assert.Equal(ReceiverHealth.Working, Delivery.Health);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("it answered 503")]
    public async Task An_alarm_that_ends_before_the_receiver_has_got_it_still_arrives(string? refusal)
    {
        _chat.Refusal = null;
        Raise("first");
        Assert.Equal(["New first"], await RunAsync(seconds: refusal is null ? 1 : 11));
        _chat.Refusal = refusal;
        Raise("short");
        Assert.Empty(await RunAsync(seconds: 2));
        _active.Remove("short");
        _chat.Refusal = null;
        Assert.Equal(["New short", "Over short"], await RunAsync(seconds: 1000));
    }

    [Fact]
    public async Task The_next_leader_sends_the_end_of_an_alarm_whose_first_message_had_no_answer()
    {
        Raise("backup");
        Assert.Empty(await RunAsync(seconds: 1));
        _active.Clear();
        _chat.Refusal = null;
        Delivery = NewLeader();
        Assert.Equal(["Over backup"], await RunAsync(seconds: 100));
    }

    [Fact]
    public async Task An_alarm_whose_text_is_refused_arrives_without_it()
    {
        _chat.Refusal = null;
        _chat.Check = report => report.Alarm.Items[0].Text is "text"
            ? new DeliveryException("it answered 413") { IsAboutText = true }
            : null;
        Raise("backup");
        Assert.Equal(["New backup"], await RunAsync(seconds: 100));
        Assert.Equal(2, _chat.Count);
    }

    [Fact]
    public async Task After_an_outage_all_alarms_arrive_and_no_two_attempts_are_within_ten_seconds()
    {
        Raise([.. Enumerable.Range(0, 100).Select(i => $"a{i}")]);
        await RunAsync(seconds: 100);
        Assert.Equal(10, _chat.Count);
        await RunAsync(seconds: 3000);
        _chat.Refusal = null;
        Delivery.NotePassedTest(new(ReportKind.New, _active["a0"], _time.GetUtcNow()));
        Assert.Equal(100, (await RunAsync(seconds: 140)).Count);
    }

    private AlarmDelivery NewLeader() => new(_store, "/announced", _time, NullLogger.Instance);

    private void Raise(params string[] names) => Array.ForEach(
        names, name => _active[name] = new Alarm { Name = name, Count = 1, Items = [new("default", "text")] });

    // Returns the reports that were accepted.
    private async Task<List<string>> RunAsync(int seconds)
    {
        for (var second = 0; second < seconds; second++)
        {
            await Delivery.ContinueAsync(_chat, _active, CancellationToken.None);
            _time.Advance(TimeSpan.FromSeconds(1));
        }

        var accepted = new List<string>();
        while (_chat.Messages.TryRead(out var message))
        {
            accepted.AddRange(message.Split(", "));
        }

        return accepted;
    }
}
