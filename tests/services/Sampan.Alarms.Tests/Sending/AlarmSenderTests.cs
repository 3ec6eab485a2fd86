using System.Threading.Channels;
using Sampan.Alarms.Tests.Fixture;
using Sampan.Sending;
using Sampan.Testing;
using Sampan.TestSupport;

namespace Sampan.Alarms.Tests.Sending;

/// <summary>Tests the job of the leader, with leaders that follow each other.</summary>
public sealed class AlarmSenderTests : IDisposable
{
    private readonly ManualTime _time = new();
    private readonly MemoryStore _store = new();
    private readonly TestReceiver _chat = new("chat");
    private readonly TestReceiver _log = new("log");
    private readonly LogLines _lines = new();
    private readonly Looks _looks = new();
    private bool _hasChat = true;
    private Task _stopped = Task.CompletedTask;

    public void Dispose() => _lines.Dispose();

    [Fact]
    public async Task The_next_leader_knows_what_was_sent()
    {
        _store.Put("/sampan/alarms/backup/default", "No backup");
        await LeadAsync(async () => Assert.Equal("New backup", await NextAsync(_chat)));
        await LeadAsync(async () =>
        {
            Assert.Equal("Reminder backup", await NextAsync(_chat));
            _store.Put("/sampan/alarms/backup/default", null);
            Assert.Equal("Over backup", await NextAsync(_chat));
        });
        Assert.Equal(3, _chat.Count);
    }

    [Fact]
    public async Task A_leader_that_cannot_write_sends_nothing_twice()
    {
        _store.Put("/sampan/alarms/backup/default", "No backup");
        _store.IsReadOnly = true;
        await LeadAsync(async () =>
        {
            Assert.Equal("New backup", await NextAsync(_chat));
            Assert.Equal("Reminder backup", await NextAsync(_chat));
            _store.IsReadOnly = false;
            Assert.Equal("Reminder backup", await NextAsync(_chat));
        });
        Assert.NotNull(await _store.ReadAsync("/sampan/announced/chat", default));
    }

    // If the alarm returned, the next leader would believe that the receiver still knows it.
    [Fact]
    public async Task A_leader_that_cannot_write_reports_new_alarms_but_no_ends()
    {
        _store.Put("/sampan/alarms/backup/default", "No backup");
        await LeadAsync(async () =>
        {
            Assert.Equal("New backup", await NextAsync(_chat));
            _store.IsReadOnly = true;
            _store.Put("/sampan/alarms/backup/default", null);
            await AfterAsync(seconds: 120, "/sampan/announced/chat");
            _store.Put("/sampan/alarms/disk/default", "Disk full");
            Assert.Equal("New disk", await NextAsync(_chat));
            _store.IsReadOnly = false;
            Assert.Equal("Over backup", await NextAsync(_chat));
        });
    }

    [Fact]
    public async Task A_receiver_that_gets_nothing_is_an_alarm_for_the_others()
    {
        _store.Put("/sampan/alarms/backup/default", "No backup");
        _chat.Refusal = "it answered 500";
        await LeadAsync(async () =>
        {
            Assert.Equal("New backup", await NextAsync(_log));
            Assert.Equal("New alarms.chat", await NextAsync(_log));
            _chat.Refusal = null;
            Assert.Equal("New backup", await NextAsync(_chat));
            Assert.Equal("Over alarms.chat", await NextAsync(_log));
        });
    }

    [Fact]
    public async Task An_alarm_that_returns_before_the_answer_to_its_end_is_sent_again()
    {
        _store.Put("/sampan/alarms/backup/default", "No backup");
        await LeadAsync(async () =>
        {
            Assert.Equal("New backup", await NextAsync(_chat));
            Assert.Equal("New backup", await NextAsync(_log));
            _store.Put("/sampan/alarms/backup/default", null);
            _chat.Refusal = "it did not answer in time";
            Assert.Equal("Over backup", await NextAsync(_log));
        });

        // The chat may have shown that it is over.
        _store.Put("/sampan/alarms/backup/default", "No backup");
        _chat.Refusal = null;
        await LeadAsync(async () => Assert.Equal("New backup", await NextAsync(_chat)));
    }

    [Fact]
    public async Task A_receiver_that_does_not_answer_delays_no_other()
    {
        _store.Put("/sampan/alarms/backup/default", "No backup");
        var answers = new TaskCompletionSource();
        _chat.MayAnswer = answers.Task;
        await LeadAsync(async () =>
        {
            Assert.Equal("New backup", await NextAsync(_log));
            Assert.Equal("Reminder backup", await NextAsync(_log));
            answers.SetResult();
            Assert.Equal("New backup", await NextAsync(_chat));
        });
    }

