using System.CommandLine;
using System.Net;
using Sampan.Cli.Connections;
using Sampan.Io;

namespace Sampan.Cli.Members;

/// <summary><c>sampan member safe-to-stop</c>: asks whether all groups can do without a member.</summary>
internal static class SafeToStopCommand
{
    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(1);

    /// <summary>Creates the command.</summary>
    public static Command Create(ConnectionOptions connection, Argument<string> member)
    {
        var waits = new Option<bool>("--wait") { Description = "Waits until the member is safe to stop." };
        var command = new Command(
            "safe-to-stop", "Exits with 0 if all data stays available without a member, and otherwise with 1.")
        {
            member, waits,
        };
        command.SetAction((parsed, cancellation) => RunAsync(
            connection, parsed, parsed.GetValue(member) ?? string.Empty, parsed.GetValue(waits), cancellation));
        return command;
    }

    private static async Task<int> RunAsync(
        ConnectionOptions connection, ParseResult parsed, string member, bool waits, CancellationToken cancellation)
    {
        var (console, time, shown) = (parsed.InvocationConfiguration, new BootTimeProvider(), string.Empty);
        while (true)
        {
            var (status, text) = await AskAsync(connection, parsed, member, cancellation);
            if (status != HttpStatusCode.OK && !(waits && status == HttpStatusCode.ServiceUnavailable))
            {
                return await Running.FailAsync(console, text);
            }

            if (!string.Equals(text, shown, StringComparison.Ordinal))
            {
                shown = text;
                await Running.WriteLineAsync(console.Output, text);
            }

            if (status == HttpStatusCode.OK)
            {
                return 0;
            }

            await Task.Delay(_interval, time, cancellation);
        }
    }

    // A member that is cut off always says no, so the next endpoint is asked too.
    private static async Task<(HttpStatusCode Status, string Text)> AskAsync(
        ConnectionOptions connection, ParseResult parsed, string member, CancellationToken cancellation)
    {
        var path = new Uri($"/safe-to-stop?member={Uri.EscapeDataString(member)}", UriKind.Relative);
        var (refusals, failures) = (new List<(HttpStatusCode Status, string Text)>(), new List<string>());
        foreach (var endpoint in connection.EndpointsOf(parsed))
        {
            using var http = MemberRuns.OpenHttp(endpoint, connection.TlsOf(parsed), MemberRuns.CallTimeout);
            try
            {
                using var answer = await http.GetAsync(path, cancellation);
                var body = await answer.Content.ReadAsStringAsync(cancellation);
                var (status, text) = (answer.StatusCode, PlainText.Line(body.Trim()));
                if (status == HttpStatusCode.OK && text.EndsWith(" is safe to stop.", StringComparison.Ordinal))
                {
                    return (status, text);
                }

                if (status is HttpStatusCode.ServiceUnavailable or HttpStatusCode.BadRequest)
                {
                    refusals.Add((status, text));
                }

                failures.Add($"{endpoint.Authority} is not a member of `sampan server`.");
            }
            catch (Exception exception) when (exception is HttpRequestException or OperationCanceledException
                && !cancellation.IsCancellationRequested)
            {
                failures.Add($"{endpoint.Authority}: {exception.GetBaseException().Message.TrimEnd('.')}.");
            }
        }

        // A member that has just joined does not know all names yet, so "not safe" outranks "unknown member".
        return refusals.Count > 0
            ? refusals.MaxBy(refusal => (refusal.Status, refusal.Text.Length))
            : (HttpStatusCode.NotFound, $"No endpoint answers. {string.Join(' ', failures)}");
    }
}
