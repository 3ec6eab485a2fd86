using System.Net.Security;
using Sampan.Receivers;

namespace Sampan.Cli.Members;

/// <summary>The active alarms, which <c>sampan status</c> shows below its table.</summary>
internal static class StatusAlarms
{
    private const int AlarmsMax = 10;

    private static readonly TimeSpan _requestTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Writes a line if some members send no alarms while they lead.</summary>
    public static async Task WriteMissingFilesAsync(TextWriter output, string[] members)
    {
        if (members.Length > 0)
        {
            var names = PlainText.Line(string.Join(", ", members.Distinct(StringComparer.Ordinal)));
            await Running.WriteLineAsync(output, $"note: Alarms are only logged on {names}. Set alarm-file.");
        }
    }

    /// <summary>Writes a line for each of the first alarms that repeat no problem, or why they are unknown.</summary>
    public static async Task WriteAsync(
        TextWriter output,
        IReadOnlyList<Uri> endpoints,
        SslClientAuthenticationOptions tls,
        (string Name, string Password)? user,
        StatusProblem[] problems,
        CancellationToken cancellation)
    {
        var options = new EtcdClientOptions
        {
            Endpoints = [.. endpoints.Select(endpoint => endpoint.ToString())],
            UserName = user?.Name,
            Password = user?.Password,
            Tls = tls,
            RequestTimeout = _requestTimeout,
        };
        IEnumerable<string> lines;
        try
        {
            using var connection = new EtcdConnection(options);
            var alarms = await new ClusterAlarms(connection).ReadAsync(cancellation);
            lines = alarms.ExceptBy(problems.Select(one => one.Alarm), alarm => alarm.Name, StringComparer.Ordinal)
                .OrderBy(alarm => alarm.Acknowledgement is not null).Take(AlarmsMax).Select(AlarmText.Line);
            if (alarms.Count > AlarmsMax)
            {
                lines = lines.Append($"`sampan alarms` shows all {alarms.Count} alarms.");
            }
        }
        catch (EtcdException exception)
        {
            lines = [$"The alarms cannot be read: {PlainText.Line(exception.Message)}"];
        }

        foreach (var line in lines)
        {
            await Running.WriteLineAsync(output, line);
        }
    }
}
