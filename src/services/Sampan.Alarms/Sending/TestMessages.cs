using System.Text.Json;
using Sampan.Plan;
using Sampan.Receivers;

namespace Sampan.Sending;

/// <summary>
/// Answers requests to test the receivers, one at a time. Only the leader can do that: it has the alarm file, and its
/// network and address are the ones that real messages use.
/// </summary>
internal sealed class TestMessages(
    AlarmKeys keys,
    IAlarmStore store,
    Func<IReadOnlyList<IAlarmReceiver>> receivers,
    IReadOnlyDictionary<string, AlarmDelivery> deliveries,
    TimeProvider time) : IAlarmChecks
{
    // By default, Alertmanager waits 30 seconds before it passes an alert on, and 5 minutes if its group is not new.
    private static readonly TimeSpan _duration = TimeSpan.FromMinutes(5);

    private (string Id, AlarmReport Test, Task<TestAnswer[]> Answers)? _running;
    private long? _startedAt;

    /// <inheritdoc/>
    public async Task<IReadOnlyList<KeyValuePair<string, string>>> FindChangesAsync(
        IReadOnlySet<string> stored, CancellationToken cancellation)
    {
        var (requested, answered) = (IdsOf(stored, keys.TestRequests), IdsOf(stored, keys.TestResults));
        var open = requested.Except(answered, StringComparer.Ordinal).ToArray();
        if (_running is { Answers.IsCompleted: true } ended && !open.Contains(ended.Id, StringComparer.Ordinal))
        {
            _running = null;
        }

        if (_running is null && open is [var id, ..]
            && (_startedAt is not { } last || time.GetElapsedTime(last) >= AlarmPlan.Pause))
        {
            var user = await store.ReadAsync($"{keys.TestRequests}{id}", cancellation).ConfigureAwait(false);
            var test = TestOf(user);
            _running = (id, test, Task.WhenAll(receivers().Select(one => TestAsync(one, test, cancellation))));
            _startedAt = time.GetTimestamp();
        }

        // A request has a lease, so its result also goes if the command is killed.
        var changes = answered.Except(requested, StringComparer.Ordinal)
            .Select(old => KeyValuePair.Create($"{keys.TestResults}{old}", string.Empty)).ToList();
        if (_running is { Answers.IsCompleted: true } done)
        {
            var result = new TestResult { Receivers = await done.Answers.ConfigureAwait(false) };
            foreach (var answer in result.Receivers.Where(answer => answer.Failure is null))
            {
                deliveries.GetValueOrDefault(answer.Name)?.NotePassedTest(done.Test);
            }

            changes.Add(KeyValuePair.Create(
                $"{keys.TestResults}{done.Id}", JsonSerializer.Serialize(result, AlarmJson.Readable.TestResult)));
        }

        return changes;
    }

    private static string[] IdsOf(IEnumerable<string> stored, string prefix) =>
    [
        .. stored.Where(key => key.StartsWith(prefix, StringComparison.Ordinal))
            .Select(key => key[prefix.Length..]).Where(AlarmKeys.IsName),
    ];

    // The alarm ends at once, so that no incident stays open at an on-call service. A receiver that holds states would
    // then tell no one, so it gets an alarm that ends by itself.
    private static async Task<TestAnswer> TestAsync(IAlarmReceiver receiver, AlarmReport test, CancellationToken ended)
    {
        var end = new AlarmReport(ReportKind.Over, test.Alarm with { Count = 0, Items = [] }, test.Since);
        AlarmReport[] reports = receiver.RenewalInterval is null ? [test, end] : [test];
        foreach (var message in receiver.Divide(reports))
        {
            if (await AlarmDelivery.TrySendAsync(receiver, message, ended).ConfigureAwait(false) is { } failure)
            {
                return new TestAnswer(receiver.Name, failure.Message);
            }
        }

        return new TestAnswer(receiver.Name, Failure: null);
    }

    private AlarmReport TestOf(string? user)
    {
        var item = new AlarmItem("default", $"This is a test by {PlainText.Name(user)}. No action is needed.");
        var alarm = new Alarm { Name = AlarmText.TestName, Count = 1, Items = [item] };
        var now = time.GetUtcNow();
        return new AlarmReport(ReportKind.New, alarm, now) { EndsAt = now + _duration };
    }
}
