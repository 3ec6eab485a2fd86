using Sampan.Placement;
using Sampan.Server.Alarms;

namespace Sampan.Server.Tests.Health;

/// <summary>Purpose: each rescue that loses data raises one alarm, whichever member leads.</summary>
public sealed class LossChecksTests
{
    // The reasons as the history of every release stores them.
    private const string KeysLost = "no member has a copy of these keys: their values are lost";
    private const string TotalsLost =
        "the regions have no common point in time: writes across regions can be incomplete, and totals can be wrong";

    private const string MessagesLost = "no member has a copy of it: its messages are lost, in the partitions ";

    private readonly PlacementState _state = new();
    private readonly Dictionary<string, string> _keys = new(StringComparer.Ordinal);

    [Fact]
    public async Task An_ended_alarm_returns_only_for_a_new_loss()
    {
        _keys[LossChecks.ReportedKey] = "no time";
        Decide("it has 5 voters", KeysLost, $"{MessagesLost}orders-2");
        _state.Rescue = 1;
        Assert.Null(await RaiseAndEndAsync());

        Decide($"{MessagesLost}orders-7");
        _state.Rescue = 0;
        Assert.Matches("key-value store, and .* partitions orders-2, orders-7[.]", await RaiseAndEndAsync());
        Assert.Null(await RaiseAndEndAsync());

        Decide(MessagesLost + new string('x', 2000));
        var text = await RaiseAndEndAsync();
        Assert.Matches("copy: the messages in the partitions x.*alarms end cluster.loss`$", text);
        Assert.InRange(text?.Length ?? 0, 1, 500);

        Decide(TotalsLost, MessagesLost + new string('x', 2000));
        text = await RaiseAndEndAsync();
        Assert.Matches("^Writes across regions .* totals can be wrong.*copy: the messages", text);
        Assert.InRange(text?.Length ?? 0, 1, 500);
    }

    private void Decide(params string[] reasons) => Array.ForEach(reasons, reason => _state.Decisions.Add(new()
    {
        Number = ++_state.LastDecision,
        Time = DateTimeOffset.UnixEpoch.AddSeconds(_state.LastDecision),
        Region = 1,
        Text = "rescue it",
        Reason = reason,
    }));

    // Each round has a new leader, and the writes of the first one fail.
    private async Task<string?> RaiseAndEndAsync()
    {
        for (var round = 0; round < 4; round++)
        {
            var checks = new LossChecks(() => _state, (key, _) => Task.FromResult(_keys.GetValueOrDefault(key)));
            var changes = await checks.FindChangesAsync(_keys.Keys.ToHashSet(StringComparer.Ordinal), default);
            foreach (var (key, value) in round == 0 ? [] : changes)
            {
                _keys[key] = value;
            }
        }

        _keys.Remove(_keys.Keys.SingleOrDefault(key => key is not LossChecks.ReportedKey) ?? "none", out var text);
        return text;
    }
}
