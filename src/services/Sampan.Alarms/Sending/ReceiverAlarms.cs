namespace Sampan.Sending;

/// <summary>
/// The alarms <c>alarms.RECEIVER</c>. Their keys exist from the first failure, so that commands and the console show
/// them. Messages do not depend on these keys: a failure that ends within ten minutes must wake no one.
/// </summary>
internal sealed class ReceiverAlarms(
    AlarmKeys keys, IAlarmStore store, IReadOnlyDictionary<string, AlarmDelivery> deliveries) : IAlarmChecks
{
    private const string Prefix = "alarms.", Item = "receiver";

    /// <summary>Returns the receiver that an alarm is about, or null.</summary>
    public static string? ReceiverOf(string alarm) =>
        alarm.StartsWith(Prefix, StringComparison.Ordinal) ? alarm[Prefix.Length..] : null;

    /// <summary>Returns the alarms for a receiver: those of the keys, and those about other receivers.</summary>
    public SortedDictionary<string, Alarm> AlarmsFor(string receiver, SortedDictionary<string, Alarm> stored)
    {
        var shownOnly = stored.Values
            .Where(alarm => alarm.Items is [{ Name: Item }] && ReceiverOf(alarm.Name) is not null).ToArray();
        var broken = deliveries.Where(pair => !pair.Key.Equals(receiver, StringComparison.Ordinal))
            .Select(pair => (Name: pair.Key, pair.Value.Health))
            .Where(other => other.Health is { IsLasting: true }).ToArray();
        if (shownOnly.Length + broken.Length == 0)
        {
            return stored;
        }

        var all = new SortedDictionary<string, Alarm>(stored, StringComparer.Ordinal);
        Array.ForEach(shownOnly, alarm => all.Remove(alarm.Name));
        foreach (var (name, health) in broken)
        {
            all[$"{Prefix}{name}"] = new Alarm
            {
                Name = $"{Prefix}{name}",
                Count = 1,
                Items = [new AlarmItem(Item, TextOf(name, health?.Failure))],
                Acknowledgement = stored.GetValueOrDefault($"{Prefix}{name}")?.Acknowledgement,
            };
        }

        return all;
    }

    /// <inheritdoc/>
    public async Task<IReadOnlyList<KeyValuePair<string, string>>> FindChangesAsync(
        IReadOnlySet<string> stored, CancellationToken cancellation)
    {
        // A new leader keeps the alarm until the receiver accepts a message.
        var changes = stored
            .Where(key => key.StartsWith($"{keys.Items}{Prefix}", StringComparison.Ordinal)
                && keys.Split(key) is (var alarm, Item)
                && (!deliveries.TryGetValue(alarm[Prefix.Length..], out var one) || one.Health is { Failure: null }))
            .Select(key => KeyValuePair.Create(key, string.Empty)).ToList();
        foreach (var (name, delivery) in deliveries)
        {
            if (delivery.Health?.Failure is { } failure && AlarmKeys.IsName($"{Prefix}{name}"))
            {
                var (key, text) = ($"{keys.ItemsOf($"{Prefix}{name}")}{Item}", TextOf(name, failure));
                var present = await store.ReadAsync(key, cancellation).ConfigureAwait(false);
                if (!string.Equals(present, text, StringComparison.Ordinal))
                {
                    changes.Add(KeyValuePair.Create(key, text));
                }
            }
        }

        return changes;
    }

    private static string TextOf(string receiver, string? failure) =>
        $"The receiver {receiver} has not accepted a message: {failure?.TrimEnd('.')}. "
        + "After a repair, run `sampan alarms test`.";
}