    [Theory]
    [InlineData("{\"alarms\":null}")]
    [InlineData("{\"alarms\":{\"backup\":null}}")]
    [InlineData("{\"alarms\":{\"\\u001b\":{\"since\":\"2000-01-01T00:00:00Z\"}}}")]
    [InlineData("{\"alarms\":{\"backup\":{}}}")]
    [InlineData("{\"by\":null,\"note\":null}")]
    [InlineData("{}")]
    [InlineData("null")]
    [InlineData("text")]
    public async Task Wrong_values_of_other_clients_stop_nothing(string value)
    {
        _store.Put("/sampan/announced/chat", value);
        _store.Put("/sampan/acknowledged/backup", value);
        _store.Put("/sampan/alarms/no-cause", value);
        _store.Put("/sampan/alarms/backup/default", "No backup");
        await LeadAsync(async () =>
        {
            Assert.Equal("New backup", await NextAsync(_chat));
            Assert.Equal("Reminder backup", await NextAsync(_chat));
        });
        Assert.All(
            ["announced/chat", "acknowledged/backup", "alarms/no-cause"],
            key => Assert.Single(
                _lines.All, line => line.Contains($"the key /sampan/{key} is ignored", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task A_receiver_that_fails_is_shown_at_once_until_it_accepts_a_message_or_is_removed()
    {
        const string Key = "/sampan/alarms/alarms.chat/receiver";
        _store.Put("/sampan/alarms/backup/default", "No backup");
        _chat.Refusal = "it answered 500";
        await LeadAsync(async () =>
        {
            Assert.Contains(
                "receiver chat has not accepted a message: it answered 500",
                await AfterAsync(seconds: 1, Key),
                StringComparison.Ordinal);
            await AfterAsync(seconds: 600, Key);
            Assert.Equal(1, _log.Count);
        });
        await LeadAsync(async () =>
        {
            Assert.NotNull(await AfterAsync(seconds: 1, Key));
            _chat.Refusal = null;
            Assert.Null(await AfterAsync(seconds: 11, Key));
            Assert.Equal("New backup", await NextAsync(_chat));

            _chat.Refusal = "it answered 500";
            _store.Put("/sampan/alarms/disk/default", "Disk full");
            Assert.NotNull(await AfterAsync(seconds: 11, Key));
            _hasChat = false;
            Assert.Null(await AfterAsync(seconds: 1, Key));
        });
    }

    [Fact]
    public async Task A_test_is_sent_once_and_its_result_lasts_as_long_as_the_request()
    {
        const string Request = "/sampan/alarm-tests/requests/1f", Result = "/sampan/alarm-tests/results/1f";
        _chat.Refusal = "it answered 401";
        _store.Put(Request, "ann");
        await LeadAsync(async () => Assert.Equal(
            """{"format":1,"receivers":[{"name":"log"},{"name":"chat","failure":"it answered 401"}]}""",
            await AfterAsync(seconds: 30, Result)));
        await LeadAsync(async () =>
        {
            _store.Put(Request, null);
            Assert.Null(await AfterAsync(seconds: 2, Result));
        });
        Assert.Equal(1, _log.Count);
        Assert.Equal("New cluster.test, Over cluster.test", await NextAsync(_log));
    }

    [Fact]
    public async Task An_unexpected_exception_of_a_receiver_is_a_failed_delivery()
    {
        _store.Put("/sampan/alarms/backup/default", "No backup");
        _chat.MayAnswer = Task.FromException(new InvalidOperationException("a wrong character set"));
        await LeadAsync(async () =>
        {
            Assert.Equal("New backup", await NextAsync(_log));
            _chat.MayAnswer = Task.CompletedTask;
            Assert.Equal("New backup", await NextAsync(_chat));
        });
    }

    private async Task<string> NextAsync(TestReceiver receiver)
    {
        string? message;
        while (!receiver.Messages.TryRead(out message))
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            await IdleAsync();
        }

        return message;
    }

    private async Task<string?> AfterAsync(int seconds, string key)
    {
        for (var second = 0; second < seconds; second++)
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            await IdleAsync();
        }

        return await _store.ReadAsync(key, default);
    }

    private async Task LeadAsync(Func<Task> check)
    {
        using var ended = new CancellationTokenSource();
        var sender = new AlarmSender(
            new AlarmKeys("/sampan"), _store, () => _hasChat ? [_log, _chat] : [_log], _time, _lines)
        {
            IsOfCluster = true,
        };
        var running = sender.RunAsync([_looks], ended.Token);
        _stopped = Task.WhenAny(running, _lines.WhenAsync("send alarms"));
        await IdleAsync();
        await check();
        await ended.CancelAsync();
        await running;
    }

    // The sender looks at the alarms once at its start, and once each second. A test goes on only after the end of the
    // look. Otherwise two receivers could see different times or settings in the same look.
    private async Task IdleAsync()
    {
        await Task.WhenAny(_looks.NextEndAsync(), _stopped);
        Assert.False(_stopped.IsCompleted, string.Join('\n', _lines.All));
    }

    // The sender calls its checks at the end of each look.
    private sealed class Looks : IAlarmChecks
    {
        private readonly Channel<bool> _ends = Channel.CreateUnbounded<bool>();

        public async Task NextEndAsync() => await _ends.Reader.ReadAsync();

        public Task<IReadOnlyList<KeyValuePair<string, string>>> FindChangesAsync(
            IReadOnlySet<string> stored, CancellationToken cancellation)
        {
            _ends.Writer.TryWrite(true);
            return Task.FromResult<IReadOnlyList<KeyValuePair<string, string>>>([]);
        }
    }
}
