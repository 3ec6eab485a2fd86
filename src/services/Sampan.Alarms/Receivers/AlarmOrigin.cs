using Sampan.Plan;

namespace Sampan.Receivers;

/// <summary>The cluster that a message comes from.</summary>
/// <param name="Cluster">Its name.</param>
/// <param name="Options">The options with which a command reaches it, such as <c>--endpoints host:2379</c>.</param>
/// <param name="Page">The address of its console; empty if it has none.</param>
internal sealed record AlarmOrigin(string Cluster, string Options, string Page = "")
{
    // The name of a cause can be long, and chats limit the size of a message.
    private const int LinkLengthMax = 250;

    /// <summary>The root of the alarms, if it is not the default.</summary>
    public string? Root { get; init; }

    /// <summary>Returns the origin for an application, which knows only the addresses of its cluster.</summary>
    public static AlarmOrigin Of(EtcdConnection connection)
    {
        var isUsual = string.Equals(connection.Root, new EtcdClientOptions().Root, StringComparison.Ordinal);
        var address = connection.Addresses[0];
        return new AlarmOrigin(
            $"{address.Host}:{address.Port}",
            isUsual ? OptionsOf(address) : $"{OptionsOf(address)} --root {connection.Root}");
    }

    /// <summary>Returns the options for a member. Without a scheme, chats do not take the address for a link.</summary>
    public static string OptionsOf(Uri member) =>
        $"--endpoints {(member.Scheme is "https" ? "https://" : string.Empty)}{member.Host}:{member.Port}";

    /// <summary>Returns the address in the console for a message; empty without a console, or if all is over.</summary>
    public string LinkTo(IReadOnlyList<AlarmReport> reports)
    {
        var lasting = reports.Where(report => report.Kind != ReportKind.Over).ToArray();
        if (Page.Length == 0 || lasting.Length == 0)
        {
            return string.Empty;
        }

        var place = lasting is [var only] ? AlarmLinks.Of(only.Alarm) : "/alarms";
        if (place.Length > LinkLengthMax)
        {
            place = $"/alarms/{lasting[0].Alarm.Name}";
        }

        var separator = place.Contains('?', StringComparison.Ordinal) ? '&' : '?';
        return Root is null ? $"{Page}#{place}" : $"{Page}#{place}{separator}root={Uri.EscapeDataString(Root)}";
    }

    /// <summary>Returns the last line of a message: the cluster, and the next command if an alarm lasts.</summary>
    public string LineAfter(IReadOnlyList<AlarmReport> reports) =>
        reports.Where(report => report.Kind != ReportKind.Over).Select(report => report.Alarm).ToArray() switch
        {
            [] or [{ Name: AlarmText.TestName }] => $"Cluster {Cluster}.",
            [{ Acknowledgement: null } only] =>
                $"Cluster {Cluster}. Next: sampan alarms acknowledge {only.Name} {Options}",
            _ => $"Cluster {Cluster}. Next: sampan alarms {Options}",
        };
}
