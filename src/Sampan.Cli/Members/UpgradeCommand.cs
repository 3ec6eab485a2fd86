using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Nodes;
using Sampan.Cli.Commands;
using Sampan.Cli.Connections;
using Sampan.Health;

namespace Sampan.Cli.Members;

/// <summary><c>sampan upgrade</c>: holds back the formats of a new version, so that it can be rolled back.</summary>
internal sealed class UpgradeCommand(
    ConnectionOptions connection, ParseResult parsed, EtcdConnection cluster, CancellationToken cancellation)
{
    private const string Key = FeatureTable.HoldKey;
    private const string Held = "New formats are held back until you run `sampan upgrade finish`.";
    private const string Allowed = "New formats are not held back. Their first use prevents a rollback.";

    /// <summary>Creates the command.</summary>
    public static Command Create()
    {
        var options = ConnectionOptions.ForMembers();
        var command = new ExplainedCommand(
            "upgrade",
            "Keeps a rollback possible while you try a new version.",
            """
            During a hold, the cluster uses no format that the previous version lacks. A
            rolling upgrade begins a hold by itself. Run `hold` first if you upgrade all
            members at once, and `finish` when you want to keep the new version.

            Example:
              sampan upgrade hold --endpoints 10.0.0.1:2379
            """)
        {
            Step("hold", "Holds back all formats that the cluster cannot use yet.", run => run.HoldAsync()),
            Step("status", "Shows which formats the cluster can use.", run => run.ShowAsync()),
            Step("finish", "Ends the hold.", run => run.FinishAsync()),
        };
        options.AddTo(command);
        return command;

        Command Step(string name, string description, Func<UpgradeCommand, Task<int>> run)
        {
            var step = new Command(name, description);
            step.SetAction((given, ended) =>
                options.RunAsync(given, access => run(new(options, given, access.Connection, ended))));
            return step;
        }
    }

    private async Task<int> HoldAsync()
    {
        if (await ReadFeaturesAsync() is not { } features)
        {
            return 1;
        }

        // A member of the previous version also names an obstacle to settled formats while another member is down.
        var usable = features.Where(one => one.Obstacle is null).Select(one => one.Name);
        var allowed = string.Join(',', Feature.SettledNames.Union(usable, StringComparer.Ordinal));

        // The revision 0 leaves an earlier hold as it is.
        await cluster.WriteAsync(new EtcdTransaction().Put(Key, allowed, revision: 0), cancellation);
        return await ShowAsync();
    }

    private async Task<int> FinishAsync()
    {
        if (await ReadHoldRevisionAsync() is { } revision)
        {
            await cluster.WriteAsync(new EtcdTransaction().Delete(Key, revision), cancellation);
        }

        return await ShowAsync();
    }

    private async Task<int> ShowAsync()
    {
        var output = parsed.InvocationConfiguration.Output;
        var isHeld = await ReadHoldRevisionAsync() is not null;
        await Running.WriteLineAsync(output, isHeld ? Held : Allowed);
        var features = await ReadFeaturesAsync();
        foreach (var (name, obstacle) in features ?? [])
        {
            await Running.WriteLineAsync(output, PlainText.Line($"{name}: {obstacle ?? "allowed"}"));
        }

        return features is null ? 1 : 0;
    }

    private async Task<long?> ReadHoldRevisionAsync() =>
        (await cluster.ReadAsync(EtcdRange.Key(Key), cancellation)).Find(Key)?.ModRevision;

    // Returns null after it has reported that no endpoint answers.
    private async Task<(string Name, string? Obstacle)[]?> ReadFeaturesAsync()
    {
        var failures = new List<string>();
        foreach (var endpoint in connection.EndpointsOf(parsed))
        {
            using var http = MemberRuns.OpenHttp(endpoint, connection.TlsOf(parsed), MemberRuns.CallTimeout);
            try
            {
                var json = await http.GetStringAsync(new Uri(endpoint, "/features"), cancellation);
                var features = (JsonNode.Parse(json) as JsonArray ?? []).OfType<JsonObject>();
                return [.. features.Select(one => ($"{one["name"]}", one["obstacle"]?.ToString()))];
            }
            catch (Exception exception) when (!cancellation.IsCancellationRequested
                && exception is HttpRequestException or JsonException or OperationCanceledException)
            {
                failures.Add($"{endpoint.Authority}: {exception.GetBaseException().Message.TrimEnd('.')}.");
            }
        }

        await Running.FailAsync(parsed.InvocationConfiguration, $"No endpoint answers. {string.Join(' ', failures)}");
        return null;
    }
}
