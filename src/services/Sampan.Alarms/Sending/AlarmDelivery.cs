using System.Text;
using System.Text.Json;
using Microsoft.Extensions.Logging;
using Sampan.Plan;
using Sampan.Receivers;

namespace Sampan.Sending;

/// <summary>Sends alarms to one receiver, so that a slow one delays no other. One caller at a time.</summary>
internal sealed class AlarmDelivery
{
    private const int RenewalsMax = 100;

    private static readonly AlarmItem _refusedText = new("default", "The receiver has refused the text of this alarm.");

    private readonly IAlarmStore _store;
    private readonly string _key;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly Retries _retries;
    private readonly UntoldAlarms _untold;
    private readonly Dictionary<string, DateTimeOffset> _missingSince = new(StringComparer.Ordinal);
    private Task _running = Task.CompletedTask;
    private Announcements? _known;
    private bool _isStored = true;
    private AlarmReport? _passedTest;

    // The last test that the receiver has accepted. It changes only between two deliveries.
    private AlarmReport? _test;
    private long? _renewedAt;

    // Of the first failure since the receiver had all messages, by the monotonic clock.
    private long? _failingSince;

    // Whether the receiver has accepted a message since then, or in this term.
    private bool _hasAccepted;

    // Guards _health, which the sender reads during a delivery.
    private readonly Lock _gate = new();
    private ReceiverHealth? _health;

    /// <summary>Creates it for a receiver whose knowledge is stored in this key.</summary>
    public AlarmDelivery(IAlarmStore store, string key, TimeProvider time, ILogger logger)
    {
        _store = store;
        _key = key;
        _time = time;
        _logger = logger;
        _retries = new Retries(time);
        _untold = new UntoldAlarms(time);
    }

    /// <summary>Whether the receiver accepts messages; null until there was one.</summary>
    public ReceiverHealth? Health
    {
        get
        {
            lock (_gate)
            {
                return _health;
            }
        }

        private set
        {
            lock (_gate)
            {
                _health = value;
            }
        }
    }

    /// <summary>Sends a message. Returns why the receiver did not accept it, or null.</summary>
    public static async Task<DeliveryException?> TrySendAsync(
        IAlarmReceiver receiver, IReadOnlyList<AlarmReport> reports, CancellationToken ended)
    {
        var sending = SendAsync();
        await sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        ended.ThrowIfCancellationRequested();
        return sending.IsCompletedSuccessfully ? null : sending.Exception?.InnerException switch
        {
            DeliveryException refusal => refusal,
            var other => new DeliveryException(PlainText.Line(other?.Message ?? "it did not answer in time")),
        };

        // Whatever the receiver throws, also at once, is a failed delivery.
        async Task SendAsync() => await receiver.SendAsync(reports, ended).ConfigureAwait(false);
    }

    /// <summary>Notes that the receiver has accepted a test message, so that retries do not wait any longer.</summary>
    public void NotePassedTest(AlarmReport test) => _passedTest = test;

    /// <summary>
    /// Sends what is due, unless a delivery still runs. Returns at once. Throws the exception of the last delivery, if
    /// it was not the receiver's.
    /// </summary>
    public async Task ContinueAsync(
        IAlarmReceiver receiver, IReadOnlyDictionary<string, Alarm> active, CancellationToken ended)
    {
        _untold.Note(active);
        if (_running.IsCompleted)
        {
            await _running.ConfigureAwait(false);
            if (_passedTest is not null)
            {
                _test = _passedTest;
                _passedTest = null;
                _hasAccepted = true;
                _retries.Delivered([]);
            }

            _running = RunAsync(receiver, _untold.AddTo(active, _known), ended);
        }
    }

    private async Task RunAsync(
        IAlarmReceiver receiver, IReadOnlyDictionary<string, Alarm> active, CancellationToken ended)
    {
        _known ??= Read(await _store.ReadAsync(_key, ended).ConfigureAwait(false));
        _isStored = _isStored || await StoreAsync(_known, ended).ConfigureAwait(false);
        var now = _time.GetUtcNow();
        NoteMissing(_known, active, now);
        var chosen = AlarmPlan.MustWait(_known, now)
            ? []
            : _retries.Choose(Array.FindAll(AlarmPlan.FindDue(active, _known, _missingSince, now), MaySend));
        foreach (var reports in chosen.Length == 0 ? [] : receiver.Divide(chosen))
        {
            // The alarm can end or return before there is an answer, also when another store leads.
            var due = AlarmPlan.MessageOf(_known, reports, now);
            await KeepAsync(AlarmPlan.Sending(_known, due), ended).ConfigureAwait(false);
            if (!reports.All(MaySend) || !await DeliverAsync(receiver, reports, ended).ConfigureAwait(false))
            {
                return;
            }

            await KeepAsync(due.After, ended).ConfigureAwait(false);
        }

        await MaybeRenewAsync(receiver, active, _known, ended).ConfigureAwait(false);
        if (_hasAccepted && _retries.IsEmpty)
        {
            if (_failingSince is not null)
            {
                Log.DeliveredAgain(_logger, receiver.Name);
            }

            (_failingSince, Health) = (null, ReceiverHealth.Working);
        }
    }

