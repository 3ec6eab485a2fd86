namespace Sampan;

/// <summary>Finds the address in the console that shows what an alarm is about. It follows <c>/ui/#</c>.</summary>
internal static class AlarmLinks
{
    /// <summary>Returns the address of the alarm's only cause, or else that of all its causes.</summary>
    public static string Of(Alarm alarm) => alarm is { Count: 1, Items: [var only] }
        ? Of(alarm.Name, only.Name)
        : $"/alarms/{alarm.Name}";

    /// <summary>Returns the address of one cause. An alarm of an application has only the address of its own.</summary>
    public static string Of(string alarm, string item) => alarm.Split('.') switch
    {
        ["sagas", var name] => $"/sagas?name={name}&state=open",
        ["sagas", _, "outbox"] => $"/alarms/{alarm}",
        ["sagas", var name, ..] => $"/sagas/{name}/{Uri.EscapeDataString(item)}",
        ["jobs", _, ..] when item is not "further jobs" => $"/jobs?q={Uri.EscapeDataString(item.Split(' ')[0])}",
        ["config", "rejected"] => $"/configuration/{Uri.EscapeDataString(item)}",
        ["services", _, ..] => $"/services?q={alarm["services.".Length..]}",
        ["messages", ..] when item.EndsWith(".dead", StringComparison.Ordinal) =>
            $"/messages/topics/{Uri.EscapeDataString(item)}",
        ["cluster", "members" or "regions" or "disk" or "memory" or "space"] => "/cluster",
        _ => $"/alarms/{alarm}",
    };
}