    // A renewal tells the receiver nothing new, so it is not stored.
    private async Task MaybeRenewAsync(
        IAlarmReceiver receiver,
        IReadOnlyDictionary<string, Alarm> active,
        Announcements known,
        CancellationToken ended)
    {
        _renewedAt ??= _time.GetTimestamp();
        if (receiver.RenewalInterval is not { } interval || _time.GetElapsedTime(_renewedAt.Value) < interval)
        {
            return;
        }

        _renewedAt = _time.GetTimestamp();
        var now = _time.GetUtcNow();
        var states = AlarmPlan.ListStates(active, known, now).ToList();
        if (_test is { } test && now < test.EndsAt)
        {
            states.Add(test);
        }

        // After a failure, even an empty list shows whether the receiver works again.
        var needsAnswer = states.Count == 0 && _failingSince is not null && !_hasAccepted;
        foreach (var reports in needsAnswer ? [[]] : states.Chunk(RenewalsMax))
        {
            if (!await DeliverAsync(receiver, reports, ended).ConfigureAwait(false))
            {
                return;
            }
        }
    }

    // An end waits until the cluster knows that the receiver may get it. Otherwise the next leader would not report
    // that the alarm has returned.
    private bool MaySend(AlarmReport report) => _isStored || report.Kind != ReportKind.Over;

    private async Task KeepAsync(Announcements known, CancellationToken ended)
    {
        if (!ReferenceEquals(known, _known))
        {
            _known = known;
            _isStored = await StoreAsync(known, ended).ConfigureAwait(false);
        }
    }

    // If another client has changed the key, the receiver gets all alarms again.
    private Announcements Read(string? value)
    {
        var (known, problem) = value is null ? default : RecordReader.Parse(
            Encoding.UTF8.GetBytes(value),
            AlarmJson.Readable.Announcements,
            read => read.Alarms.Keys.All(IsKnownName) ? null : "it has a wrong name of an alarm");
        if (problem is not null)
        {
            Log.RecordIgnored(_logger, _key, PlainText.Name(problem));
        }

        return known ?? new Announcements();
    }

    // The name of a receiver has the limit of a name, and that of its alarm is longer.
    private static bool IsKnownName(string name) =>
        AlarmKeys.IsName(name) || AlarmKeys.IsName(ReceiverAlarms.ReceiverOf(name) ?? string.Empty);

    private Task<bool> StoreAsync(Announcements known, CancellationToken ended) =>
        _store.TryWriteAsync(_key, JsonSerializer.Serialize(known, AlarmJson.Readable.Announcements), ended);

    private void NoteMissing(Announcements known, IReadOnlyDictionary<string, Alarm> active, DateTimeOffset now)
    {
        foreach (var name in known.Alarms.Keys)
        {
            if (active.ContainsKey(name))
            {
                _missingSince.Remove(name);
            }
            else
            {
                _missingSince.TryAdd(name, now);
            }
        }
    }

    private async Task<bool> DeliverAsync(
        IAlarmReceiver receiver, IReadOnlyList<AlarmReport> reports, CancellationToken ended)
    {
        var failure = await TrySendAsync(receiver, reports, ended).ConfigureAwait(false);
        if (failure is { IsAboutText: true } && reports is [{ Kind: not ReportKind.Over } only])
        {
            // The name of the alarm still calls a person.
            var bare = only.Alarm with { Items = [_refusedText], Acknowledgement = null };
            failure = await TrySendAsync(receiver, [only with { Alarm = bare }], ended).ConfigureAwait(false);
        }

        if (failure is null)
        {
            _hasAccepted = true;
            _retries.Delivered(reports);
            return true;
        }

        if (_failingSince is null)
        {
            (_failingSince, _hasAccepted) = (_time.GetTimestamp(), false);
            Log.NotDelivered(_logger, receiver.Name, failure.Message);
        }

        _retries.Failed(reports);
        Health = new ReceiverHealth(failure.Message, _time.GetElapsedTime(_failingSince.Value) >= Retries.DelayMax);
        return false;
    }
}
